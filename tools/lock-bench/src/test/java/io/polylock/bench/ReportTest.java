// SPDX-License-Identifier: Apache-2.0
package io.polylock.bench;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("tools")
class ReportTest {

    private static Results busy(Candidate candidate, double... rounds) {
        Results results = new Results();
        for (double value : rounds) {
            results.add(Workload.BUSY, candidate, Metric.LOCKS, value);
        }
        return results;
    }

    @Test
    void aRowHasMedianRangeAndTrend() {
        Results results = busy(Candidate.POLYLOCK_REDIS, 900, 500, 600);
        results.merge(busy(Candidate.RLOCK, 100, 200, 400));

        assertThat(new Report(results).lines())
                .endsWith("| one Redis | **Polylock** | 600 (500–900) |", "|  | Redisson RLock | 200 (100–400) ↑ |");
    }

    @Test
    void everyWorkloadIsInOneTable() {
        assertThat(ResultTable.ALL)
                .flatExtracting(ResultTable::parts)
                .extracting(ResultTable.Part::workload)
                .containsExactlyInAnyOrder(Workload.values());
    }

    @Test
    void failedCallsAreShownIfOneRoundHadAny() {
        Results results = busy(Candidate.RLOCK, 5);
        results.add(Workload.BUSY, Candidate.RLOCK, Metric.FAILURES, 0);
        results.add(Workload.BUSY, Candidate.RLOCK, Metric.FAILURES, 0);
        assertThat(new Report(results).lines()).endsWith("| one Redis | Redisson RLock | 5 |");

        results.add(Workload.BUSY, Candidate.RLOCK, Metric.FAILURES, 7);
        assertThat(new Report(results).lines()).endsWith("| one Redis | Redisson RLock | 5 | 0 (0–7) |");
    }

    @Test
    void aNewRunReplacesOnlyItsOwnRowsOfTheFile() {
        Results earlier = busy(Candidate.POLYLOCK_REDIS, 1, 3);
        earlier.merge(busy(Candidate.POLYLOCK_QUORUM, 5));
        earlier.fail(Workload.BUSY, Candidate.RLOCK);

        Results results = Results.parse(earlier.lines());
        results.merge(busy(Candidate.POLYLOCK_QUORUM, 7));

        assertThat(new Report(results).lines())
                .endsWith(
                        "| one Redis | **Polylock** | 2 (1–3) |",
                        "|  | Redisson RLock (**failed**) |  |",
                        "| five Redis servers | **Polylock** | 7 |");
    }

    @Test
    void theChartNamesItsCandidates(@TempDir Path directory) throws IOException {
        new ChartWriter(busy(Candidate.RLOCK, 1_234), directory).draw(StoreType.REDIS);

        assertThat(Files.readString(directory.resolve("busy-redis.svg"))).contains("Redisson RLock", "1,234");
    }
}
