// SPDX-License-Identifier: Apache-2.0
package io.polylock.redlock.simulation;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.fail;

import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Runs the simulation for 20,000 seeds. {@code -Dpolylock.schedules=1000000} runs more seeds, and {@code -Dpolylock.seed=42}
 * repeats one.
 */
class SimulationTest {

    private static final long SCHEDULES = Long.getLong("polylock.schedules", 20_000);
    private static final long SEED = Long.getLong("polylock.seed", -1);
    private static final long SCHEDULES_PER_DEFECT = 3_000;

    @Test
    void aHundredSchedulesViolateNoRule() {
        holds(0, 100);
    }

    @Test
    @Tag("search")
    void noScheduleViolatesARule() {
        holds(SEED < 0 ? 0 : SEED, SEED < 0 ? SCHEDULES : SEED + 1);
    }

    private static void holds(long first, long last) {
        long start = System.nanoTime();
        List<History.Result> results = LongStream.range(first, last)
                .parallel()
                .mapToObj(seed -> {
                    History.Result result = Simulation.run(Schedule.of(seed), Defect.NONE);
                    result.violation().ifPresent(violation -> fail(shortest(Schedule.of(seed), Defect.NONE)));
                    return result;
                })
                .toList();
        long grants = results.stream().mapToLong(History.Result::grants).sum();
        System.out.printf(
                Locale.ROOT,
                "%,d schedules, %,d leases, %,d joins that regain a node, revoked leases that came back by a late join: %s, %.1f s%n",
                last - first,
                grants,
                results.stream().mapToLong(History.Result::regained).sum(),
                results.stream()
                        .flatMap(result -> result.cameBackBy().stream())
                        .collect(Collectors.groupingBy(join -> join, Collectors.counting())),
                Duration.ofNanos(System.nanoTime() - start).toMillis() / 1e3);
        assertThat(grants).as("leases").isGreaterThanOrEqualTo(last - first);
    }

    @ParameterizedTest
    @Tag("search")
    @EnumSource(mode = EnumSource.Mode.EXCLUDE, names = "NONE")
    void eachDefectIsFound(Defect defect) {
        Schedule schedule = LongStream.range(0, SCHEDULES_PER_DEFECT)
                .mapToObj(seed -> Schedule.of(seed, defect.family()))
                .filter(each -> shows(each, defect))
                .findFirst()
                .orElseThrow(() -> new AssertionError("no violation in " + SCHEDULES_PER_DEFECT + " schedules"));
        System.out.println(defect + ": " + shortest(schedule, defect));
    }

    private static boolean shows(Schedule schedule, Defect defect) {
        return Simulation.run(schedule, defect)
                .violation()
                .filter(violation -> violation.startsWith(defect.violation()))
                .isPresent();
    }

    @Test
    @Tag("search")
    void aSeedGivesTheSameRunAgain() {
        for (long seed = 0; seed < 100; seed++) {
            assertThat(Simulation.run(Schedule.of(seed), Defect.NONE))
                    .isEqualTo(Simulation.run(Schedule.of(seed), Defect.NONE));
        }
    }

    /** The violation and a schedule from which no event can be left out. */
    private static String shortest(Schedule failing, Defect defect) {
        Schedule schedule = failing;
        for (int size = schedule.events().size() / 2; size > 0; size /= 2) {
            Optional<Schedule> shorter = shorter(schedule, size, defect);
            while (shorter.isPresent()) {
                schedule = shorter.get();
                shorter = shorter(schedule, size, defect);
            }
        }
        return Simulation.run(schedule, defect).violation().orElseThrow() + "\n" + schedule;
    }

    private static Optional<Schedule> shorter(Schedule schedule, int size, Defect defect) {
        return IntStream.rangeClosed(0, schedule.events().size() - size)
                .mapToObj(from -> schedule.without(from, from + size))
                .filter(candidate -> shows(candidate, defect))
                .findFirst();
    }
}
