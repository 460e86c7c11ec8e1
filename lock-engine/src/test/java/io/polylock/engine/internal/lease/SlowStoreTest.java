// SPDX-License-Identifier: Apache-2.0
package io.polylock.engine.internal.lease;

import static org.assertj.core.api.Assertions.assertThat;

import io.polylock.DistributedLock;
import io.polylock.Lease;
import io.polylock.LockManager;
import io.polylock.LockMode;
import io.polylock.ManagerOptions;
import io.polylock.ReleaseOutcome;
import io.polylock.engine.internal.DelegatingBackend;
import io.polylock.engine.internal.EngineFixture;
import io.polylock.engine.internal.ScriptedBackend;
import io.polylock.spi.LockRequest;
import io.polylock.spi.Ownership;
import io.polylock.spi.ReleaseSignals;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import java.util.function.Supplier;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A store that answers or signals late costs neither a lease nor a wait. */
class SlowStoreTest {

    private static final Duration NEVER = Duration.ofDays(1);

    @AutoClose
    private final EngineFixture engineFixture = new EngineFixture();

    @ParameterizedTest
    @CsvSource({
        "30000, 4000, WRITE",
        "30000, 4000, READ",
        "30000, 12000, WRITE",
        "3000, 1200, WRITE",
        "3600000, 25000, WRITE"
    })
    void aLateAnswerRenewsALease(long ttlMillis, long lagMillis, LockMode mode) {
        Duration ttl = Duration.ofMillis(ttlMillis);
        Lease lease = engineFixture.acquire(engineFixture.lock.withTtl(ttl).withMode(mode));
        engineFixture.backend.onRenew(answerAfter(Duration.ofMillis(lagMillis)));

        engineFixture.clock.advance(ttl.multipliedBy(5));

        assertThat(lease.isHeld()).isTrue();
    }

    @ParameterizedTest
    @ValueSource(ints = {4, 8})
    void leasesThatAreDueAtDifferentTimesSurviveOnFewThreads(int lagSeconds) {
        List<Lease> leases = new ArrayList<>();
        for (int i = 0; i < 100; i++) {
            leases.add(engineFixture.acquire(engineFixture.manager.lock("lock/" + i)));
            engineFixture.clock.advance(Duration.ofMillis(100));
        }
        engineFixture.backend.onRenew(answerAfter(Duration.ofSeconds(lagSeconds)));
        engineFixture.backend.onRenewAll(answerAfter(Duration.ofSeconds(lagSeconds)));

        engineFixture.clock.advance(EngineFixture.TTL.multipliedBy(4));

        assertThat(leases).allMatch(Lease::isHeld);
    }

    @Test
    void aRenewalWithoutAnAnswerDelaysNeitherTheNextAttemptNorTheRelease() throws Exception {
        Lease lease = engineFixture.acquire();
        engineFixture.backend.onRenew(onlyTheFirst(answerAfter(NEVER)));

        engineFixture.clock.advance(Duration.ofSeconds(15));
        long start = engineFixture.clock.nanoTime();

        List<ScriptedBackend.Call> renewals = engineFixture.backend.renewals;
        assertThat(renewals).hasSize(2);
        assertThat(renewals.get(1).atNanos() - renewals.get(0).atNanos()).isEqualTo(EngineFixture.TIMEOUT.toNanos());
        assertThat(renewals.get(1).request().answerWithin()).isEqualTo(EngineFixture.TIMEOUT);
        assertThat(engineFixture.run(lease::release)).isEqualTo(ReleaseOutcome.RELEASED);
        assertThat(engineFixture.clock.nanoTime()).isEqualTo(start);
    }

    @Test
    void anAnswerThatALaterOneHasOvertakenDoesNotShortenTheValidity() {
        Lease lease = engineFixture.acquire();
        engineFixture.backend.onRenew(onlyTheFirst(answerAfter(Duration.ofSeconds(4))));

        engineFixture.clock.advance(Duration.ofSeconds(15));

        long sinceSecond = engineFixture.clock.nanoTime()
                - engineFixture.backend.renewals.get(1).atNanos();
        assertThat(lease.remaining()).isEqualTo(EngineFixture.VALIDITY.minusNanos(sinceSecond));
    }

    @Test
    void aLeaseSurvivesIfARenewalOccupiesTheOnlyConnectionUntilItsTimeLimit() {
        Lease lease = engineFixture.acquire();
        AtomicBoolean occupied = new AtomicBoolean();
        Function<Supplier<Ownership>, Ownership> silent = onlyTheFirst(answerAfter(NEVER));
        engineFixture.backend.onRenew(step -> {
            if (occupied.getAndSet(true)) {
                throw ScriptedBackend.noAnswer();
            }
            try {
                return silent.apply(step);
            } finally {
                occupied.set(false);
            }
        });

        engineFixture.clock.advance(EngineFixture.TTL.multipliedBy(2));

        assertThat(lease.isHeld()).isTrue();
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2})
    void aWaitFindsAFreeLockWhoseSignalIsLate(int permits) throws Exception {
        ReleaseSignals late = (_, _, _) -> () -> {};
        LockManager waiting = LockManager.of(
                DelegatingBackend.withFeature(engineFixture.backend, ReleaseSignals.class, late),
                ManagerOptions.DEFAULTS.withClock(engineFixture.clock));
        DistributedLock lock = engineFixture.lock.withPermits(permits);
        List<Lease> held = new ArrayList<>();
        while (held.size() < permits) {
            held.add(engineFixture.acquire(lock));
        }
        engineFixture.backend.onAcquire(step -> {
            engineFixture.blockFor(Duration.ofMillis(60));
            return step.get();
        });
        CompletableFuture<ReleaseOutcome> call = engineFixture.clock.fork(() -> {
            try (waiting) {
                return waiting.lock(EngineFixture.NAME)
                        .withPermits(permits)
                        .acquire(Duration.ofSeconds(3))
                        .release();
            }
        });
        engineFixture.clock.advance(Duration.ofSeconds(1));

        engineFixture.run(held.get(permits - 1)::release);

        assertThat(engineFixture.clock.join(call, Duration.ofMinutes(1))).isEqualTo(ReleaseOutcome.RELEASED);
    }

    /** Applies a renewal at once, and answers after a delay, unless its timeout ends before. */
    private <T> Function<Supplier<T>, T> answerAfter(Duration delay) {
        return step -> {
            Duration limit = engineFixture.backend.requestsOfThread.get().stream()
                    .map(LockRequest::answerWithin)
                    .min(Comparator.naturalOrder())
                    .orElseThrow();
            T answer = step.get();
            if (limit.compareTo(delay) < 0) {
                engineFixture.blockFor(limit);
                throw ScriptedBackend.noAnswer();
            }
            engineFixture.blockFor(delay);
            return answer;
        };
    }

    private static <T> Function<Supplier<T>, T> onlyTheFirst(Function<Supplier<T>, T> script) {
        AtomicBoolean first = new AtomicBoolean(true);
        return step -> first.getAndSet(false) ? script.apply(step) : step.get();
    }
}
