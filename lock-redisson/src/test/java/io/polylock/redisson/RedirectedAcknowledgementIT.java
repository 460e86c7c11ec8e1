// SPDX-License-Identifier: Apache-2.0
package io.polylock.redisson;

import static io.polylock.redisson.Confirmation.assertUnconfirmed;
import static io.polylock.redisson.Confirmation.grantElsewhere;
import static io.polylock.servers.testing.Eventually.until;
import static io.polylock.servers.testing.HastyRequests.fresh;
import static io.polylock.servers.testing.TestRequests.answered;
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
                cluster.masters().forEach(RedisServer::awaitAcknowledgingReplicas);
                grantElsewhere(client, leases.toArray(LockRequest[]::new));
                for (LockRequest lease : leases) {
                    assertThat(answered(() -> backend.renew(lease))).isEqualTo(Ownership.HELD);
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
                RedisServer target = cluster.strangerTo("a");

                SlotMigration migration = cluster.beginMigration("a");
                migration.moveKeys();
                assertNeedsReplica(backend, moved, cluster, target); // ASK
                List<CompletableFuture<Acquisition>> asked =
                        batches.together(former, staying + "1", () -> batches.acquireAll("{a}asked", 3));
                assertThat(asked)
                        .map(Batches::outcome)
                        .containsOnly(Outcome.NOT_APPLIED); // TRYAGAIN: their keys do not exist yet
                batches.releaseAll();
                migration.finish();
                assertNeedsReplica(backend, moved, cluster, target); // MOVED
                assertBatchNeedsBothReplicas(batches, former, staying, cluster, target);
                assertThat(answered(() -> backend.renew(moved))).isEqualTo(Ownership.HELD);
                batches.releaseAll();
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
        batches.releaseAll();
    }

    private static void assertBatchNeedsBothReplicas(
            Batches batches, RedisServer former, String staying, RedisCluster cluster, RedisServer target) {
        batches.together(former, staying + "2", () -> batches.acquireAll("{a}moved", 3))
                .forEach(each -> token(each.join()));
        batches.releaseAll();
        withoutReplicaAndArbiter(cluster, target, () -> {
            List<CompletableFuture<Acquisition>> mixed = batches.together(
                    former, staying + "3", () -> List.of(batches.acquire("{a}alone"), batches.acquire(staying + "4")));

            assertUnconfirmed(Outcome.UNKNOWN, Batches.failureOf(mixed.get(0)));
            token(mixed.get(1).join());
        });
    }

    private static void assertRefusedScriptIsNotSentAgain(Batches batches, RedisServer former, String staying) {
        try (Jedis operator = new Jedis(former.host(), former.port())) {
            operator.configResetStat();
            operator.aclSetUser("default", "resetkeys", "~*permitted", "~polylock?{*}");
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

    private static void assertNeedsReplica(
            LockBackend backend, LockRequest lease, RedisCluster cluster, RedisServer master) {
        for (Runnable request : List.<Runnable>of(() -> backend.renew(lease), () -> backend.tryAcquire(lease))) {
            withoutReplicaAndArbiter(cluster, master, () -> assertUnconfirmed(Outcome.UNKNOWN, request));
            assertThat(answered(() -> backend.renew(lease))).isEqualTo(Ownership.HELD);
        }
    }

    /** A request to this master then counts only if the backend takes the answer of another replica for that of its own. */
    private static void withoutReplicaAndArbiter(RedisCluster cluster, RedisServer master, Runnable requests) {
        cluster.masters().forEach(each -> each.ask("ACL", "SETUSER", "default", "-cluster"));
        cluster.replicaOf(master).pause();
        try {
            requests.run();
        } finally {
            cluster.replicaOf(master).resume();
            until(LIMIT, () -> master.ask("INFO", "replication").getFirst().contains(",lag=0"));
            cluster.masters().forEach(each -> each.ask("ACL", "SETUSER", "default", "+cluster"));
        }
    }
}
