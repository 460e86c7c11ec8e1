// SPDX-License-Identifier: Apache-2.0
package io.polylock.explore;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.List;
import java.util.Optional;

/** Runs a scenario in all orders that its bounds allow. Each run starts with a new store and new managers. */
final class Explorer {

    private static final long MAX_SCHEDULES = 5_000_000;

    private final Scenario scenario;
    private final Bounds bounds;
    private final WorkerThreads workerThreads = new WorkerThreads();
    private long schedules;
    private long pruned;
    private long steps;

    private Explorer(Scenario scenario, Bounds bounds) {
        this.scenario = scenario;
        this.bounds = bounds;
    }

    /** Explores a scenario, prints a summary, and fails unless all schedules were explored and none breaks an invariant. */
    static void assertNoViolation(String name, Bounds bounds, Scenario scenario) {
        Report report = explore(scenario, bounds, MAX_SCHEDULES);
        System.out.println(report.summary(name));
        report.violation().ifPresent(violation -> System.out.println("    " + violation));
        assertThat(report.violation()).as(name).isEmpty();
        assertThat(report.complete()).as("all schedules were explored").isTrue();
    }

    /** Explores until all schedules were run, one breaks an invariant, or the limit is reached. */
    static Report explore(Scenario scenario, Bounds bounds, long maxSchedules) {
        return new Explorer(scenario, bounds).explore(maxSchedules, StopAt.FIRST_VIOLATION);
    }

    /** Explores like {@link #explore}, but continues after a violation to find one with fewer steps. */
    static Report findShortest(Scenario scenario, Bounds bounds, long maxSchedules) {
        return new Explorer(scenario, bounds).explore(maxSchedules, StopAt.END);
    }

    /** Runs one schedule again, with the choices that a violation has reported. */
    static Optional<Violation> replay(Scenario scenario, Bounds bounds, List<Integer> choices) {
        return new Explorer(scenario, bounds).runOnce(ScheduleSearch.replaying(choices), Integer.MAX_VALUE);
    }

    private enum StopAt {
        FIRST_VIOLATION,
        END
    }

    private Report explore(long maxSchedules, StopAt stopAt) {
        long start = System.nanoTime();
        ScheduleSearch search = bounds.allOrders() ? ScheduleSearch.skippingEquivalent() : ScheduleSearch.exhaustive();
        Optional<Violation> shortest = Optional.empty();
        boolean more = true;
        while (more && schedules + pruned < maxSchedules && (shortest.isEmpty() || stopAt == StopAt.END)) {
            int maxSteps =
                    shortest.map(violation -> violation.steps().size() - 1).orElse(Integer.MAX_VALUE);
            Optional<Violation> violation = runOnce(search, maxSteps);
            shortest = violation.isPresent() ? violation : shortest;
            more = search.advance();
        }
        Duration duration = Duration.ofNanos(System.nanoTime() - start);
        return new Report(bounds, schedules, pruned, steps, !more, duration, shortest);
    }

    private Optional<Violation> runOnce(ScheduleSearch search, int maxSteps) {
        Schedule schedule = new Schedule(search, bounds, maxSteps, workerThreads);
        ScenarioRun run = new ScenarioRun(schedule);
        try {
            scenario.arrange(run);
        } catch (InterruptedException e) {
            throw new IllegalStateException(e);
        }
        Schedule.End end = schedule.run(run::violationAtEnd);
        steps += schedule.steps();
        if (end == Schedule.End.PRUNED) {
            pruned++;
        } else {
            schedules++;
        }
        return end == Schedule.End.VIOLATED ? Optional.of(schedule.violation()) : Optional.empty();
    }
}
