// SPDX-License-Identifier: Apache-2.0
package io.polylock.redis;

import static io.polylock.servers.testing.Eventually.until;
import static io.polylock.servers.testing.HastyRequests.fresh;
import static io.polylock.servers.testing.TestRequests.granted;
import static io.polylock.servers.testing.TestRequests.token;
import static org.assertj.core.api.Assertions.assertThat;

import io.polylock.servers.RedisCluster;
import io.polylock.servers.RedisSentinels;
import io.polylock.servers.RedisServer;
import io.polylock.servers.RedisServerOptions;
import io.polylock.servers.SlotMigration;
import io.polylock.spi.BackendUrl;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockRequest;
import io.polylock.spi.support.BatchedRequest;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import redis.clients.jedis.Jedis;
import redis.clients.jedis.args.ClientPauseMode;

/** Requests that share a round trip get their own replies behind sentinels, and in a cluster that redirects some of them. */
@Tag("failover")
class SharedRoundTripsTopologyIT {

    private static final Duration LIMIT = Duration.ofSeconds(20);
    private static final int LOCKS = 12;

    @Test
    void aBatchInAClusterFollowsMovedAndAskForSomeOfItsRequests() {
        try (RedisCluster cluster = RedisCluster.start(RedisServerOptions.DEFAULTS);
                LockBackend backend = LockBackend.open(BackendUrl.parse(cluster.url() + "?pool=2"))) {
            RedisServer owner = cluster.masters().get(0);
            List<String> names = names().filter(
                            name -> cluster.ownerOf("lock:" + name).equals(owner))
                    .limit(LOCKS)
                    .toList();

            assertOwnReplies(backend, names, owner, () -> {
                SlotMigration moved = cluster.beginMigration("lock:" + names.get(4));
                moved.moveKeys();
                moved.finish();
                cluster.beginMigration("lock:" + names.get(7)).moveKeys();
            });
        }
    }

    @Test
    void aBatchBehindSentinelsReachesTheMaster() {
        try (RedisSentinels sentinels = RedisSentinels.start(RedisServerOptions.DEFAULTS);
                LockBackend backend = LockBackend.open(
                        BackendUrl.parse(sentinels.url() + "?pool=2&replicas=1&replicasWithin=10000"))) {
            assertOwnReplies(backend, names().limit(LOCKS).toList(), sentinels.master(), () -> {});
        }
    }

    /** A repeated request gets the token of its own first grant, and the tokens of different locks differ. */
    private static void assertOwnReplies(LockBackend backend, List<String> names, RedisServer server, Runnable change) {
        List<LockRequest> requests =
                names.stream().map(name -> fresh(name).withAnswerWithin(LIMIT)).toList();
        List<Long> tokens =
                requests.stream().map(request -> granted(backend, request)).toList();
        assertThat(tokens).doesNotHaveDuplicates();
        change.run();
        List<Thread> threads = new ArrayList<>();
        List<CompletableFuture<Long>> replies = new ArrayList<>();
        for (LockRequest request : requests) {
            replies.add(CompletableFuture.supplyAsync(
                    () -> token(backend.tryAcquire(request)), task -> threads.add(new Thread(task))));
        }

        try (Jedis operator = new Jedis(server.host(), server.port(), (int) LIMIT.toMillis())) {
            operator.clientPause(LIMIT.toMillis(), ClientPauseMode.WRITE); // the server still answers its peers
            threads.get(0).start();
            until(LIMIT, () -> operator.info("clients").contains("blocked_clients:1"));
            List<Thread> others = threads.subList(1, LOCKS);
            others.forEach(Thread::start);
            until(LIMIT, () -> others.stream().allMatch(SharedRoundTripsTopologyIT::isQueued));
            operator.clientUnpause();
        }

        assertThat(replies).map(CompletableFuture::join).isEqualTo(tokens);
        assertThat(requests.stream().map(Stages.of(backend)::tryAcquire).toList())
                .map(stage -> token(Stages.answer(stage)))
                .isEqualTo(tokens);
    }

    private static boolean isQueued(Thread thread) {
        return Stream.of(thread.getStackTrace())
                .anyMatch(frame -> frame.getClassName().equals(BatchedRequest.class.getName()));
    }

    private static Stream<String> names() {
        return Stream.iterate(0, i -> i + 1).map(i -> "orders/" + i);
    }
}
