// SPDX-License-Identifier: Apache-2.0
package io.polylock.engine.internal.lease;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.polylock.Lease;
import io.polylock.LeaseLostException;
import io.polylock.LossCause;
import io.polylock.ReleaseOutcome;
import io.polylock.engine.internal.EngineFixture;
import io.polylock.engine.internal.ScriptedBackend;
import io.polylock.memory.MemoryStore.Network;
import io.polylock.spi.Ownership;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.logging.Handler;
import java.util.logging.Level;
import java.util.logging.LogRecord;
import java.util.logging.Logger;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

class LossTest {

    private record Loss(LossCause cause, Duration at) {}

    @AutoClose
    private final EngineFixture engineFixture = new EngineFixture();

    private final List<Loss> losses = new CopyOnWriteArrayList<>();

    private Lease recordLosses(Lease lease) {
        lease.onLost(cause -> losses.add(new Loss(cause, Duration.ofNanos(engineFixture.clock.nanoTime()))));
        return lease;
    }

    @Test
    void aLeaseWithoutRenewalIsLostWhenItsValidityEnds() {
        recordLosses(engineFixture.acquire(engineFixture.lock.withoutRenewal()));
        engineFixture.clock.advance(EngineFixture.VALIDITY.minusNanos(1));
        assertThat(losses).isEmpty();
        engineFixture.clock.advance(Duration.ofNanos(1));
        assertThat(losses).containsExactly(new Loss(LossCause.EXPIRED, EngineFixture.VALIDITY));
    }

    @Test
    void aLeaseIsLostWhenItsValidityEndsAndTheStoreIsUnreachable() {
        recordLosses(engineFixture.acquire());
        engineFixture.store.setNetwork(Network.REFUSES);
        engineFixture.clock.advance(EngineFixture.TTL);
        assertThat(losses).containsExactly(new Loss(LossCause.UNREACHABLE, EngineFixture.VALIDITY));
    }

    @Test
    void aLeaseIsLostWhenItsValidityEndsAndARenewalIsPending() {
        recordLosses(engineFixture.acquire());
        engineFixture.backend.onRenew(_ -> {
            engineFixture.blockFor(Duration.ofHours(1));
            throw ScriptedBackend.noAnswer();
        });
        engineFixture.clock.advance(EngineFixture.TTL);
        assertThat(losses).containsExactly(new Loss(LossCause.UNREACHABLE, EngineFixture.VALIDITY));
    }

    @Test
    void aRenewalFindsThatAnotherClientHasTheLock() {
        recordLosses(engineFixture.acquire());
        engineFixture.store.evict(EngineFixture.NAME);
        engineFixture.acquireByOtherClient(EngineFixture.TTL);
        engineFixture.clock.advance(Duration.ofSeconds(10));
        assertThat(losses).extracting(Loss::cause).containsExactly(LossCause.TAKEN);
    }

    @Test
    void aRenewalFindsThatTheLockWasRevoked() {
        recordLosses(engineFixture.acquire());
        engineFixture.store.evict(EngineFixture.NAME);
        engineFixture.clock.advance(Duration.ofSeconds(10));
        assertThat(losses).extracting(Loss::cause).containsExactly(LossCause.REVOKED);
    }

    @Test
    void aLockThatIsGoneAfterTheMachineWasSuspendedHasExpired() {
        recordLosses(engineFixture.acquire());
        engineFixture.clock.moveWallClock(Duration.ofHours(1));
        engineFixture.store.evict(EngineFixture.NAME);
        engineFixture.clock.advance(Duration.ofSeconds(10));
        assertThat(losses).extracting(Loss::cause).containsExactly(LossCause.EXPIRED);
    }

    @Test
    void aLeaseIsLostExactlyWhenItsMaximumHoldEnds() {
        Duration longest = Duration.ofSeconds(100);
        Lease lease = recordLosses(engineFixture.acquire(engineFixture.lock.withMaxHold(longest)));
        engineFixture.clock.advance(longest.minusNanos(1));
        assertThat(lease.isHeld()).isTrue();
        engineFixture.clock.advance(Duration.ofNanos(1));
        assertThat(losses).containsExactly(new Loss(LossCause.MAX_HOLD, longest));
    }

    @Test
    void theLongestMaximumHoldDoesNotEndALease() {
        Lease lease = engineFixture.acquire(engineFixture.lock.withMaxHold(Duration.ofSeconds(Long.MAX_VALUE)));
        engineFixture.clock.advance(EngineFixture.TTL.multipliedBy(10));
        assertThat(lease.isHeld()).isTrue();
    }

    @Test
    void afterTheMaximumHoldTheStoreFreesTheLockWithinOneTtl() {
        engineFixture.acquire(engineFixture.lock.withMaxHold(Duration.ofSeconds(100)));
        engineFixture.clock.advance(Duration.ofSeconds(100).plus(EngineFixture.TTL));
        assertThat(engineFixture.holder()).isEmpty();
    }

    @Test
    void theRemainingTimeEndsWithTheMaximumHold() {
        Lease lease = engineFixture.acquire(engineFixture.lock.withMaxHold(Duration.ofSeconds(3)));
        engineFixture.clock.advance(Duration.ofSeconds(1));
        assertThat(lease.remaining()).isEqualTo(Duration.ofSeconds(2));
    }

    @Test
    void aLateRenewalDoesNotReviveALostLease() {
        Lease lease = recordLosses(engineFixture.acquire());
        delayRenewalAnswers(Duration.ofSeconds(25));
        engineFixture.clock.advance(Duration.ofSeconds(36));
        assertThat(losses).hasSize(1);
        assertThat(lease.isHeld()).isFalse();
        assertThatThrownBy(lease::close).isInstanceOf(LeaseLostException.class);
    }

    @Test
    void aLockThatALateRenewalHasExtendedIsReleased() {
        Lease lease = engineFixture.acquire();
        delayRenewalAnswers(Duration.ofSeconds(25));
        engineFixture.clock.advance(Duration.ofSeconds(36));
        assertThat(engineFixture.backend.releases).isNotEmpty();
        assertThat(engineFixture.holder()).isEmpty();
        assertThat(lease.isHeld()).isFalse();
    }

    private void delayRenewalAnswers(Duration delay) {
        engineFixture.backend.onRenew(step -> {
            Ownership found = step.get();
            engineFixture.blockFor(delay);
            return found;
        });
    }

    @Test
    void aReleaseSendsNoRequestAfterALateRenewalHasFoundNoLock() throws Exception {
        Lease lease = recordLosses(engineFixture.acquire());
        engineFixture.backend.onRenew(step -> {
            engineFixture.blockFor(Duration.ofSeconds(60));
            return step.get();
        });
        engineFixture.clock.advance(Duration.ofSeconds(80));
        assertThat(losses).hasSize(1);
        assertThat(engineFixture.run(lease::release)).isEqualTo(ReleaseOutcome.NOT_HELD);
        assertThat(engineFixture.backend.releases).isEmpty();
    }

    @Test
    void eachLossActionRunsOnce() {
        Lease lease = recordLosses(recordLosses(engineFixture.acquire()));
        engineFixture.store.evict(EngineFixture.NAME);
        engineFixture.clock.advance(EngineFixture.TTL.multipliedBy(2));
        lease.release();
        assertThat(losses).hasSize(2);
    }

    @Test
    void aLossActionRunsAtOnceIfTheLeaseIsAlreadyLost() {
        Lease lease = engineFixture.acquire();
        engineFixture.store.evict(EngineFixture.NAME);
        engineFixture.clock.advance(EngineFixture.TTL);
        recordLosses(lease);
        engineFixture.clock.advance(Duration.ZERO);
        assertThat(losses).extracting(Loss::cause).containsExactly(LossCause.REVOKED);
    }

    @Test
    void aLossActionRunsAtOnceIfTheLeaseWasLostAndThenReleased() {
        Lease lease = engineFixture.acquire();
        engineFixture.store.evict(EngineFixture.NAME);
        engineFixture.clock.advance(EngineFixture.TTL);
        lease.release();
        recordLosses(lease);
        engineFixture.clock.advance(Duration.ZERO);
        assertThat(losses).hasSize(1);
    }

    @Test
    void noLossActionRunsAfterARelease() {
        recordLosses(engineFixture.acquire()).release();
        engineFixture.clock.advance(EngineFixture.TTL.multipliedBy(2));
        assertThat(losses).isEmpty();
    }

    @Test
    void noLossActionRunsAfterAReleaseThatFoundNoLock() {
        Lease lease = recordLosses(engineFixture.acquire());
        engineFixture.store.evict(EngineFixture.NAME);
        lease.release();
        recordLosses(lease);
        engineFixture.clock.advance(EngineFixture.TTL.multipliedBy(2));
        assertThat(losses).isEmpty();
    }

    @Test
    void anExceptionOfALossActionDoesNotStopTheOthers() {
        Lease lease = engineFixture.acquire();
        lease.onLost(_ -> {
            throw new IllegalStateException("of the action");
        });
        lease.onLost(_ -> {
            throw new StackOverflowError("of the action");
        });
        recordLosses(lease);
        engineFixture.store.evict(EngineFixture.NAME);
        engineFixture.clock.advance(Duration.ofSeconds(10));
        assertThat(losses).hasSize(1);
    }

    @Test
    void aBlockedLossActionDoesNotDelayThoseOfAnotherLease() {
        Lease slow = engineFixture.acquire(engineFixture.manager.lock("slow").withoutRenewal());
        slow.onLost(_ -> engineFixture.blockFor(Duration.ofHours(1)));
        recordLosses(engineFixture.acquire(engineFixture.lock.withoutRenewal()));
        engineFixture.clock.advance(EngineFixture.VALIDITY);
        assertThat(losses).hasSize(1);
    }

    @Test
    void aLossActionCanReleaseTheLease() {
        Lease lease = engineFixture.acquire(engineFixture.lock.withoutRenewal());
        lease.onLost(_ -> lease.release());
        engineFixture.clock.advance(EngineFixture.VALIDITY);
        assertThat(engineFixture.holder()).isEmpty();
    }

    @Test
    void theLeaseIsNotHeldWhenItsLossActionsRun() {
        Lease lease = engineFixture.acquire();
        List<Boolean> heldWhenTold = new CopyOnWriteArrayList<>();
        lease.onLost(_ -> heldWhenTold.add(lease.isHeld()));
        engineFixture.store.evict(EngineFixture.NAME);
        engineFixture.clock.advance(Duration.ofSeconds(10));
        assertThat(heldWhenTold).containsExactly(false);
    }

    @Test
    void lossActionsRunAlthoughALogHandlerThrows() {
        Logger logger = Logger.getLogger("io.polylock");
        Level before = logger.getLevel();
        Handler broken = new Handler() {
            @Override
            public void publish(LogRecord record) {
                throw new IllegalStateException("the application's log is broken");
            }

            @Override
            public void flush() {}

            @Override
            public void close() {}
        };
        List<LossCause> reported = new CopyOnWriteArrayList<>();
        logger.addHandler(broken);
        logger.setLevel(Level.ALL);
        try {
            Lease lease = engineFixture.acquire(engineFixture.lock.withoutRenewal());
            lease.onLost(reported::add);
            engineFixture.clock.advance(EngineFixture.TTL);
            engineFixture.clock.advance(Duration.ofSeconds(1));

            assertThat(reported).containsExactly(LossCause.EXPIRED);
            assertThat(lease.release()).isNotNull();
        } finally {
            logger.removeHandler(broken);
            logger.setLevel(before);
        }
    }
}
