// SPDX-License-Identifier: Apache-2.0
package io.polylock.engine.internal.lease;

import static org.assertj.core.api.Assertions.assertThat;

import io.polylock.Lease;
import io.polylock.LossCause;
import io.polylock.engine.internal.DelegatingClock;
import io.polylock.engine.internal.EngineFixture;
import io.polylock.engine.internal.GarbageCollection;
import io.polylock.engine.internal.ScriptedBackend;
import io.polylock.memory.MemoryStore.Network;
import io.polylock.spi.LockClock;
import io.polylock.spi.Ownership;
import java.lang.ref.WeakReference;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

class RenewalTest {

    private static final Duration INTERVAL = Duration.ofSeconds(10);
    private static final Duration HUNDRED_TTLS = EngineFixture.TTL.multipliedBy(100);

    private final Set<Runnable> timers = ConcurrentHashMap.newKeySet();

    @AutoClose
    private final EngineFixture engineFixture = new EngineFixture(clock -> new TimerRecordingClock(clock, timers));

    @Test
    void aLeaseIsRenewedForAHundredTtls() {
        Lease lease = engineFixture.acquire();
        engineFixture.clock.advance(HUNDRED_TTLS);
        assertThat(lease.isHeld()).isTrue();
        assertThat(engineFixture.holder()).isPresent();
    }

    @Test
    void aRenewalIsSentAfterAThirdOfTheTtlOrUpToATenthEarlier() {
        engineFixture.acquire();
        engineFixture.clock.advance(HUNDRED_TTLS);
        long last = 0;
        for (ScriptedBackend.Call renewal : engineFixture.backend.renewals) {
            assertThat(Duration.ofNanos(renewal.atNanos() - last)).isBetween(Duration.ofSeconds(9), INTERVAL);
            last = renewal.atNanos();
        }
        assertThat(engineFixture.backend.renewals).hasSizeBetween(300, 334);
    }

    @Test
    void leasesThatEndAtOnceLeaveOnlyTheTimerOfTheirBatch() {
        for (int i = 0; i < 1_000; i++) {
            Lease lease = engineFixture.acquire();
            assertThat(timers).hasSize(2);
            lease.release();
        }
        assertThat(timers).hasSize(1);
    }

    @Test
    void aReleasedLeaseLeavesNoTimerBehind() {
        Lease lease = engineFixture.acquire();
        engineFixture.clock.advance(INTERVAL.multipliedBy(7));
        lease.release();
        engineFixture.clock.advance(INTERVAL);
        assertThat(timers).isEmpty();
    }

    @Test
    void aLostLeaseLeavesNoTimerBehind() {
        engineFixture.acquire();
        engineFixture.clock.advance(INTERVAL.multipliedBy(7));
        engineFixture.store.evict(EngineFixture.NAME);
        engineFixture.clock.advance(EngineFixture.TTL);
        assertThat(timers).isEmpty();
    }

    @Test
    void aLeaseWithoutRenewalIsNotRenewed() {
        engineFixture.acquire(engineFixture.lock.withoutRenewal());
        engineFixture.clock.advance(EngineFixture.TTL);
        assertThat(engineFixture.backend.renewals).isEmpty();
    }

    @Test
    void aReleasedLeaseIsNotRenewed() {
        engineFixture.acquire().release();
        engineFixture.clock.advance(EngineFixture.TTL);
        assertThat(engineFixture.backend.renewals).isEmpty();
    }

    @Test
    void aRenewalHasTheSameTtlAndOwnerTokenAsTheAcquire() {
        engineFixture.acquire();
        engineFixture.clock.advance(INTERVAL);
        assertThat(engineFixture.backend.renewals.getFirst().request().withAnswerWithin(EngineFixture.TIMEOUT))
                .isEqualTo(engineFixture.backend.acquires.getFirst().request());
    }

    @Test
    void validityIsCountedFromBeforeTheRenewalRequest() {
        Lease lease = engineFixture.acquire();
        engineFixture.backend.onRenew(step -> {
            Ownership found = step.get();
            engineFixture.blockFor(Duration.ofSeconds(5));
            return found;
        });
        engineFixture.clock.advance(INTERVAL.plusSeconds(5));
        long sinceRenewal = engineFixture.clock.nanoTime()
                - engineFixture.backend.renewals.getFirst().atNanos();
        assertThat(lease.remaining()).isEqualTo(EngineFixture.VALIDITY.minusNanos(sinceRenewal));
    }

    @Test
    void renewalsContinueAfterAnUnknownOutcome() {
        assertRenewalsContinueAfter(() -> {
            throw ScriptedBackend.noAnswer();
        });
    }

    @Test
    void renewalsContinueAfterAnExceptionOfTheBackend() {
        assertRenewalsContinueAfter(() -> {
            throw new IllegalStateException("the client is broken");
        });
    }

    @Test
    void renewalsContinueAfterAnErrorOfTheBackend() {
        assertRenewalsContinueAfter(() -> {
            throw new NoClassDefFoundError("of the client");
        });
    }

    private void assertRenewalsContinueAfter(Runnable failure) {
        Lease lease = engineFixture.acquire();
        AtomicInteger tries = new AtomicInteger();
        engineFixture.backend.onRenew(step -> {
            if (tries.getAndIncrement() == 0) {
                failure.run();
            }
            return step.get();
        });
        engineFixture.clock.advance(EngineFixture.TTL.multipliedBy(3));
        assertThat(lease.isHeld()).isTrue();
        assertThat(tries).hasValueGreaterThan(5);
    }

    @Test
    void aLeaseSurvivesAnOutageThatEndsBeforeItsValidity() {
        Lease lease = engineFixture.acquire();
        engineFixture.store.setNetwork(Network.REFUSES);
        engineFixture.clock.advance(Duration.ofSeconds(28));
        engineFixture.store.setNetwork(Network.UP);
        engineFixture.clock.advance(EngineFixture.TTL);
        assertThat(lease.isHeld()).isTrue();
    }

    @Test
    void aShortLeaseSurvivesARenewalWithoutAnAnswer() {
        Lease lease = engineFixture.acquire(engineFixture.lock.withTtl(Duration.ofMillis(300)));
        AtomicInteger tries = new AtomicInteger();
        engineFixture.backend.onRenew(step -> {
            if (tries.getAndIncrement() == 0) {
                engineFixture.blockFor(
                        engineFixture.backend.renewals.getFirst().request().answerWithin());
                throw ScriptedBackend.noAnswer();
            }
            return step.get();
        });
        engineFixture.clock.advance(Duration.ofSeconds(3));
        assertThat(lease.isHeld()).isTrue();
    }

    @Test
    void aLeaseHasAtMostTwoPendingRenewals() {
        AtomicInteger pending = new AtomicInteger();
        AtomicInteger most = new AtomicInteger();
        engineFixture.acquire();
        engineFixture.backend.onRenew(step -> {
            most.accumulateAndGet(pending.incrementAndGet(), Math::max);
            engineFixture.blockFor(Duration.ofSeconds(12));
            pending.decrementAndGet();
            return step.get();
        });
        engineFixture.clock.advance(Duration.ofMinutes(10));
        assertThat(most).hasValue(2);
    }

    @Test
    void aLeaseWithoutReferencesIsNotRenewed() throws InterruptedException {
        List<LossCause> losses = new ArrayList<>();
        GarbageCollection.assertCollected(new WeakReference<>(acquireWithoutReference(losses)));
        engineFixture.clock.advance(EngineFixture.TTL.multipliedBy(2));
        assertThat(engineFixture.backend.renewals).isEmpty();
        assertThat(losses).containsExactly(LossCause.EXPIRED);
        assertThat(engineFixture.holder()).isEmpty();
        assertThat(timers).isEmpty();
    }

    private Lease acquireWithoutReference(List<LossCause> losses) throws InterruptedException {
        Lease lease = engineFixture.lock.tryAcquire().orElseThrow();
        lease.onLost(losses::add);
        return lease;
    }

    /** A clock that records which timers are pending. */
    private static final class TimerRecordingClock extends DelegatingClock {

        private final Set<Runnable> timers;

        TimerRecordingClock(LockClock delegate, Set<Runnable> timers) {
            super(delegate);
            this.timers = timers;
        }

        @Override
        public Workers newWorkers(String name) {
            return new DelegatingWorkers(delegate.newWorkers(name)) {
                @Override
                public Scheduled after(Duration delay, Runnable task) {
                    Runnable timer = new Runnable() {
                        @Override
                        public void run() {
                            timers.remove(this);
                            task.run();
                        }
                    };
                    timers.add(timer);
                    Scheduled scheduled = super.after(delay, timer);
                    return () -> {
                        timers.remove(timer);
                        scheduled.cancel();
                    };
                }
            };
        }
    }
}
