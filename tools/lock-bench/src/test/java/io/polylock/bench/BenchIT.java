// SPDX-License-Identifier: Apache-2.0
package io.polylock.bench;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** Runs every candidate and every workload briefly, so that the benchmark keeps working. */
@Tag("tools")
class BenchIT {

    @ParameterizedTest
    @EnumSource(
            mode = EnumSource.Mode.EXCLUDE,
            names = {"MYSQL", "MONGODB"})
    void everyCandidateLocksThroughTheProxyAndExcludes(StoreType type) throws Exception {
        try (RunningStore store = type.open(Optional.empty());
                DelayProxy proxy = new DelayProxy(Workload.DELAY)) {
            String url = proxy.route(store.url(), type.defaultPort());
            for (Candidate candidate : Candidate.on(type)) {
                try (Client client = new Client(candidate)) {
                    assertThat(Loads.busy(url, 2, Duration.ZERO).run(client))
                            .as(candidate.name())
                            .containsEntry(Metric.FAILURES, 0.0);
                    if (Workload.RUSH.supports(candidate)) {
                        assertThat(new Rush(url, Duration.ZERO, Duration.ofMillis(10)).run(client))
                                .containsOnlyKeys(Rush.OFFERED.keySet());
                    }
                    if (Workload.ACCOUNTS_1.supports(candidate)) {
                        assertThat(new PopularAccounts(url, 1, Duration.ZERO, Duration.ofMillis(50)).run(client))
                                .containsOnlyKeys(Metric.TRANSFERS, Metric.CALLS);
                    }
                    if (candidate.waits() && !candidate.isAnnotation()) {
                        // fails if two threads hold the lock at the same time
                        assertThat(Loads.contended(store.url(), 4, Duration.ofMillis(100))
                                        .run(client))
                                .containsKey(Metric.GRANTS);
                    }
                }
                if (Workload.FIRST_CALL.supports(candidate)) {
                    // fails if a program does not get its lock, as when a jar is missing
                    assertThat(FirstCall.of(candidate, store.url()).measure(1)).containsKey(Metric.FIRST_RATIO);
                }
            }
        }
    }

    @Test
    @Tag("mongodb")
    void everyCandidateRunsOnMongoDb() throws Exception {
        everyCandidateLocksThroughTheProxyAndExcludes(StoreType.MONGODB);
    }

    @ParameterizedTest
    @CsvSource({"BARE_REDIS, 1", "BARE_POSTGRES, 2"})
    void aStoreCountsOnlyTheScriptsOrStatementsOfItsClients(Candidate bare, long requests) throws Exception {
        try (RunningStore store = bare.store().open(Optional.empty());
                LockClient locks = (LockClient) bare.open(store.url())) {
            locks.acquire("first").release();
            ServerUsage before = store.usage();

            locks.acquire("counted").release();

            assertThat(store.usage().since(before).requests()).isEqualTo(requests);
        }
    }

    @Test
    void theTransferRunsOnADatabase() throws IOException {
        StringWriter progress = new StringWriter();
        BenchmarkRun run =
                new BenchmarkRun(Plan.QUICK, List.of(Workload.TRANSFER), Optional.empty(), new PrintWriter(progress));

        Results results = run.run(List.of(Candidate.POLYLOCK_POSTGRES));

        assertThat(results.candidates(Workload.TRANSFER)).contains(Candidate.POLYLOCK_POSTGRES);
        assertThat(results.failed(Workload.TRANSFER, Candidate.POLYLOCK_POSTGRES))
                .as(progress.toString())
                .isFalse();
    }

    @Test
    void everyWorkloadRunsAlthoughAnotherCandidateFails() throws IOException {
        StringWriter progress = new StringWriter();
        try (RunningStore redis = RedisStore.start()) {
            BenchmarkRun run = new BenchmarkRun(
                    Plan.QUICK, WorkloadSet.ALL.workloads(), Optional.of(redis.url()), new PrintWriter(progress));

            // the first candidate cannot use the URL of a Redis
            Results results = run.run(List.of(Candidate.POLYLOCK_POSTGRES, Candidate.POLYLOCK_REDIS));

            assertThat(results.failed(Workload.BUSY, Candidate.POLYLOCK_POSTGRES))
                    .isTrue();
            assertThat(results.rounds(Workload.BUSY, Candidate.POLYLOCK_REDIS, Metric.LOCKS))
                    .hasSize(1);
            assertThat(Workload.values())
                    .as(progress.toString())
                    .filteredOn(workload -> workload != Workload.TRANSFER)
                    .allMatch(workload -> results.candidates(workload).contains(Candidate.POLYLOCK_REDIS))
                    .noneMatch(workload -> results.failed(workload, Candidate.POLYLOCK_REDIS));
        }
    }
}
