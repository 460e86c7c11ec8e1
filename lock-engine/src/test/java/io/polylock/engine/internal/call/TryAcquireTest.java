// SPDX-License-Identifier: Apache-2.0
package io.polylock.engine.internal.call;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.polylock.DistributedLock;
import io.polylock.Lease;
import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.LockException;
import io.polylock.engine.internal.EngineFixture;
import io.polylock.memory.MemoryStore.Network;
import java.time.Duration;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

class TryAcquireTest {

    @AutoClose
    private final EngineFixture engineFixture = new EngineFixture();

    @Test
    void grantsAFreeLock() {
        Lease lease = engineFixture.acquire();
        assertThat(lease.isHeld()).isTrue();
        assertThat(lease.remaining()).isEqualTo(EngineFixture.VALIDITY);
        assertThat(engineFixture.holder().orElseThrow().fencingToken()).isEqualTo(lease.fencingToken());
    }

    @Test
    void isEmptyWhileAnotherClientHoldsTheLock() throws Exception {
        engineFixture.acquireByOtherClient(EngineFixture.TTL);
        assertThat(engineFixture.lock.tryAcquire()).isEmpty();
        assertThat(engineFixture.backend.acquires).hasSize(1);
    }

    @Test
    void isEmptyWhileTheSameManagerHoldsTheLock() throws Exception {
        engineFixture.acquire();
        assertThat(engineFixture.lock.tryAcquire()).isEmpty();
    }

    @Test
    void eachLeaseHasALargerFencingToken() {
        long last = 0;
        for (int i = 0; i < 5; i++) {
            Lease lease = engineFixture.acquire();
            assertThat(lease.fencingToken().orElseThrow()).isGreaterThan(last);
            last = lease.fencingToken().orElseThrow();
            lease.close();
        }
    }

    @Test
    void eachAttemptHasItsOwnOwnerToken() {
        for (int i = 0; i < 5; i++) {
            engineFixture.acquire().close();
        }
        assertThat(engineFixture.backend.acquires)
                .extracting(call -> call.request().owner())
                .doesNotHaveDuplicates()
                .hasSize(5);
    }

    @Test
    void theStoreGetsTheLabelOfTheManager() {
        engineFixture.acquire();
        assertThat(engineFixture.holder().orElseThrow().label()).contains("me");
    }

    @Test
    void theTimeLimitOfARequestIsTheOneOfTheManager() {
        engineFixture.acquire();
        assertThat(engineFixture.backend.acquires.getFirst().request().answerWithin())
                .isEqualTo(EngineFixture.TIMEOUT);
    }

    @Test
    void theTimeLimitOfARequestIsNotLongerThanTheTtl() {
        engineFixture.acquire(engineFixture.lock.withTtl(Duration.ofMillis(300)));
        assertThat(engineFixture.backend.acquires.getFirst().request().answerWithin())
                .isEqualTo(Duration.ofMillis(300));
    }

    @Test
    void aRequestWithoutAnAnswerIsUndone() {
        engineFixture.store.setNetwork(Network.LOSES_REPLIES);
        assertFails(engineFixture.lock, Outcome.UNKNOWN);
        engineFixture.store.setNetwork(Network.UP);
        engineFixture.clock.advance(Duration.ofSeconds(3));
        assertThat(engineFixture.holder()).isEmpty();
    }

    @Test
    void aRequestIsUndoneAfterAnExceptionOfTheBackend() {
        engineFixture.backend.onAcquire(step -> {
            throw new IllegalStateException("broken after " + step.get());
        });
        assertFails(engineFixture.lock, Outcome.UNKNOWN);
        engineFixture.clock.advance(Duration.ZERO);
        assertThat(engineFixture.holder()).isEmpty();
    }

    @Test
    void aRequestIsUndoneAfterAnErrorOfTheBackend() {
        engineFixture.backend.onAcquire(step -> {
            throw new StackOverflowError("broken after " + step.get());
        });
        assertThatThrownBy(engineFixture.lock::tryAcquire).isInstanceOf(StackOverflowError.class);
        engineFixture.clock.advance(Duration.ZERO);
        assertThat(engineFixture.holder()).isEmpty();
    }

    @Test
    void aLockIsReleasedIfItsValidityIsOverWhenTheAnswerArrives() {
        delayAnswers(EngineFixture.VALIDITY);
        assertFails(engineFixture.lock, Outcome.NOT_APPLIED);
        assertThat(engineFixture.holder()).isEmpty();
        assertThat(engineFixture.backend.releases).hasSize(1);
    }

    @Test
    void aLeaseWithOneNanosecondOfValidityIsReturned() {
        delayAnswers(EngineFixture.VALIDITY.minusNanos(1));
        assertThat(engineFixture.acquire().remaining()).isEqualTo(Duration.ofNanos(1));
    }

    @Test
    void aLockWithLessThanTheMinimumValidityIsReleased() {
        delayAnswers(Duration.ofSeconds(10).plusNanos(1));
        assertFails(engineFixture.lock.withMinValidity(EngineFixture.VALIDITY.minusSeconds(10)), Outcome.NOT_APPLIED);
        assertThat(engineFixture.holder()).isEmpty();
    }

    @Test
    void aLeaseWithTheMinimumValidityIsReturned() {
        delayAnswers(Duration.ofSeconds(10));
        Duration least = EngineFixture.VALIDITY.minusSeconds(10);
        assertThat(engineFixture
                        .acquire(engineFixture.lock.withMinValidity(least))
                        .remaining())
                .isEqualTo(least);
    }

    @Test
    void aLockIsReleasedIfItsMaximumHoldIsOverWhenTheAnswerArrives() {
        delayAnswers(Duration.ofSeconds(3));
        assertFails(engineFixture.lock.withMaxHold(Duration.ofSeconds(3)), Outcome.NOT_APPLIED);
        assertThat(engineFixture.holder()).isEmpty();
    }

    @Test
    void aLockIsReleasedIfTheMachineWasSuspendedDuringTheRequest() {
        engineFixture.backend.onAcquire(step -> {
            var granted = step.get();
            engineFixture.clock.moveWallClock(Duration.ofHours(1));
            return granted;
        });
        assertFails(engineFixture.lock, Outcome.NOT_APPLIED);
        assertThat(engineFixture.holder()).isEmpty();
    }

    @Test
    void aLockWhoseReleaseFailsIsUndone() {
        delayAnswers(EngineFixture.VALIDITY);
        engineFixture.store.setNetwork(Network.UP);
        engineFixture.backend.onRelease(step -> {
            if (engineFixture.backend.releases.size() == 1) {
                throw new NoClassDefFoundError("of the client");
            }
            return step.get();
        });
        assertFails(engineFixture.lock, Outcome.NOT_APPLIED);
        engineFixture.clock.advance(Duration.ZERO);
        assertThat(engineFixture.holder()).isEmpty();
    }

    @Test
    void refusesATtlThatIsTooShortForRenewals() {
        DistributedLock shortTtl = engineFixture.lock.withTtl(Duration.ofMillis(299));
        assertThatThrownBy(shortTtl::tryAcquire)
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContainingAll("300 ms", "299 ms");
        assertThat(engineFixture.backend.acquires).isEmpty();
    }

    @Test
    void acceptsTheShortestTtlWithoutRenewals() {
        DistributedLock shortest =
                engineFixture.lock.withTtl(Duration.ofMillis(10)).withoutRenewal();
        assertThat(engineFixture.acquire(shortest).remaining()).isEqualTo(Duration.ofNanos(7_900_000));
    }

    @Test
    void refusesAMinimumValidityThatExceedsTheValidityOfTheTtl() {
        DistributedLock invalid = engineFixture.lock.withMinValidity(EngineFixture.VALIDITY.plusNanos(1));
        assertThatThrownBy(invalid::tryAcquire)
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("29.698 s");
    }

    @Test
    void refusesAMinimumValidityThatExceedsTheMaximumHold() {
        DistributedLock invalid =
                engineFixture.lock.withMaxHold(Duration.ofSeconds(5)).withMinValidity(Duration.ofSeconds(6));
        assertThatThrownBy(invalid::tryAcquire)
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContainingAll("5 s", "6 s");
    }

    @Test
    void refusesAHugeMinimumValidity() {
        DistributedLock invalid = engineFixture.lock.withMinValidity(Duration.ofSeconds(Long.MAX_VALUE));
        assertThatThrownBy(invalid::tryAcquire).isInstanceOf(IllegalArgumentException.class);
    }

    private void delayAnswers(Duration duration) {
        engineFixture.backend.onAcquire(step -> {
            var granted = step.get();
            engineFixture.clock.advance(duration);
            return granted;
        });
    }

    private static void assertFails(DistributedLock lock, Outcome outcome) {
        assertThatThrownBy(lock::tryAcquire)
                .isInstanceOf(LockException.class)
                .isInstanceOfSatisfying(
                        LockBackendException.class, e -> assertThat(e.outcome()).isEqualTo(outcome));
    }
}
