// SPDX-License-Identifier: Apache-2.0
package io.polylock.redis;

import static io.polylock.redis.Stages.answer;
import static io.polylock.redis.Stages.outcome;
import static io.polylock.servers.testing.HastyRequests.fresh;
import static io.polylock.servers.testing.TestRequests.granted;
import static io.polylock.servers.testing.TestRequests.token;
import static org.assertj.core.api.Assertions.assertThat;

import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.servers.RedisCluster;
import io.polylock.servers.RedisServer;
import io.polylock.servers.RedisServerOptions;
import io.polylock.servers.ServerProxy;
import io.polylock.servers.SlotMigration;
import io.polylock.spi.Acquisition;
import io.polylock.spi.AsyncRequests;
import io.polylock.spi.BackendUrl;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockRequest;
import io.polylock.spi.Ownership;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Requests for which no thread waits, in a cluster. */
@Tag("failover")
class AsyncRequestsTopologyIT {

    private static final Duration LONG = Duration.ofSeconds(20);
    private static final Duration SHORT = Duration.ofMillis(200);

    private static final RedisCluster cluster = RedisCluster.start(RedisServerOptions.DEFAULTS);

    @AfterAll
    static void stop() {
        cluster.close();
    }

    /**
     * A repeated request gets the token of its own first grant. The first grants follow each other, so that their tokens differ: two
     * nodes can grant different locks in the same microsecond.
     */
    @Test
    void requestsFollowMovedAndAskAndGetTheirOwnReplies() {
        try (LockBackend backend = open(cluster.url() + "?pool=2")) {
            AsyncRequests async = Stages.of(backend);
            List<LockRequest> requests = Stream.of("moved", "asked", "stays")
                    .flatMap(tag -> IntStream.range(0, 40).mapToObj(i -> patient("{" + tag + "}" + i)))
                    .toList();
            List<Long> tokens =
                    requests.stream().map(request -> granted(backend, request)).toList();
            assertThat(tokens).doesNotHaveDuplicates();
            SlotMigration moved = cluster.beginMigration("lock:{moved}");
            moved.moveKeys();
            moved.finish();
            SlotMigration asked = cluster.beginMigration("lock:{asked}");
            try {
                asked.moveKeys();

                assertThat(tokens(async, requests)).isEqualTo(tokens);
                assertThat(requests.stream().map(async::release).toList())
                        .map(Stages::answer)
                        .containsOnly(Ownership.HELD);
            } finally {
                asked.finish();
            }
        }
    }

    /** The pauses of all requests add up to minutes. */
    @Test
    void requestsThatMustTryAgainPauseWithoutAThread() {
        try (LockBackend backend = open(cluster.url() + "?pool=2")) {
            AsyncRequests async = Stages.of(backend);
            LockRequest split = patient("split");
            long token = granted(backend, split);
            SlotMigration migration = cluster.beginMigration("lock:split");
            try {
                migration.moveKey("lock:split");

                assertThat(Stream.generate(() -> async.tryAcquire(split))
                                .limit(200)
                                .toList())
                        .map(Stages::failure)
                        .allSatisfy(failure -> assertThat(failure).hasMessageContaining("TRYAGAIN"))
                        .map(LockBackendException::outcome)
                        .containsOnly(Outcome.NOT_APPLIED);
            } finally {
                migration.moveKeys();
                migration.finish();
            }
            assertThat(token(answer(async.tryAcquire(split)))).isEqualTo(token);
        }
    }

    @Test
    void aLookUpWithoutAnAnswerBlocksNoCallerAndExtendsNoDeadline() {
        try (RedisServer silent = RedisServer.start();
                ServerProxy seed = ServerProxy.to(silent);
                LockBackend backend = open(seed.url().replace("redis:", "redis+cluster:"))) {
            AsyncRequests async = Stages.of(backend);
            silent.pause();

            CompletionStage<Acquisition> patient = async.tryAcquire(patient("patient"));
            CompletionStage<Acquisition> hasty = async.tryAcquire(fresh("hasty").withAnswerWithin(SHORT));

            assertThat(outcome(hasty)).isEqualTo(Outcome.NOT_APPLIED);
            assertThat(patient.toCompletableFuture()).isNotDone();
            seed.redirectTo(cluster.masters().get(0));
            seed.faults().cut();
            Object _ = answer(patient.handle((reply, failure) -> true));
            token(answer(async.tryAcquire(patient("hasty"))));
        }
    }

    @Test
    void aClosedBackendCompletesTheRequestsThatItWouldRepeat() {
        LockBackend backend = open(cluster.url());
        LockRequest split = patient("closed");
        granted(backend, split);
        SlotMigration migration = cluster.beginMigration("lock:closed");
        try {
            migration.moveKey("lock:closed");
            List<CompletionStage<Acquisition>> stages = Stream.generate(
                            () -> Stages.of(backend).tryAcquire(split))
                    .limit(50)
                    .toList();

            backend.close();

            assertThat(stages).map(Stages::outcome).containsOnly(Outcome.NOT_APPLIED);
        } finally {
            migration.moveKeys();
            migration.finish();
        }
    }

    @Test
    void aGrantOfAnImportingNodeDoesNotCountWithoutItsReplicas() {
        try (LockBackend backend = open(cluster.url() + "?replicas=1&replicasWithin=20");
                LockBackend careless = open(cluster.url())) {
            LockRequest request = patient("imported");
            granted(careless, request);
            SlotMigration migration = cluster.beginMigration("lock:imported");
            try {
                migration.moveKeys();

                assertThat(Stages.failure(Stages.of(backend).tryAcquire(request)))
                        .hasMessageContaining("0 of 1 replicas");
            } finally {
                migration.finish();
            }
        }
    }

    private static List<Long> tokens(AsyncRequests async, List<LockRequest> requests) {
        return requests.stream().map(async::tryAcquire).toList().stream()
                .map(stage -> token(answer(stage)))
                .toList();
    }

    private static LockBackend open(String url) {
        return LockBackend.open(BackendUrl.parse(url));
    }

    private static LockRequest patient(String name) {
        return fresh(name).withAnswerWithin(LONG);
    }
}
