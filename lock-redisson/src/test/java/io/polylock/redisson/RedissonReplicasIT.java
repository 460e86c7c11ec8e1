// SPDX-License-Identifier: Apache-2.0
package io.polylock.redisson;

import static io.polylock.redisson.Confirmation.assertUnconfirmed;
import static io.polylock.redisson.Confirmation.grantElsewhere;
import static io.polylock.redisson.Confirmation.introduce;
import static io.polylock.servers.testing.HastyRequests.ANSWER_WITHIN;
import static io.polylock.servers.testing.HastyRequests.fresh;
import static io.polylock.servers.testing.TestRequests.granted;
import static io.polylock.servers.testing.TestRequests.token;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.LockManager;
import io.polylock.servers.RedisSentinels;
import io.polylock.servers.RedisServer;
import io.polylock.servers.RedisServerOptions;
import io.polylock.servers.testing.Eventually;
import io.polylock.spi.Handover;
import io.polylock.spi.LockRequest;
import io.polylock.spi.Ownership;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.redisson.Redisson;
import org.redisson.api.RedissonClient;
import org.redisson.config.Config;

/** With {@code checkLockSyncedSlaves} a lease counts after the replicas have acknowledged it, or the sentinels confirm the master. */
@Tag("failover")
@Timeout(120)
class RedissonReplicasIT {

    private static final long SYNC_MILLIS = 1_000;

    private RedisSentinels sentinels;
    private RedissonClient client;

    @BeforeEach
    void start() throws IOException {
        sentinels = RedisSentinels.start(RedisServerOptions.DEFAULTS);
        client = client(Topologies.of(sentinels));
    }

    private String replication() {
        return sentinels.master().ask("INFO", "replication").get(0);
    }

    private static RedissonClient client(String yaml) throws IOException {
        return Redisson.create(Config.fromYAML(yaml + "slavesSyncTimeout: " + SYNC_MILLIS + "\n"));
    }

    @AfterEach
    void stop() {
        client.shutdown();
        sentinels.close();
    }

    /** Without the sentinels, nothing can tell a silent replica from one that has replaced the master. */
    private void silenceReplicaAndSentinels() {
        sentinels.sentinels().forEach(RedisServer::kill);
        sentinels.replica().pause();
    }

    @ParameterizedTest
    @ValueSource(strings = {"grant", "renewal", "hand-over", "release"})
    void withoutAnAcknowledgementAndAConfirmationTheOutcomeIsUnknown(String step) throws Exception {
        sentinels.master().awaitAcknowledgingReplicas();
        try (RedissonLockBackend backend = RedissonLockBackend.of(client)) {
            LockRequest held = fresh("held");
            grantElsewhere(client, held);
            assertThat(isOnReplica("held")).isTrue();
            introduce(backend, "first");

            silenceReplicaAndSentinels();

            assertUnconfirmed(Outcome.UNKNOWN, () -> {
                var _ = switch (step) {
                    case "grant" -> backend.tryAcquire(fresh("wanted"));
                    case "renewal" -> backend.renew(held);
                    case "hand-over" ->
                        backend.feature(Handover.class).orElseThrow().handOver(held.owner(), fresh("held"));
                    default -> backend.release(held);
                };
            });

            sentinels.replica().resume();
            sentinels.sentinels().forEach(RedisServer::restart);
            granted(backend, fresh("later"));
        }
    }

    /** The master gets no script while it is in doubt, so the undo arrives after that. */
    @Test
    void aManagerUndoesAGrantThatNoReplicaAcknowledged() throws Exception {
        sentinels.master().awaitAcknowledgingReplicas();
        try (LockManager locks = LockManager.of(RedissonLockBackend.of(client))) {
            locks.lock("warm").acquire(ANSWER_WITHIN).close();
            silenceReplicaAndSentinels();

            // one attempt, because a second one can overtake the undo and find the lock taken
            assertUnacknowledged(locks.lock("undone")::tryAcquire);

            sentinels.sentinels().forEach(RedisServer::restart);
            Eventually.until(
                    Duration.ofSeconds(20),
                    () -> sentinels.master().ask("EXISTS", "undone").equals(List.of("0")));
        }
    }

    /** The settings make each phase of the copy last for minutes. */
    @ParameterizedTest
    @CsvSource({"wait_bgsave, 600, 0", "online, 0, 1000000"})
    void aReplicaThatCopiesTheDataCountsAsMissing(String state, String syncDelay, String loadDelay) throws Exception {
        RedisServer master = sentinels.master();
        try (RedissonLockBackend backend = RedissonLockBackend.of(client)) {
            LockRequest held = fresh("held");
            token(backend.tryAcquire(held));
            master.ask("EVAL", "for i = 1, 600 do redis.call('set', i, i) end return 'done'", "0");
            master.ask("CONFIG", "SET", "repl-diskless-sync-delay", syncDelay);
            RedisServerOptions copying = RedisServerOptions.DEFAULTS.withConfigLine("key-load-delay " + loadDelay);

            try (RedisServer replica = RedisServer.start(copying)) {
                sentinels.replica().kill();
                replica.ask("REPLICAOF", master.host(), Integer.toString(master.port()));
                Eventually.until(
                        ANSWER_WITHIN,
                        () -> replication().matches("(?s).*connected_slaves:1.*state=" + state + ",offset=0,.*"));

                token(backend.tryAcquire(fresh("wanted")));
                assertThat(backend.renew(held)).isEqualTo(Ownership.HELD);
            }
        }
    }

    @Test
    void withoutTheCheckLeasesCountWithoutAcknowledgement() throws Exception {
        RedissonClient unchecked = client(Topologies.withoutReplicaCheck(Topologies.of(sentinels)));
        try (RedissonLockBackend backend = RedissonLockBackend.of(unchecked)) {
            silenceReplicaAndSentinels();
            LockRequest held = fresh("unchecked");
            token(backend.tryAcquire(held));
            assertThat(backend.renew(held)).isEqualTo(Ownership.HELD);
            assertThat(backend.release(held)).isEqualTo(Ownership.HELD);
            assertThat(sentinels.master().ask("INFO", "commandstats").getFirst())
                    .doesNotContain("cmdstat_wait");
        } finally {
            unchecked.shutdown();
        }
    }

    private static void assertUnacknowledged(ThrowingCallable request) {
        assertThatExceptionOfType(LockBackendException.class)
                .isThrownBy(request)
                .satisfies(failure -> assertUnconfirmed(Outcome.UNKNOWN, failure));
    }

    private boolean isOnReplica(String name) throws IOException {
        Config config = new Config();
        config.useSingleServer()
                .setAddress("redis://" + sentinels.replica().host() + ":"
                        + sentinels.replica().port());
        RedissonClient replica = Redisson.create(config);
        try {
            return replica.getLock(name).isLocked();
        } finally {
            replica.shutdown();
        }
    }
}
