// SPDX-License-Identifier: Apache-2.0
package io.polylock.redisson;

import static io.polylock.servers.testing.HastyRequests.fresh;
import static io.polylock.servers.testing.TestRequests.failure;
import static io.polylock.servers.testing.TestRequests.granted;
import static io.polylock.servers.testing.TestRequests.token;
import static org.assertj.core.api.Assertions.assertThat;

import io.polylock.LockBackendException.Outcome;
import io.polylock.servers.RedisCluster;
import io.polylock.servers.RedisServer;
import io.polylock.servers.RedisServerOptions;
import io.polylock.servers.SlotMigration;
import io.polylock.spi.Acquisition;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockName;
import io.polylock.spi.LockRequest;
import io.polylock.spi.Ownership;
import io.polylock.spi.Sharding;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.redisson.Redisson;
import org.redisson.api.RedissonClient;
import org.redisson.config.Config;
import redis.clients.jedis.Jedis;

/** After a redirection two masters have answered {@code WAIT}. Only the one that ran the script counts. */
@Tag("failover")
@Timeout(120)
class RedirectedAcknowledgementIT {

    private static final Duration LIMIT = Duration.ofSeconds(20);

    /** One lock on each master. */
    private static final List<String> NAMES = List.of("a", "b", "c");

    @Test
    void theReplicaOfTheFormerMasterOfASlotDoesNotAcknowledgeALease() {
        try (RedisCluster cluster = RedisCluster.startWithReplicas(RedisServerOptions.DEFAULTS)) {
            Config config = new Config().setNettyThreads(2);
            config.useClusterServers()
                    .addNodeAddress(cluster.masters().get(0).url())
                    .setScanInterval(600_000) // keeps the owner of the slot
                    .setMasterConnectionPoolSize(2)
                    .setMasterConnectionMinimumIdleSize(1)
                    .setSlaveConnectionMinimumIdleSize(1);
            RedissonClient client = Redisson.create(config);
            try (LockBackend backend = RedissonLockBackend.of(client)) {
                List<LockRequest> leases = NAMES.stream()
                        .map(name -> fresh(name).withAnswerWithin(LIMIT))
                        .toList();
                leases.forEach(lease -> granted(backend, lease));
                cluster.masters().forEach(RedisServer::awaitAcknowledgingReplicas);
                for (LockRequest lease : leases) {
                    assertThat(backend.renew(lease)).isEqualTo(Ownership.HELD);
                }
                Sharding sharding = backend.feature(Sharding.class).orElseThrow();
                assertThat(Stream.of("a", "b", "c", "{a}1")
                                .map(LockName::new)
                                .map(sharding::serverOf)
                                .distinct())
                        .hasSize(3);
                Batches batches = new Batches(backend);
                assertSilentMasterDelaysNoOther(batches, cluster);
                LockRequest moved = leases.get(0);
                RedisServer former = cluster.ownerOf("a");
                String staying = lockOn(former, cluster);
                RedisServer replica = cluster.replicaOf(cluster.strangerTo("a"));

                SlotMigration migration = cluster.beginMigration("a");
                migration.moveKeys();
                assertNeedsReplica(backend, moved, replica); // ASK
                List<CompletableFuture<Acquisition>> asked =
                        batches.together(former, staying + "1", () -> batches.acquireAll("{a}asked", 3));
                assertThat(asked)
                        .map(Batches::outcome)
                        .containsOnly(Outcome.NOT_APPLIED); // TRYAGAIN: their keys do not exist yet
                migration.finish();
                assertNeedsReplica(backend, moved, replica); // MOVED
                assertBatchNeedsBothReplicas(batches, former, staying, replica);
                assertRefusedScriptIsNotSentAgain(batches, former, staying);
            } finally {
                client.shutdown();
            }
        }
    }

    private static void assertSilentMasterDelaysNoOther(Batches batches, RedisCluster cluster) {
        List<CompletableFuture<Acquisition>> late = batches.together(cluster.ownerOf("b"), "{b}occupier", () -> {
            List<CompletableFuture<Acquisition>> queued = batches.acquireAll("{b}", 3);
            batches.acquireAll("{c}", 3).forEach(each -> token(each.join()));
            assertThat(queued).noneMatch(Future::isDone);
            return queued;
        });
        late.forEach(each -> token(each.join()));
    }

    private static void assertBatchNeedsBothReplicas(
            Batches batches, RedisServer former, String staying, RedisServer newReplica) {
        batches.together(former, staying + "2", () -> batches.acquireAll("{a}moved", 3))
                .forEach(each -> token(each.join()));
        newReplica.pause();
        try {
            List<CompletableFuture<Acquisition>> mixed = batches.together(
                    former, staying + "3", () -> List.of(batches.acquire("{a}alone"), batches.acquire(staying + "4")));

            assertThat(Batches.failureOf(mixed.get(0))).hasMessageContaining("no replica of");
            token(mixed.get(1).join());
        } finally {
            newReplica.resume();
        }
    }

    private static void assertRefusedScriptIsNotSentAgain(Batches batches, RedisServer former, String staying) {
        try (Jedis operator = new Jedis(former.host(), former.port())) {
            operator.aclSetUser("default", "resetkeys", "~*permitted");
            List<CompletableFuture<Acquisition>> mixed = batches.together(
                    former,
                    staying + "permitted",
                    () -> List.of(batches.acquire("{a}permitted"), batches.acquire(staying + "forbidden")));

            token(mixed.get(0).join());
            assertThat(Batches.outcome(mixed.get(1))).isEqualTo(Outcome.REFUSED);
            assertThat(batches.acquire(staying + "permitted").join()).isInstanceOf(Acquisition.Contended.class);
            assertThat(operator.info("errorstats")).contains("errorstat_NOPERM:count=1\r");
        }
    }

    /** A hash tag of a master whose slot does not move. */
    private static String lockOn(RedisServer master, RedisCluster cluster) {
        return IntStream.range(0, 100)
                .mapToObj(i -> "{" + i + "}")
                .filter(tag -> cluster.ownerOf(tag).equals(master))
                .findFirst()
                .orElseThrow();
    }

    private static void assertNeedsReplica(LockBackend backend, LockRequest lease, RedisServer replica) {
        replica.pause();
        try {
            assertThat(List.of(failure(() -> backend.renew(lease)), failure(() -> backend.tryAcquire(lease))))
                    .allSatisfy(failure -> {
                        assertThat(failure).hasMessageContaining("no replica of");
                        assertThat(failure.outcome()).isEqualTo(Outcome.UNKNOWN);
                    });
        } finally {
            replica.resume();
        }
        assertThat(backend.renew(lease)).isEqualTo(Ownership.HELD);
    }
}
