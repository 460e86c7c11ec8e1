// SPDX-License-Identifier: Apache-2.0
package io.polylock.engine.internal.lifecycle;

import static org.assertj.core.api.Assertions.assertThat;

import io.polylock.Lease;
import io.polylock.LockManager;
import io.polylock.ManagerOptions;
import io.polylock.engine.internal.EngineFixture;
import io.polylock.engine.internal.RecordingSignalListener;
import io.polylock.engine.internal.ScriptedBackend;
import io.polylock.engine.internal.common.EngineSettings;
import io.polylock.memory.MemoryLockBackend;
import io.polylock.spi.BackendFeature;
import io.polylock.spi.Handover;
import io.polylock.spi.LockName;
import io.polylock.spi.ReleaseSignals;
import io.polylock.spi.ReleaseSignals.SignalListener;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests of the limit for consecutive hand-overs within one manager. After such a series the manager pauses: it sends no request for the
 * lock for a while, because otherwise its own waiters would keep the lock from other managers.
 */
class HandOverSeriesTest {

    private static final Duration MINUTE = Duration.ofMinutes(1);
    private static final Duration MILLISECOND = Duration.ofMillis(1);

    @AutoClose
    private final EngineFixture engineFixture = new EngineFixture();

    /** Threads of one manager that acquire the lock again as soon as they have released it. */
    private static final class Callers {

        private final EngineFixture engineFixture;
        private final AtomicBoolean stopped = new AtomicBoolean();
        private final List<Long> grantTimes = new CopyOnWriteArrayList<>();
        private final List<CompletableFuture<Void>> threads = new ArrayList<>();

        Callers(EngineFixture engineFixture, int count, Duration wait, Duration hold) {
            this.engineFixture = engineFixture;
            for (int i = 0; i < count; i++) {
                threads.add(engineFixture.clock.fork(() -> {
                    while (!stopped.get()) {
                        engineFixture.lock.run(wait, _ -> {
                            grantTimes.add(engineFixture.clock.nanoTime());
                            engineFixture.clock.pass(hold);
                        });
                    }
                    return null;
                }));
            }
            engineFixture.clock.advance(Duration.ZERO);
        }

        int grants() {
            return grantTimes.size();
        }

        /** The number of pauses of at least this length between two grants. */
        long pauses(Duration atLeast) {
            return IntStream.range(1, grantTimes.size())
                    .filter(i -> grantTimes.get(i) - grantTimes.get(i - 1) >= atLeast.toNanos())
                    .count();
        }

        /** Stops the threads, and fails if the wait of one of them has ended without the lock. */
        void stop() throws Exception {
            stopped.set(true);
            for (CompletableFuture<Void> thread : threads) {
                engineFixture.clock.join(thread, MINUTE);
            }
        }
    }

    private Callers startCallers() {
        return new Callers(engineFixture, 4, MINUTE, MILLISECOND);
    }

    /** Subscribes another client to the release signals of the lock, and returns the list in which they are recorded. */
    private List<String> subscribeOtherClient() {
        RecordingSignalListener listener = new RecordingSignalListener("other client");
        engineFixture
                .otherClient
                .feature(ReleaseSignals.class)
                .orElseThrow()
                .watch(new LockName(EngineFixture.NAME), listener, EngineFixture.TIMEOUT);
        return listener.signals();
    }

    private void advanceUntilNotified(List<String> signals) {
        while (signals.isEmpty()) {
            engineFixture.clock.advance(MILLISECOND);
        }
    }

    /** How long each caller holds the lock in milliseconds, the longest series, and the features that the store does not have. */
    private static Stream<Arguments> longestSeries() {
        return Stream.of(
                Arguments.of(1, 17, Set.of()),
                Arguments.of(20, 4, Set.of()),
                Arguments.of(1, 17, Set.of(Handover.class)),
                Arguments.of(20, 4, Set.of(Handover.class)),
                Arguments.of(200, 2, Set.of(Handover.class)));
    }

    @ParameterizedTest
    @MethodSource("longestSeries")
    void anotherManagerGetsTheLockAfterOneSeries(
            int holdMillis, int longestSeries, Set<Class<? extends BackendFeature>> missing) throws Exception {
        try (EngineFixture busy = new EngineFixture(missing);
                LockManager other = LockManager.of(
                        MemoryLockBackend.of(busy.store), ManagerOptions.DEFAULTS.withClock(busy.clock))) {
            Callers callers = new Callers(busy, 8, MINUTE, Duration.ofMillis(holdMillis));
            busy.clock.advance(Duration.ofMillis(1_500));
            int before = callers.grants();
            CompletableFuture<Integer> waiter =
                    busy.clock.fork(() -> other.lock(EngineFixture.NAME).call(MINUTE, _ -> callers.grants()));
            assertThat(busy.clock.join(waiter, MINUTE) - before).isLessThanOrEqualTo(longestSeries);
            callers.stop();
        }
    }

    @Test
    void aManagerWithoutReleaseSignalsPausesAfterEachSeries() throws Exception {
        try (EngineFixture withoutSignals = EngineFixture.withoutFeature(ReleaseSignals.class)) {
            Callers callers = new Callers(withoutSignals, 4, MINUTE, MILLISECOND);
            withoutSignals.clock.advance(Duration.ofSeconds(1));
            callers.stop();
            assertThat(callers.pauses(EngineSettings.DEFAULTS.handovers().pause()))
                    .isBetween(callers.grants() / 17 - 1L, callers.grants() / 17 + 1L);
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 30, 200, 2_000})
    void managersWithoutReleaseSignalsTakeTurns(int holdMillis) throws Exception {
        try (EngineFixture busy = EngineFixture.withoutFeature(ReleaseSignals.class);
                LockManager other = LockManager.of(
                        new ScriptedBackend(MemoryLockBackend.of(busy.store), busy.clock, Set.of(ReleaseSignals.class)),
                        ManagerOptions.DEFAULTS.withClock(busy.clock))) {
            Duration hold = Duration.ofMillis(holdMillis);
            Callers callers = new Callers(busy, 4, MINUTE, hold);
            int turns = 20;
            for (int turn = 0; turn < turns; turn++) {
                busy.clock.advance(hold);
                busy.run(() -> other.lock(EngineFixture.NAME).call(Duration.ofDays(1), Lease::isHeld));
            }
            callers.stop();

            // each series begins with an acquire request; a turn takes up to 5 on average, with random pauses
            assertThat(busy.backend.acquires).as("series of the busy manager").hasSizeLessThan(15 * turns);
        }
    }

    @Test
    void aShortWaitDoesNotTimeOutDuringAPauseWithoutReleaseSignals() throws Exception {
        try (EngineFixture busy = EngineFixture.withoutFeature(ReleaseSignals.class)) {
            Callers callers = new Callers(busy, 3, Duration.ofMillis(2_100), Duration.ofSeconds(1));
            busy.clock.advance(Duration.ofSeconds(20));
            callers.stop();

            assertThat(callers.grants()).isGreaterThan(18);
        }
    }

    @Test
    void aManagerPausesOnceIfNoOtherManagerWaits() throws Exception {
        Callers callers = startCallers();
        engineFixture.clock.advance(Duration.ofSeconds(1));
        callers.stop();
        assertThat(callers.grants()).isGreaterThan(990);
    }

    @Test
    void aManagerPausesWhileAnotherManagerHasAReleaseSignal() throws Exception {
        Callers callers = startCallers();
        engineFixture.clock.advance(Duration.ofMillis(100));
        advanceUntilNotified(subscribeOtherClient());

        int before = callers.grants();
        engineFixture.clock.advance(Duration.ofMillis(100));

        assertThat(callers.grants()).isEqualTo(before);
        engineFixture.otherClient.release(engineFixture.acquireByOtherClient(EngineFixture.TTL));
        callers.stop();
    }

    @Test
    void aManagerMakesOnlyOneLongPauseIfTheOtherManagerDoesNotAcquire() throws Exception {
        Callers callers = startCallers();
        engineFixture.clock.advance(Duration.ofMillis(100));
        subscribeOtherClient();
        engineFixture.clock.advance(Duration.ofSeconds(2));
        callers.stop();

        assertThat(callers.pauses(EngineSettings.DEFAULTS.handovers().pauseForNotifiedManager()))
                .isEqualTo(1);
        assertThat(callers.grants()).isGreaterThan(1_000);
    }

    @Test
    void aShortWaitDoesNotTimeOutDuringAPause() throws Exception {
        Callers callers = new Callers(engineFixture, 4, Duration.ofMillis(200), MILLISECOND);
        engineFixture.clock.advance(Duration.ofMillis(100));
        subscribeOtherClient();
        engineFixture.clock.advance(Duration.ofSeconds(1));

        callers.stop();
        assertThat(callers.pauses(Duration.ofMillis(50)))
                .as("pauses for the other manager")
                .isEqualTo(1);
    }

    @Test
    void aManagerPausesForEachReleaseSignalAlthoughTryAcquireTakesTheLock() throws Exception {
        Callers callers = startCallers();
        engineFixture.clock.advance(Duration.ofMillis(100));
        List<String> signals = subscribeOtherClient();
        for (int signal = 0; signal < 3; signal++) {
            signals.clear();
            advanceUntilNotified(signals);
            int before = callers.grants();
            engineFixture.clock.advance(Duration.ofMillis(40));
            assertThat(callers.grants()).as("signal %s", signal).isEqualTo(before);
            engineFixture.run(engineFixture.lock.tryAcquire().orElseThrow()::release);
        }
        callers.stop();
    }

    @Test
    void aShortWaitSendsNoInspectionDuringAPause() throws Exception {
        AtomicBoolean inspected = new AtomicBoolean();
        engineFixture.backend.onInspect(() -> inspected.set(true));
        Callers callers = new Callers(engineFixture, 4, Duration.ofMillis(200), MILLISECOND);
        engineFixture.clock.advance(Duration.ofMillis(100));
        inspected.set(false);
        subscribeOtherClient();
        engineFixture.clock.advance(Duration.ofSeconds(1));
        callers.stop();

        assertThat(inspected).isFalse();
    }

    @Test
    void aLateReleaseSignalDoesNotEndASeries() throws Exception {
        List<SignalListener> listeners = new CopyOnWriteArrayList<>();
        engineFixture.backend.onWatch(listeners::add);
        Callers callers = new Callers(engineFixture, 4, MINUTE, Duration.ofMillis(2));
        engineFixture.clock.advance(Duration.ofMillis(200));
        int acquires = engineFixture.backend.acquires.size();
        int grants = callers.grants();

        for (int i = 0; i < 100; i++) {
            listeners.forEach(SignalListener::released);
            engineFixture.clock.advance(Duration.ofMillis(2));
        }

        assertThat(callers.grants() - grants).isGreaterThan(90);
        assertThat(engineFixture.backend.acquires.size() - acquires).isLessThan(10);
        callers.stop();
    }
}
