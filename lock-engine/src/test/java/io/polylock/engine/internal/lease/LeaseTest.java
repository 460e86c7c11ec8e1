// SPDX-License-Identifier: Apache-2.0
package io.polylock.engine.internal.lease;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.polylock.Lease;
import io.polylock.LeaseLostException;
import io.polylock.LossCause;
import io.polylock.ReleaseOutcome;
import io.polylock.engine.internal.EngineFixture;
import io.polylock.memory.MemoryStore.Network;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

class LeaseTest {

    @AutoClose
    private final EngineFixture engineFixture = new EngineFixture();

    @Test
    void releaseFreesTheLock() {
        assertThat(engineFixture.acquire().release()).isEqualTo(ReleaseOutcome.RELEASED);
        assertThat(engineFixture.holder()).isEmpty();
    }

    @Test
    void releaseReturnsNotHeldIfTheLockWasRevoked() {
        Lease lease = engineFixture.acquire();
        engineFixture.store.evict(EngineFixture.NAME);
        assertThat(lease.release()).isEqualTo(ReleaseOutcome.NOT_HELD);
    }

    @Test
    void releaseDoesNotFreeTheLockOfASuccessor() {
        Lease lease = engineFixture.acquire();
        engineFixture.store.evict(EngineFixture.NAME);
        engineFixture.acquireByOtherClient(EngineFixture.TTL);
        assertThat(lease.release()).isEqualTo(ReleaseOutcome.NOT_HELD);
        assertThat(engineFixture.holder()).isPresent();
    }

    @Test
    void releaseReturnsUnknownIfTheStoreDoesNotAnswer() {
        Lease lease = engineFixture.acquire();
        engineFixture.store.setNetwork(Network.LOSES_REPLIES);
        assertThat(lease.release()).isEqualTo(ReleaseOutcome.UNKNOWN);
    }

    @Test
    void releaseReturnsUnknownIfTheBackendThrowsAnError() {
        Lease lease = engineFixture.acquire();
        engineFixture.backend.onRelease(_ -> {
            throw new StackOverflowError("of the client");
        });
        assertThat(lease.release()).isEqualTo(ReleaseOutcome.UNKNOWN);
    }

    @Test
    void aSecondReleaseSendsNoRequest() {
        Lease lease = engineFixture.acquire();
        lease.release();
        assertThat(lease.release()).isEqualTo(ReleaseOutcome.RELEASED);
        assertThat(engineFixture.backend.releases).hasSize(1);
    }

    @Test
    void releaseSendsAnotherRequestAfterAnUnknownOutcome() {
        Lease lease = engineFixture.acquire();
        engineFixture.store.setNetwork(Network.LOSES_REQUESTS);
        lease.release();
        engineFixture.clock.advance(Duration.ZERO); // the first request of the undo fails
        engineFixture.store.setNetwork(Network.UP);
        assertThat(lease.release()).isEqualTo(ReleaseOutcome.RELEASED);
    }

    @Test
    void releaseReturnsNotHeldAfterAReleaseWhoseAnswerWasLost() {
        Lease lease = engineFixture.acquire();
        engineFixture.store.setNetwork(Network.LOSES_REPLIES);
        lease.release();
        engineFixture.store.setNetwork(Network.UP);
        assertThat(lease.release()).isEqualTo(ReleaseOutcome.NOT_HELD);
    }

    @Test
    void closeDoesNotThrowAfterAReleaseWhoseAnswerWasLost() {
        Lease lease = engineFixture.acquire();
        engineFixture.store.setNetwork(Network.LOSES_REPLIES);
        lease.release();
        engineFixture.store.setNetwork(Network.UP);
        assertThatCode(lease::close).doesNotThrowAnyException();
    }

    @Test
    void closeDoesNotThrowAfterAReleaseWhoseAnswerWasLostAndANewHolder() {
        Lease lease = engineFixture.acquire();
        engineFixture.store.setNetwork(Network.LOSES_REPLIES);
        lease.release();
        engineFixture.store.setNetwork(Network.UP);
        engineFixture.acquireByOtherClient(EngineFixture.TTL);
        assertThatCode(lease::close).doesNotThrowAnyException();
    }

    @Test
    void twoThreadsThatReleaseSendOneRequest() throws Exception {
        Lease lease = engineFixture.acquire();
        engineFixture.backend.onRelease(step -> {
            engineFixture.blockFor(Duration.ofSeconds(1));
            return step.get();
        });
        CompletableFuture<ReleaseOutcome> one = engineFixture.clock.fork(lease::release);
        CompletableFuture<ReleaseOutcome> two = engineFixture.clock.fork(lease::release);
        assertThat(engineFixture.clock.join(one, EngineFixture.TIMEOUT)).isEqualTo(ReleaseOutcome.RELEASED);
        assertThat(engineFixture.clock.join(two, EngineFixture.TIMEOUT)).isEqualTo(ReleaseOutcome.RELEASED);
        assertThat(engineFixture.backend.releases).hasSize(1);
    }

    @Test
    void releaseWaitsForAPendingRenewal() throws Exception {
        Lease lease = engineFixture.acquire();
        engineFixture.backend.onRenew(step -> {
            engineFixture.blockFor(Duration.ofSeconds(1));
            return step.get();
        });
        engineFixture.clock.advance(Duration.ofSeconds(10));
        assertThat(engineFixture.backend.renewals).hasSize(1);
        engineFixture.run(lease::release);
        assertThat(engineFixture.backend.releases.getFirst().atNanos()
                        - engineFixture.backend.renewals.getFirst().atNanos())
                .isEqualTo(Duration.ofSeconds(1).toNanos());
        assertThat(engineFixture.holder()).isEmpty();
    }

    @Test
    void releaseWaitsAtMostOneTimeLimitForAPendingRenewal() throws Exception {
        Lease lease = engineFixture.acquire();
        engineFixture.backend.onRenew(step -> {
            engineFixture.blockFor(Duration.ofSeconds(15));
            return step.get();
        });
        engineFixture.clock.advance(Duration.ofSeconds(10));
        long start = engineFixture.clock.nanoTime();
        assertThat(engineFixture.run(lease::release)).isEqualTo(ReleaseOutcome.RELEASED);
        assertThat(engineFixture.clock.nanoTime() - start).isLessThanOrEqualTo(EngineFixture.TIMEOUT.toNanos());
        assertThat(engineFixture.holder()).isEmpty();
        engineFixture.clock.advance(Duration.ofSeconds(15));
        assertThat(engineFixture.holder()).isEmpty();
        assertThat(engineFixture.run(lease::release)).isEqualTo(ReleaseOutcome.RELEASED);
    }

    @Test
    void aReleaseThatTimesOutDoesNotReplaceTheOutcomeOfAnother() throws Exception {
        Lease lease = engineFixture.acquire();
        engineFixture.backend.onRelease(step -> {
            engineFixture.blockFor(Duration.ofSeconds(3));
            return step.get();
        });
        CompletableFuture<ReleaseOutcome> first = engineFixture.clock.fork(lease::release);
        engineFixture.clock.advance(Duration.ZERO);
        CompletableFuture<ReleaseOutcome> second = engineFixture.clock.fork(lease::release);
        assertThat(engineFixture.clock.join(second, EngineFixture.TTL)).isEqualTo(ReleaseOutcome.UNKNOWN);
        assertThat(engineFixture.clock.join(first, EngineFixture.TTL)).isEqualTo(ReleaseOutcome.RELEASED);
        assertThat(engineFixture.run(lease::release)).isEqualTo(ReleaseOutcome.RELEASED);
    }

    @Test
    void closeDoesNotThrowAfterARelease() {
        Lease lease = engineFixture.acquire();
        lease.release();
        assertThatCode(lease::close).doesNotThrowAnyException();
    }

    @Test
    void closeDoesNotThrowIfTheOutcomeOfTheReleaseIsUnknown() {
        Lease lease = engineFixture.acquire();
        engineFixture.store.setNetwork(Network.LOSES_REPLIES);
        assertThatCode(lease::close).doesNotThrowAnyException();
    }

    @Test
    void closeThrowsIfTheLockWasRevoked() {
        Lease lease = engineFixture.acquire();
        engineFixture.store.evict(EngineFixture.NAME);
        assertThatThrownBy(lease::close)
                .isInstanceOfSatisfying(
                        LeaseLostException.class, e -> assertThat(e.lossCause()).isEqualTo(LossCause.REVOKED));
    }

    @Test
    void closeThrowsIfAnotherClientHasTheLock() {
        Lease lease = engineFixture.acquire();
        engineFixture.store.evict(EngineFixture.NAME);
        engineFixture.acquireByOtherClient(EngineFixture.TTL);
        assertThatThrownBy(lease::close)
                .isInstanceOfSatisfying(
                        LeaseLostException.class, e -> assertThat(e.lossCause()).isEqualTo(LossCause.TAKEN));
    }

    @Test
    void closeThrowsOnlyOnce() {
        Lease lease = engineFixture.acquire();
        engineFixture.store.evict(EngineFixture.NAME);
        assertThatThrownBy(lease::close).isInstanceOf(LeaseLostException.class);
        assertThatCode(lease::close).doesNotThrowAnyException();
    }

    @Test
    void closeThrowsAfterTheValidityAlthoughTheStoreStillHasTheLock() {
        Lease lease = engineFixture.acquire(engineFixture.lock.withoutRenewal());
        engineFixture.clock.advance(EngineFixture.VALIDITY);
        assertThat(engineFixture.holder()).isPresent();
        assertThatThrownBy(lease::close).isInstanceOf(LeaseLostException.class);
        assertThat(engineFixture.holder()).isEmpty();
    }

    @Test
    void theExceptionOfTheBodyHasTheLossAsSuppressedException() throws Exception {
        Throwable thrown = engineFixture.failureOf(() -> engineFixture.lock.call(Duration.ZERO, _ -> {
            engineFixture.store.evict(EngineFixture.NAME);
            throw new IllegalStateException("of the body");
        }));
        assertThat(thrown).hasMessage("of the body");
        assertThat(thrown.getSuppressed()).singleElement().isInstanceOf(LeaseLostException.class);
    }

    @Test
    void callReturnsTheResultOfTheBodyAndReleasesTheLock() throws Exception {
        String holder = engineFixture.run(() -> engineFixture.lock.call(
                Duration.ZERO, _ -> engineFixture.holder().orElseThrow().ownerHint()));
        assertThat(holder).isNotEmpty();
        assertThat(engineFixture.holder()).isEmpty();
    }

    @Test
    void runReleasesTheLockAfterAnErrorOfTheTask() throws Exception {
        assertThat(engineFixture.failureOf(() -> {
                    engineFixture.lock.run(Duration.ZERO, _ -> {
                        throw new StackOverflowError();
                    });
                    return true;
                }))
                .isInstanceOf(StackOverflowError.class);
        assertThat(engineFixture.holder()).isEmpty();
    }

    @Test
    void aLeaseIsNotHeldAfterItsRelease() {
        Lease lease = engineFixture.acquire();
        lease.release();
        assertThat(lease.isHeld()).isFalse();
        assertThat(lease.remaining()).isZero();
    }

    @Test
    void aLeaseIsHeldExactlyUntilItsValidityEnds() {
        Lease lease = engineFixture.acquire(engineFixture.lock.withoutRenewal());
        engineFixture.clock.advance(EngineFixture.VALIDITY.minusNanos(1));
        assertThat(lease.isHeld()).isTrue();
        assertThat(lease.remaining()).isEqualTo(Duration.ofNanos(1));
        engineFixture.clock.advance(Duration.ofNanos(1));
        assertThat(lease.isHeld()).isFalse();
        assertThat(lease.remaining()).isZero();
    }

    @Test
    void validityIsCountedFromBeforeTheRequest() {
        engineFixture.backend.onAcquire(step -> {
            var granted = step.get();
            engineFixture.clock.advance(Duration.ofSeconds(4));
            return granted;
        });
        assertThat(engineFixture.acquire().remaining()).isEqualTo(EngineFixture.VALIDITY.minusSeconds(4));
    }

    @Test
    void aLeaseIsNotHeldAfterTheMachineWasSuspended() {
        Lease lease = engineFixture.acquire(engineFixture.lock.withoutRenewal());
        engineFixture.clock.moveWallClock(EngineFixture.TTL);

        assertThat(lease.isHeld()).isFalse();
        assertThat(lease.remaining()).isZero();
    }

    @Test
    void aWallClockThatIsAheadByTheDriftChangesNothing() {
        Lease lease = engineFixture.acquire(engineFixture.lock.withoutRenewal());
        engineFixture.clock.moveWallClock(Duration.ofMillis(302));
        assertThat(lease.isHeld()).isTrue();
    }

    @Test
    void aWallClockThatGoesBackChangesNothing() {
        Lease lease = engineFixture.acquire(engineFixture.lock.withoutRenewal());
        engineFixture.clock.moveWallClock(Duration.ofDays(-1));
        engineFixture.clock.advance(EngineFixture.VALIDITY.minusNanos(1));
        assertThat(lease.remaining()).isEqualTo(Duration.ofNanos(1));
    }

    @Test
    void aLeaseIsHeldAgainWhenItIsRenewedAfterASuspension() {
        Lease lease = engineFixture.acquire();
        engineFixture.clock.moveWallClock(Duration.ofSeconds(5));
        engineFixture.clock.advance(Duration.ofSeconds(10));
        assertThat(lease.isHeld()).isTrue();
    }

    @Test
    void closeDoesNotThrowAfterASuspensionIfTheStoreStillHasTheLock() {
        Lease lease = engineFixture.acquire(engineFixture.lock.withoutRenewal());
        engineFixture.clock.moveWallClock(Duration.ofSeconds(5));
        assertThatCode(lease::close).doesNotThrowAnyException();
    }

    @Test
    void releaseReturnsUnknownIfAResendingClientFindsNoLockDuringTheValidity() {
        engineFixture.backend.declareResendingClient();
        Lease lease = engineFixture.acquire();
        engineFixture.store.evict(EngineFixture.NAME);
        assertThat(lease.release()).isEqualTo(ReleaseOutcome.UNKNOWN);
        assertThatCode(lease::close).doesNotThrowAnyException();
    }

    @Test
    void releaseReturnsNotHeldIfAResendingClientFindsNoLockAfterTheValidity() {
        engineFixture.backend.declareResendingClient();
        Lease lease = engineFixture.acquire(engineFixture.lock.withoutRenewal());
        engineFixture.clock.advance(EngineFixture.TTL);
        assertThat(lease.release()).isEqualTo(ReleaseOutcome.NOT_HELD);
    }

    @Test
    void closeDoesNotThrowLongAfterAnUnknownReleaseOfAResendingClient() {
        engineFixture.backend.declareResendingClient();
        Lease lease = engineFixture.acquire(engineFixture.lock.withoutRenewal());
        engineFixture.store.evict(EngineFixture.NAME);
        lease.release();
        engineFixture.clock.advance(EngineFixture.TTL);
        assertThatCode(lease::close).doesNotThrowAnyException();
    }

    @Test
    void theOutcomeOfAResendingClientDependsOnTheValidityWhenTheReleaseIsSent() {
        engineFixture.backend.declareResendingClient();
        Lease lease = engineFixture.acquire(engineFixture.lock.withoutRenewal());
        engineFixture.clock.advance(EngineFixture.VALIDITY.minusSeconds(1));
        engineFixture.backend.onRelease(step -> {
            var first = step.get();
            assertThat(first).isNotNull();
            engineFixture.clock.advance(EngineFixture.TIMEOUT);
            return step.get();
        });
        assertThat(lease.release()).isEqualTo(ReleaseOutcome.UNKNOWN);
    }

    @Test
    void toStringHasTheNameAndTheStateButNoOwnerToken() {
        Lease lease = engineFixture.acquire();
        assertThat(lease).hasToString("lease on lock 'orders/42' HELD");
        assertThat(lease.lockName()).isEqualTo(EngineFixture.NAME);
    }
}
