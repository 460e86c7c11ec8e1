// SPDX-License-Identifier: Apache-2.0
package io.polylock.redis;

import static io.polylock.redis.RedisCommands.ask;
import static io.polylock.servers.testing.Eventually.until;
import static io.polylock.servers.testing.HastyRequests.fresh;
import static io.polylock.servers.testing.HastyRequests.watch;
import static io.polylock.servers.testing.TestRequests.answered;
import static io.polylock.servers.testing.TestRequests.contended;
import static io.polylock.servers.testing.TestRequests.failure;
import static io.polylock.servers.testing.TestRequests.token;
import static org.assertj.core.api.Assertions.assertThat;

import io.polylock.Lease;
import io.polylock.LockManager;
import io.polylock.redissupport.internal.ReplyValues;
import io.polylock.servers.RedisCluster;
import io.polylock.servers.RedisServer;
import io.polylock.servers.RedisServerOptions;
import io.polylock.servers.testing.RecordingSignalListener;
import io.polylock.spi.Acquisition;
import io.polylock.spi.BackendUrl;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockRequest;
import io.polylock.spi.Ownership;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import redis.clients.jedis.Protocol.Command;

/** Leases and waiting calls when a replica replaces a master of a cluster. */
@Tag("failover")
class RedisClusterFailoverIT {

    private static final String NAME = "orders/42";
    private static final String KEY = "lock:" + NAME;
    private static final String SAME_SLOT = "{" + KEY + "}";
    private static final Duration LIMIT = Duration.ofSeconds(30);

    private RedisCluster cluster;
    private RedisServer master;
    private LockBackend backend;

    @BeforeEach
    void start() {
        cluster = RedisCluster.startWithReplicas(RedisServerOptions.DEFAULTS);
        master = cluster.ownerOf(KEY);
        backend = new RedisLockBackendFactory().open(BackendUrl.parse(cluster.url()));
    }

    @AfterEach
    void stop() {
        backend.close();
        cluster.close();
    }

    @Test
    void leasesSurviveAKilledMasterAndTheNextTokenIsLarger() throws Exception {
        try (LockManager holding = LockManager.open(cluster.url());
                LockManager waiting = LockManager.open(cluster.url());
                LockBackend async = new RedisLockBackendFactory().open(BackendUrl.parse(cluster.url()))) {
            Lease held = holding.lock(NAME)
                    .withTtl(LIMIT.multipliedBy(2))
                    .tryAcquire()
                    .orElseThrow();
            contended(async.tryAcquire(fresh(NAME)));
            CompletableFuture<Lease> next = waiting.lock(NAME).acquireAsync(LIMIT.multipliedBy(2));
            awaitReplication();
            long start = System.nanoTime();
            master.kill();

            Ownership ownership = answered(() -> backend.release(fresh(NAME)));
            System.out.println("a cluster answered again " + millisSince(start) + " ms after a master was killed");
            assertThat(ownership).isEqualTo(Ownership.OTHER_OWNER);
            assertThat(held.isHeld()).isTrue();
            contended(backend.tryAcquire(fresh(NAME)));
            contended(answered(() -> Stages.answer(Stages.of(async).tryAcquire(fresh(NAME)))));
            assertThat(next).as("the lease of the waiting call").isNotDone();

            held.close();
            try (Lease second = next.get(LIMIT.toSeconds(), TimeUnit.SECONDS)) {
                System.out.println("the next owner had the lock " + millisSince(start) + " ms after the kill");
                assertThat(second.fencingToken().orElseThrow())
                        .isGreaterThan(held.fencingToken().orElseThrow());
            }
        }
    }

    /** The former master has forgotten its replica, so it does not learn of the promotion, as if it were cut off. */
    @Test
    void leavesAFormerMasterThatSendsNoRedirection() {
        letTheMasterForgetItsReplica();

        assertThatAPromotionIsFollowed();
    }

    /** It takes the other masters for reachable until its node timeout ends, and they may have promoted its replica. */
    @Test
    void aMasterThatRestartsOutOfReachOfTheOthersGrantsNothing() {
        List<RedisServer> replicas =
                cluster.masters().stream().map(cluster::replicaOf).toList();
        replicas.forEach(RedisServer::kill);
        cluster.masters().forEach(RedisServer::kill);
        master.restart();
        master.ask("CONFIG", "SET", "cluster-node-timeout", "600000");
        until(LIMIT, () -> master.ask("CLUSTER", "INFO").getFirst().contains("cluster_state:ok"));

        assertThat(failure(() -> backend.tryAcquire(fresh(NAME).withAnswerWithin(LIMIT))))
                .hasMessageContaining("may have been replaced");
    }

    private void letTheMasterForgetItsReplica() {
        RedisServer replica = cluster.replicaOf(master);
        token(answered(() -> backend.tryAcquire(fresh(SAME_SLOT))));
        awaitReplication();
        var _ = ask(master, Command.CLUSTER, "FORGET", ReplyValues.text(ask(replica, Command.CLUSTER, "MYID")));
    }

    private void assertThatAPromotionIsFollowed() {
        RedisServer replica = cluster.replicaOf(master);
        cluster.promoteReplicaOf(master);

        try (LockBackend started = new RedisLockBackendFactory().open(BackendUrl.parse(replica.url()))) {
            LockRequest held = fresh(NAME);
            token(answered(() -> started.tryAcquire(held)));
            // The former master runs the script, but its grant does not count.
            contended(answered(() -> backend.tryAcquire(fresh(NAME))));
            assertThat(backend.renew(held)).isEqualTo(Ownership.HELD);
        }
    }

    @Test
    void aDemotedMasterRefusesRequestsForLocks() {
        LockRequest renewed = fresh(NAME);
        LockRequest released = fresh(SAME_SLOT);
        long token = token(backend.tryAcquire(renewed));
        try (LockBackend unprefixed =
                new RedisLockBackendFactory().open(BackendUrl.parse(cluster.url() + "?prefix="))) {
            token(unprefixed.tryAcquire(released));
            awaitReplication();

            cluster.promoteReplicaOf(master);

            assertThat(answered(() -> unprefixed.release(released))).isEqualTo(Ownership.HELD);
        }
        assertThat(answered(() -> backend.renew(renewed))).isEqualTo(Ownership.HELD);
        assertThat(token(answered(() -> backend.tryAcquire(renewed)))).isEqualTo(token);
    }

    @Test
    void aGrantThatTheReplicaLacksIsWrittenBackAfterAFailover() {
        RedisServer replica = cluster.replicaOf(master);
        LockRequest held = fresh(NAME, LIMIT.multipliedBy(2));
        replica.pause();
        long token;
        try {
            cutReplication();
            token = token(backend.tryAcquire(held));
            master.kill();
        } finally {
            replica.resume();
        }
        cluster.awaitPromotion(master);

        contended(answered(() -> backend.tryAcquire(fresh(NAME))));
        assertThat(token(answered(() -> backend.tryAcquire(held)))).isEqualTo(token);
    }

    /** The ways in which a replica takes over. The backend notices each by another error. */
    enum Loss {
        KILLED {
            @Override
            void happensTo(RedisServer master, RedisCluster cluster) {
                master.kill();
                cluster.awaitPromotion(master);
            }
        },
        DEMOTED {
            @Override
            void happensTo(RedisServer master, RedisCluster cluster) {
                cluster.promoteReplicaOf(master);
            }
        },
        SILENT {
            @Override
            void happensTo(RedisServer master, RedisCluster cluster) {
                master.pause();
            }
        };

        abstract void happensTo(RedisServer master, RedisCluster cluster);
    }

    @ParameterizedTest
    @EnumSource
    void signalsComeFromTheNewMaster(Loss loss) {
        try (LockBackend waiting = new RedisLockBackendFactory().open(BackendUrl.parse(cluster.url()))) {
            LockRequest held = fresh(NAME, LIMIT.multipliedBy(2));
            RecordingSignalListener listener = new RecordingSignalListener();
            token(backend.tryAcquire(held));
            watch(waiting, NAME, listener);
            awaitReplication();

            loss.happensTo(master, cluster);

            // as the engine does: polls, and sends a request after a gap
            until(
                    LIMIT,
                    () -> answered(() -> waiting.tryAcquire(fresh(NAME))) instanceof Acquisition.Contended
                            && listener.hadGap());
            int signalled = 0;
            LockRequest next = held;
            for (int tries = 1; signalled < 2; tries++) {
                assertThat(tries).as("releases until two were signalled").isLessThan(5);
                if (isReleaseSignalled(waiting, next, listener)) {
                    signalled++;
                }
                next = fresh(NAME, LIMIT.multipliedBy(2));
                LockRequest again = next;
                token(answered(() -> backend.tryAcquire(again)));
            }
        }
    }

    /** Returns whether a release was signalled. If not, the subscription must have moved again, and reports a gap. */
    private boolean isReleaseSignalled(LockBackend waiting, LockRequest held, RecordingSignalListener listener) {
        listener.forgetGaps();
        contended(answered(() -> waiting.tryAcquire(fresh(NAME))));
        assertThat(answered(() -> backend.release(held))).isIn(Ownership.HELD, Ownership.ABSENT);
        boolean signalled = listener.awaitRelease();
        assertThat(signalled || listener.hadGap()).as("a signal or a gap").isTrue();
        return signalled;
    }

    private void awaitReplication() {
        assertThat(ask(master, Command.WAIT, "1", Long.toString(LIMIT.toMillis())))
                .as("replicas that acknowledged all writes")
                .isEqualTo(1L);
    }

    /** A replica still receives what its master sent before it was killed. */
    private void cutReplication() {
        assertThat(ask(master, Command.CLIENT, "KILL", "TYPE", "replica")).isEqualTo(1L);
    }

    private static long millisSince(long startNanos) {
        return (System.nanoTime() - startNanos) / 1_000_000;
    }
}
