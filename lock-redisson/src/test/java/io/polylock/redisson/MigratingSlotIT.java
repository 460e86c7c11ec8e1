// SPDX-License-Identifier: Apache-2.0
package io.polylock.redisson;

import static io.polylock.servers.testing.Eventually.until;
import static io.polylock.servers.testing.HastyRequests.fresh;
import static io.polylock.servers.testing.TestRequests.token;
import static org.assertj.core.api.Assertions.assertThat;

import io.polylock.servers.RedisCluster;
import io.polylock.servers.RedisServer;
import io.polylock.servers.RedisServerOptions;
import io.polylock.servers.SlotMigration;
import io.polylock.spi.Acquisition;
import io.polylock.spi.LockBackend;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.redisson.Redisson;
import org.redisson.api.RedissonClient;
import org.redisson.config.Config;
import redis.clients.jedis.Jedis;

/** While a slot migrates, its new locks get {@code TRYAGAIN}, and Redisson repeats their requests. */
@Tag("failover")
@Timeout(120)
class MigratingSlotIT {

    @Test
    void repeatedRequestsDelayNoLockOfAnotherSlot() {
        try (RedisCluster cluster = RedisCluster.start(RedisServerOptions.DEFAULTS)) {
            RedisServer former = cluster.ownerOf("a");
            Config config = new Config().setNettyThreads(2);
            config.useClusterServers()
                    .addNodeAddress(former.url())
                    .setMasterConnectionPoolSize(2) // one sender for acquisitions
                    .setMasterConnectionMinimumIdleSize(1)
                    .setSlaveConnectionMinimumIdleSize(1);
            RedissonClient client = Redisson.create(config);
            RedisServer target = cluster.strangerTo("a");
            try (LockBackend backend = RedissonLockBackend.of(client);
                    Jedis operator = new Jedis(target.host(), target.port())) {
                Batches batches = new Batches(backend);
                List<String> staying = IntStream.range(0, 100)
                        .mapToObj(i -> "n" + i)
                        .filter(name -> cluster.ownerOf(name).equals(former))
                        .limit(3)
                        .toList();
                SlotMigration migration = cluster.beginMigration("a");

                List<CompletableFuture<Acquisition>> repeated =
                        new ArrayList<>(acquirePatiently(batches, "{a}alone", 1));
                until(Batches.LIMIT, () -> operator.info("errorstats").contains("TRYAGAIN"));
                assertGranted(batches, staying.get(0));
                repeated.addAll(
                        batches.together(former, staying.get(1), () -> acquirePatiently(batches, "{a}together", 3)));
                until(Batches.LIMIT, () -> operator.info("errorstats").contains("MOVED"));
                assertGranted(batches, staying.get(2));

                assertThat(repeated).noneMatch(Future::isDone);
                migration.finish();
                repeated.forEach(each -> token(each.join()));
            } finally {
                client.shutdown();
            }
        }
    }

    /** The timeout lets the repetitions go on for longer than the test may take. */
    private static List<CompletableFuture<Acquisition>> acquirePatiently(Batches batches, String prefix, int count) {
        return IntStream.range(0, count)
                .mapToObj(i -> batches.acquire(fresh(prefix + i).withAnswerWithin(Duration.ofMinutes(10))))
                .toList();
    }

    private static void assertGranted(Batches batches, String name) {
        token(batches.acquire(fresh(name).withAnswerWithin(Duration.ofSeconds(5)))
                .join());
    }
}
