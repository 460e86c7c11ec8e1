// SPDX-License-Identifier: Apache-2.0
package io.polylock.redisson;

import static io.polylock.servers.testing.Eventually.until;
import static io.polylock.servers.testing.HastyRequests.fresh;
import static io.polylock.servers.testing.TestRequests.failure;
import static io.polylock.servers.testing.TestRequests.granted;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.polylock.LockBackendException.Outcome;
import io.polylock.servers.RedisCluster;
import io.polylock.servers.RedisServer;
import io.polylock.servers.RedisServerOptions;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockRequest;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.redisson.Redisson;
import org.redisson.api.RedissonClient;
import org.redisson.config.Config;
import redis.clients.jedis.Jedis;

/** Errors of a cluster with replicas, on which each request is a batch of Redisson. */
@Tag("failover")
class ClusterErrorsIT {

    private static final Duration LIMIT = Duration.ofSeconds(20);

    private final LockRequest held = fresh("held").withAnswerWithin(LIMIT);

    @Test
    void aLoadingServerAndASlotWithoutAnOwnerAreNoTimeouts() {
        try (RedisCluster cluster = RedisCluster.startWithReplicas(RedisServerOptions.DEFAULTS
                .withConfigLine("enable-debug-command yes")
                .withConfigLine("loading-process-events-interval-bytes 1024"))) {
            RedisServer owner = cluster.ownerOf("held");
            Config config = new Config().setNettyThreads(2);
            config.useClusterServers()
                    .addNodeAddress(owner.url())
                    .setScanInterval(600_000) // keeps the owner of the slot
                    .setMasterConnectionMinimumIdleSize(2)
                    .setSlaveConnectionMinimumIdleSize(1);
            RedissonClient client = Redisson.create(config);
            try (LockBackend backend = RedissonLockBackend.of(client);
                    Jedis operator = new Jedis(owner.host(), owner.port(), 20_000);
                    Jedis reloading = new Jedis(owner.host(), owner.port(), 20_000)) {
                granted(backend, held);

                operator.sendCommand(ClusterErrorsIT::debug, "POPULATE", "5000");
                operator.configSet("key-load-delay", "5000");
                reloading.getConnection().sendCommand(ClusterErrorsIT::debug, "RELOAD");
                assertThat(reloading.getConnection().getMany(0)).isEmpty(); // flushes the command
                until(LIMIT, () -> operator.info("persistence").contains("\nloading:1"));
                assertNotApplied(backend, "LOADING");
                operator.configSet("key-load-delay", "0");
                until(LIMIT, () -> operator.info("persistence").contains("\nloading:0"));

                operator.clusterDelSlots(cluster.slotOf("held"));
                assertNotApplied(backend, "CLUSTERDOWN");
            } finally {
                client.shutdown();
            }
        }
    }

    private static byte[] debug() {
        return "DEBUG".getBytes(UTF_8);
    }

    private void assertNotApplied(LockBackend backend, String error) {
        assertThat(List.of(failure(() -> backend.renew(held)), failure(() -> backend.tryAcquire(held))))
                .allSatisfy(failure -> {
                    assertThat(failure).hasMessageContaining(error);
                    assertThat(failure.outcome()).isEqualTo(Outcome.NOT_APPLIED);
                });
    }
}
