// SPDX-License-Identifier: Apache-2.0
package io.polylock.explore;

import static io.polylock.explore.CheckedManager.NOT_RENEWED;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.polylock.engine.internal.DelegatingBackend;
import io.polylock.engine.internal.DelegatingClock;
import io.polylock.engine.internal.RecordingSignalListener;
import io.polylock.explore.CheckedManager.Config;
import io.polylock.spi.Acquisition;
import io.polylock.spi.Handover;
import io.polylock.spi.Inspection;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockClock;
import io.polylock.spi.LockRequest;
import io.polylock.spi.OwnerToken;
import io.polylock.spi.Ownership;
import io.polylock.spi.ReleaseSignals;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests of the model checker itself: it must explore all orders, and find the bug in scenarios that have one. */
class ExplorerTest {

    private static final long MAX_SCHEDULES = 20_000;
    private static final Duration LONG_WAIT = Duration.ofMinutes(5);

    @Test
    void exploresEveryOrderOfDependentSteps() {
        Report report = Explorer.explore(run -> threeStepsEach(run, 2), Bounds.ALL_ORDERS, MAX_SCHEDULES);

        assertThat(report.schedules()).isEqualTo(20); // the orders of two times three steps
        assertThat(report.complete()).isTrue();
    }

    private static void threeStepsEach(ScenarioRun run, int threads) {
        for (int i = 0; i < threads; i++) {
            run.thread("thread " + i, () -> {
                run.sharedStep("one");
                run.sharedStep("two");
                run.sharedStep("three");
            });
        }
    }

    @Test
    void exploresOneOrderOfIndependentSteps() {
        Report report = Explorer.explore(
                run -> {
                    run.thread("one", () -> run.schedule().switchPoint(Schedule.SwitchPoint.WAITING));
                    run.thread("other", () -> run.schedule().switchPoint(Schedule.SwitchPoint.WAITING));
                },
                Bounds.ALL_ORDERS,
                MAX_SCHEDULES);

        assertThat(report.schedules()).isEqualTo(1);
    }

    @Test
    void findsEveryOutcomeAlthoughItSkipsEquivalentSchedules() {
        assertSameOutcomes(Bounds.ALL_ORDERS);
    }

    @Test
    @Tag("search")
    void findsEveryOutcomeOfFaultsAlthoughItSkipsEquivalentSchedules() {
        assertSameOutcomes(Bounds.ALL_ORDERS.withFaults(1));
    }

    private static void assertSameOutcomes(Bounds bounds) {
        Set<String> outcomes = new TreeSet<>();
        Set<String> allOutcomes = new TreeSet<>();

        Report skipping = Explorer.explore(run -> twoManagersCompete(run, outcomes), bounds, 1_000_000);
        Report exhaustive =
                Explorer.explore(run -> twoManagersCompete(run, allOutcomes), bounds.withPreemptions(1_000), 1_000_000);

        System.out.println(skipping.summary("outcomes: " + outcomes));
        System.out.println(exhaustive.summary("outcomes of all schedules: " + allOutcomes));
        assertThat(outcomes).hasSizeGreaterThan(3).isEqualTo(allOutcomes);
        assertThat(skipping.schedules()).isLessThan(exhaustive.schedules() / 10);
        assertThat(exhaustive.complete()).isTrue();
    }

    private static void twoManagersCompete(ScenarioRun run, Set<String> outcomes) {
        String[] results = new String[2];
        for (int i = 0; i < 2; i++) {
            int index = i;
            CheckedManager manager = run.manager("m" + i);
            run.thread(
                    "caller " + i,
                    () -> results[index] = manager.tryAcquire(NOT_RENEWED)
                            .map(lease -> lease.token() % 10 + " " + lease.release())
                            .orElse("contended"));
        }
        run.atTheEnd(() -> {
            outcomes.add(String.join(", ", results));
            return "";
        });
    }

    @Test
    void anExplorationThatReachesItsLimitIsNotComplete() {
        assertThat(Explorer.explore(run -> threeStepsEach(run, 3), Bounds.ALL_ORDERS, 100)
                        .complete())
                .isFalse();
    }

    @Test
    void findsALostUpdate() {
        assertFinds("lost update", "2 additions gave 1", Bounds.ALL_ORDERS, run -> {
            int[] counter = new int[1];
            for (String name : new String[] {"one", "other"}) {
                run.thread(name, () -> {
                    run.sharedStep("reads");
                    int read = counter[0];
                    run.sharedStep("writes");
                    counter[0] = read + 1;
                });
            }
            run.atTheEnd(() -> counter[0] == 2 ? "" : "2 additions gave " + counter[0]);
        });
    }

    @Test
    void findsADeadlock() {
        assertFinds("deadlock", "no thread can continue", Bounds.ALL_ORDERS, run -> {
            boolean[] taken = new boolean[2];
            for (int i = 0; i < 2; i++) {
                int first = i;
                run.thread("thread " + i, () -> {
                    take(run, taken, first);
                    take(run, taken, 1 - first);
                    taken[first] = false;
                    taken[1 - first] = false;
                });
            }
        });
    }

    private static void take(ScenarioRun run, boolean[] taken, int index) {
        run.sharedStep("takes " + index);
        if (taken[index]) {
            run.schedule().block(List.of(Choice.normal("has " + index))); // no thread unblocks it
        }
        taken[index] = true;
    }

    @Test
    void findsAnEndlessLoop() {
        Bounds bounds = Bounds.ALL_ORDERS.withStepTimeout(Duration.ofMillis(200));
        assertFinds(
                "endless loop",
                "looping reached no switch point",
                bounds,
                run -> run.thread("looping", () -> {
                    while (!Thread.interrupted()) {
                        Thread.onSpinWait();
                    }
                }));
    }

    @Test
    void refusesAScenarioThatIsNotDeterministic() {
        int[] runs = new int[1];

        assertThatThrownBy(() -> Explorer.explore(
                        run -> {
                            threeStepsEach(run, 2);
                            run.thread("another " + runs[0]++, () -> {});
                        },
                        Bounds.ALL_ORDERS,
                        MAX_SCHEDULES))
                .isInstanceOf(IllegalStateException.class)
                .hasMessageContaining("not deterministic");
    }

    @Test
    void findsALostWakeUpOfAThreadThatReleasesTheSameLease() {
        assertFinds("lost wake-up, two releases", "took PT2S", Bounds.ALL_ORDERS, run -> {
            CheckedLease lease = run.manager("m", Config.DEFAULT.withClock(ClockThatLosesWakeUps::new))
                    .acquireBeforeStart(NOT_RENEWED);
            run.thread("one", lease::release);
            run.thread("other", lease::release);
        });
    }

    @Test
    void findsALostWakeUpOfAWaiter() {
        assertFinds("lost wake-up, waiter", "acquire took", Bounds.ALL_ORDERS, run -> {
            CheckedManager manager = run.manager("m", Config.DEFAULT.withClock(ClockThatLosesWakeUps::new));
            CheckedLease lease = manager.acquireBeforeStart(NOT_RENEWED);
            run.thread("holder", lease::release);
            run.thread(
                    "waiter",
                    () -> manager.acquireWithoutDelay(NOT_RENEWED, LONG_WAIT).ifPresent(CheckedLease::release));
        });
    }

    @Test
    void findsAnUndoThatReleasesOnlyOnce() {
        assertFinds(
                "undo with one release",
                "the store keeps a lock that no lease holds",
                Bounds.ALL_ORDERS.withFaults(1),
                run -> {
                    CheckedManager manager = run.manager("m", Config.DEFAULT.withBackend(BackendThatReleasesOnce::new));
                    run.thread("caller", () -> manager.tryAcquire(NOT_RENEWED).ifPresent(CheckedLease::release));
                });
    }

    @Test
    void findsAWaiterThatGetsNoReleaseSignal() {
        assertFinds("lost release signal", "acquire took", Bounds.ALL_ORDERS, run -> {
            CheckedLease lease = run.manager("m").acquireBeforeStart(NOT_RENEWED);
            CheckedManager other = run.manager(
                    "n",
                    Config.DEFAULT.withBackend(backend ->
                            DelegatingBackend.withFeature(backend, ReleaseSignals.class, signalsThatAreLost(backend))));
            run.thread("holder", lease::release);
            run.thread(
                    "waiter",
                    () -> other.acquireWithoutDelay(NOT_RENEWED, LONG_WAIT).ifPresent(CheckedLease::release));
        });
    }

    private static ReleaseSignals signalsThatAreLost(LockBackend backend) {
        RecordingSignalListener unused = new RecordingSignalListener("unused");
        return (name, _, answerWithin) ->
                backend.feature(ReleaseSignals.class).orElseThrow().watch(name, unused, answerWithin);
    }

    @Test
    void findsAHandOverThatTheStoreDidNotExecute() {
        assertFinds("hand-over without effect", "held, but not in the store", Bounds.ALL_ORDERS, run -> {
            Handover withoutEffect = (_, _) -> new Acquisition.Granted(OptionalLong.of(1L << 52));
            CheckedManager manager = run.manager(
                    "m",
                    Config.DEFAULT.withBackend(
                            backend -> DelegatingBackend.withFeature(backend, Handover.class, withoutEffect)));
            CheckedLease lease = manager.acquireBeforeStart(NOT_RENEWED);
            run.thread("holder", lease::release);
            run.thread("waiter", () -> manager.acquire(NOT_RENEWED, LONG_WAIT).ifPresent(CheckedLease::release));
        });
    }

    @Test
    void findsAStoreThatChecksAndGrantsInTwoSteps() {
        assertFinds("check and grant in two steps", "held", Bounds.ALL_ORDERS, run -> {
            for (String name : new String[] {"m", "n"}) {
                CheckedManager manager = run.manager(
                        name, Config.DEFAULT.withBackend(backend -> new BackendWithoutAtomicAcquire(backend, run)));
                run.thread("caller of " + name, () -> manager.tryAcquire(NOT_RENEWED));
            }
        });
    }

    /** Fails unless the explorer finds a violation with this message, and finds the same one in a replay. */
    private static void assertFinds(String name, String message, Bounds bounds, Scenario scenario) {
        Report report = Explorer.findShortest(scenario, bounds, MAX_SCHEDULES);
        System.out.println(report.summary(name));
        Violation violation = report.violation().orElseThrow();
        System.out.println("    " + violation);
        assertThat(violation.message()).contains(message);
        assertThat(Explorer.replay(scenario, bounds, violation.choices()))
                .as("replay")
                .map(Violation::steps)
                .contains(violation.steps());
    }

    /** A clock whose pauses lose a wake-up that comes before the wait. */
    private static final class ClockThatLosesWakeUps extends DelegatingClock {

        ClockThatLosesWakeUps(LockClock delegate) {
            super(delegate);
        }

        @Override
        public Pause newPause() {
            Pause pause = delegate.newPause();
            boolean[] waiting = new boolean[1];
            return new Pause() {
                @Override
                public void await(Duration longest) throws InterruptedException {
                    pause.await(Duration.ZERO);
                    waiting[0] = true;
                    pause.await(longest);
                    waiting[0] = false;
                }

                @Override
                public void wake() {
                    if (waiting[0]) {
                        pause.wake();
                    }
                }
            };
        }
    }

    /** A backend that ignores each further release with the same owner token. */
    private static final class BackendThatReleasesOnce extends DelegatingBackend {

        private final Set<OwnerToken> released = new HashSet<>();

        BackendThatReleasesOnce(LockBackend delegate) {
            super(delegate);
        }

        @Override
        public Ownership release(LockRequest request) {
            if (released.contains(request.owner())) {
                return Ownership.ABSENT;
            }
            Ownership ownership = delegate.release(request);
            released.add(request.owner());
            return ownership;
        }
    }

    /** A backend that checks whether the lock is free, and takes it in a second request without checking again. */
    private static final class BackendWithoutAtomicAcquire extends DelegatingBackend {

        private final ScenarioRun run;

        BackendWithoutAtomicAcquire(LockBackend delegate, ScenarioRun run) {
            super(delegate);
            this.run = run;
        }

        @Override
        public Acquisition tryAcquire(LockRequest request) {
            Inspection inspection = delegate.feature(Inspection.class).orElseThrow();
            if (inspection.inspect(request.name(), request.answerWithin()).isPresent()) {
                return new Acquisition.Contended(Optional.empty());
            }
            run.removeLockInSameStep();
            return delegate.tryAcquire(request);
        }
    }
}
