// SPDX-License-Identifier: Apache-2.0
package io.polylock.bench;

import static org.assertj.core.api.Assertions.assertThat;

import io.polylock.Lease;
import io.polylock.LockManager;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import picocli.CommandLine;

/** Runs the rushes of virtual threads with small numbers. */
@Tag("tools")
class CrowdIT {

    @ParameterizedTest
    @CsvSource({"redis, one Redis", "postgresql, PostgreSQL"})
    void eachLoadRunsOnTheSelectedStoreAlone(String store, String title) {
        StringWriter table = new StringWriter();

        int exitCode = bench(table, "--stores", store);

        List<List<String>> rows = rows(table);
        assertThat(rows).extracting(row -> row.get(0)).containsExactly(title, title, title);
        assertThat(rows)
                .extracting(row -> row.get(1))
                .containsExactly("one name, short wait", "one name, long wait", "distinct names");
        assertThat(number(rows.getFirst().get(4))).as("timed out").isPositive();
        assertThat(rows.subList(1, 3))
                .allSatisfy(row -> assertThat(row.subList(2, 7)).containsExactly("200", "200", "0", "0", "0"));
        assertThat(rows)
                .allSatisfy(row -> assertThat(number(row.getLast())).as("heap").isBetween(1_000, 100_000));
        assertThat(exitCode).as(table.toString()).isZero();
    }

    @Test
    void aFailedMeasurementIsShownAndTheOthersStillRun() {
        StringWriter table = new StringWriter();
        try (RunningStore redis = RedisStore.start()) {
            int exitCode = bench(table, "--stores", "redis", "--url", "redis=" + redis.url() + "?unknown=option");

            assertThat(exitCode).isOne();
        }
        assertThat(rows(table))
                .hasSize(3)
                .allSatisfy(row -> assertThat(row.subList(3, 11)).containsOnly("failed"));
    }

    @Test
    void aRushEndsAtItsLimitAndCountsTheUnfinishedCalls() throws Exception {
        try (RunningStore redis = RedisStore.start();
                DelayProxy proxy = new DelayProxy(Workload.DELAY);
                Client client = new Client(Candidate.POLYLOCK_REDIS)) {
            // each grant needs a round trip, so all of them would take more than 6 s
            String url = proxy.route(redis.url(), StoreType.REDIS.defaultPort());

            Map<Metric, Double> figures =
                    new Crowd(url, CrowdLoad.LONG_WAIT, 3_000, Duration.ofMillis(100)).run(client);

            assertThat(figures.get(Metric.UNFINISHED)).isPositive();
            assertThat(figures).containsEntry(Metric.TIMED_OUT, 0.0).containsEntry(Metric.FAILURES, 0.0);
        }
    }

    @Test
    void theBystanderCountsACallThatStillWaits() throws InterruptedException {
        Duration shutOut = Duration.ofMillis(200);
        try (RunningStore redis = RedisStore.start();
                LockManager locks = LockManager.open(redis.url());
                Lease _ = locks.lock("taken").acquire(Crowd.LONG_WAIT);
                Bystander bystander = Bystander.start(locks.lock("taken"))) {
            for (int look = 0; look < 50 && bystander.longestNanos() < shutOut.toNanos(); look++) {
                Pause.of(shutOut);
            }

            assertThat(Duration.ofNanos(bystander.longestNanos())).isGreaterThanOrEqualTo(shutOut);
        }
    }

    private static int bench(StringWriter table, String... options) {
        String arguments = "--virtual-threads --quick " + String.join(" ", options);
        return new CommandLine(new Main())
                .setCaseInsensitiveEnumValuesAllowed(true)
                .setOut(new PrintWriter(table))
                .execute(arguments.split(" "));
    }

    private static List<List<String>> rows(StringWriter table) {
        return table.toString()
                .lines()
                .skip(2)
                .map(line -> List.of(line.substring(2, line.length() - 2).split(" \\| ")))
                .toList();
    }

    private static int number(String cell) {
        return Integer.parseInt(cell.replace(",", ""));
    }
}
