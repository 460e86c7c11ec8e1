// SPDX-License-Identifier: Apache-2.0
package io.polylock.bench;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The tables, targets and charts made of measured values. */
class ReportTest {

    private static final Plan PLAN = Plan.FULL;

    private static Results results() {
        Results results = new Results();
        for (double micros : List.of(20.0, 900.0, 30.0)) { // the second round was disturbed
            results.add(PLAN.interleaved(), Candidate.BARE_REDIS, Metric.P50, micros);
            results.add(PLAN.interleaved(), Candidate.EQUAL_REDIS, Metric.P50, micros * 2);
            results.add(PLAN.interleaved(), Candidate.POLYLOCK_REDIS, Metric.P50, micros * 2);
            results.add(PLAN.interleaved(), Candidate.RLOCK, Metric.P50, micros * 4);
            results.add(Scaling.SERVERS.workload(3), Candidate.POLYLOCK_QUORUM, Metric.P50, micros);
        }
        return results;
    }

    @Test
    void tablesCompareWithTheBaselineAndTheBestOtherLibrary() {
        assertThat(new Report(results()).tables())
                .contains(
                        "## One thread, uncontended, all candidates in turns",
                        "| SET NX PX, compare and delete | 30.0 | 1.00 | 0.25 |",
                        "| **Polylock** | 60.0 | 2.00 | 0.50 |",
                        "| Redisson RLock | 120.0 | 4.00 | 1.00 |");
    }

    @Test
    void targetsShowWhichResultsMissThem() {
        assertThat(new Targets(PLAN, results()).table())
                .contains(
                        "| p50 on Redis, relative to equal work | at most 1.10 | 1.00 |",
                        "| p50 on Redis, relative to bare commands | at most 1.25 | **2.00** |")
                .hasSize(4);
    }

    @Test
    void capacityIsThatOfOneCore() {
        Results results = new Results();
        results.add(PLAN.lockCost(CostSize.NORMAL), Candidate.POLYLOCK_REDIS, Metric.SERVER_CPU, 40);
        results.add(PLAN.renewalCost(CostSize.NORMAL), Candidate.POLYLOCK_REDIS, Metric.SERVER_CPU, 5);
        results.add(PLAN.lockCost(CostSize.NORMAL), Candidate.BLPOP, Metric.SERVER_CPU, 20);

        assertThat(new ServerCapacity(PLAN, results).table())
                .contains("| one Redis: Polylock | 25,000 | 2,000,000 |", "| one Redis: BLPOP on a list | 50,000 |  |");
    }

    @Test
    void tablesLeaveOutMetricsOfOtherStores() {
        Results results = new Results();
        results.add(PLAN.handOverCost(), Candidate.POLYLOCK_REDIS, Metric.SERVER_CPU, 40);
        results.add(PLAN.handOverCost(), Candidate.POLYLOCK_JDBC, Metric.SERVER_CPU, 80);
        results.add(PLAN.handOverCost(), Candidate.POLYLOCK_JDBC, Metric.LOG_BYTES, 300);

        assertThat(new Report(results).tables())
                .contains("| **Polylock** | 40.0 |  |  |", "| **Polylock** | 80.0 |  |  | 300 |");
    }

    @Test
    void everyRoundIsKept() {
        assertThat(results().lines())
                .contains("One thread, uncontended, all candidates in turns\tone Redis\tPolylock\tp50, us\t60.0\t40.0"
                        + " 1800.0 60.0");
    }

    @Test
    void chartsAreDrawnForMeasuredWorkloadsOnly(@TempDir Path directory) throws IOException {
        new ResultCharts(PLAN, results(), directory).draw();

        assertThat(directory.resolve("uncontended-redis.svg")).content().contains("<svg", "Redisson RLock", "120.0");
        assertThat(directory.resolve("scaling-servers.svg")).exists();
        try (var files = Files.list(directory)) {
            assertThat(files).as("no other charts").hasSize(2);
        }
    }
}
