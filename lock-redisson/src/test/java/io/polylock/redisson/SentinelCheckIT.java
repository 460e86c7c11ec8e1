// SPDX-License-Identifier: Apache-2.0
package io.polylock.redisson;

import static io.polylock.redisson.Confirmation.assertUnconfirmed;
import static io.polylock.redisson.Confirmation.grantElsewhere;
import static io.polylock.redisson.Confirmation.introduce;
import static io.polylock.servers.testing.Eventually.until;
import static io.polylock.servers.testing.HastyRequests.fresh;
import static io.polylock.servers.testing.TestRequests.answered;
import static io.polylock.servers.testing.TestRequests.granted;
import static io.polylock.servers.testing.TestRequests.token;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.polylock.LockBackendException.Outcome;
import io.polylock.LockMode;
import io.polylock.redisson.internal.client.RedissonInternals;
import io.polylock.servers.RedisSentinels;
import io.polylock.servers.RedisServer;
import io.polylock.servers.RedisServerOptions;
import io.polylock.servers.testing.Readers;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockRequest;
import io.polylock.spi.Ownership;
import java.time.Duration;
import java.util.function.Consumer;
import java.util.function.Function;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.redisson.Redisson;
import org.redisson.api.RedissonClient;
import org.redisson.config.Config;
import org.redisson.config.SentinelServersConfig;
import redis.clients.jedis.Jedis;

/** The answer of a master without a replica counts only if the sentinels confirm that master. */
@Tag("failover")
@Timeout(120)
class SentinelCheckIT {

    private static final Duration LIMIT = Duration.ofSeconds(20);
    private static final int NEVER = 600_000;

    private final RedisSentinels servers = RedisSentinels.start(RedisServerOptions.DEFAULTS);
    private final LockRequest held = fresh("held").withAnswerWithin(LIMIT);

    @SuppressWarnings("NullAway.Init") // each test connects first
    private RedissonClient client;

    @SuppressWarnings("NullAway.Init")
    private LockBackend backend;

    private void connect(int scanMillis) {
        connect(config -> config.setScanInterval(scanMillis));
    }

    private void connect(Consumer<SentinelServersConfig> settings) {
        servers.master().awaitAcknowledgingReplicas();
        Config config = new Config().setNettyThreads(2);
        config.useSentinelServers()
                .setMasterName(RedisSentinels.SERVICE)
                .addSentinelAddress(servers.sentinels().get(0).url())
                .setMasterConnectionMinimumIdleSize(1)
                .setSlaveConnectionMinimumIdleSize(1);
        settings.accept(config.useSentinelServers());
        client = Redisson.create(config);
        backend = RedissonLockBackend.of(client);
        grantElsewhere(client, held);
        introduce(backend, "first");
    }

    @AfterEach
    void stop() {
        backend.close();
        client.shutdown();
        servers.close();
    }

    @Test
    void theOldMasterGrantsNothingAfterAPlannedFailover() {
        connect(NEVER);

        servers.changePlaces();

        assertUnconfirmed(
                Outcome.UNKNOWN, () -> backend.tryAcquire(fresh("first").withAnswerWithin(LIMIT)));
        assertUnconfirmed(Outcome.NOT_APPLIED, () -> backend.tryAcquire(fresh("second")));
        assertUnconfirmed(Outcome.NOT_APPLIED, () -> backend.renew(held));
        assertThat(hasKey(servers.master(), "second")).isFalse();
    }

    /** It shows no trace of a replica, and the new backend has not seen it before the restart. */
    @Test
    void theOldMasterGrantsNothingAfterARestartWithoutData() {
        connect(NEVER);
        servers.master().kill();
        servers.awaitMaster(servers.replica());
        servers.master().restartEmpty();
        until(LIMIT, () -> catchThrowable(() -> client.getBucket("probe").set("")) == null);

        try (LockBackend started = RedissonLockBackend.of(client)) {
            assertUnconfirmed(
                    Outcome.UNKNOWN, () -> started.tryAcquire(fresh("held").withAnswerWithin(LIMIT)));
        }
    }

    @Test
    void aReleaseOnTheOldMasterHasAnUnknownOutcome() {
        connect(NEVER);

        servers.changePlaces();

        assertUnconfirmed(Outcome.UNKNOWN, () -> backend.release(held));
        assertThat(hasKey(servers.replica(), "held")).isTrue();
    }

    @Test
    void aReleaseOfAReaderIsCheckedToo() {
        connect(NEVER);
        Readers readers = new Readers(backend);
        LockRequest reader = fresh("read").withMode(LockMode.READ);
        grantElsewhere(client, reader);

        servers.changePlaces();

        assertUnconfirmed(Outcome.UNKNOWN, () -> readers.release(reader));
    }

    @Test
    void aNewMasterWithoutAReplicaGrantsLocksAlthoughASentinelIsSilent() {
        connect(200);

        servers.master().kill();
        servers.awaitMaster(servers.replica());
        until(LIMIT, () -> servers.sentinels().stream().allMatch(SentinelCheckIT::hasEndedFailover));
        RedissonInternals internals = RedissonInternals.of(client);
        until(
                LIMIT,
                () -> internals.masterAddress("held").orElseThrow().getPort()
                        == servers.replica().port());
        assertThat(answered(() -> backend.renew(held))).isEqualTo(Ownership.HELD);
        servers.sentinels().get(0).pause();

        try (LockBackend another = RedissonLockBackend.of(client)) {
            granted(another, fresh("new").withAnswerWithin(LIMIT));
            assertThat(another.release(held)).isEqualTo(Ownership.HELD);
        }
        String commands = ask(servers.replica(), master -> master.info("commandstats"));
        assertThat(commands)
                .as("WAIT blocks a connection of a master without replicas")
                .doesNotContain("cmdstat_wait");
    }

    @Test
    void aMasterWithoutReplicaAndSentinelsGrantsNothing() {
        connect(NEVER);
        servers.sentinels().forEach(RedisServer::kill);
        assertThat(backend.renew(held)).isEqualTo(Ownership.HELD);

        killReplica();

        assertUnconfirmed(Outcome.UNKNOWN, () -> backend.renew(held));
    }

    @Test
    void aMasterWhoseReplicaDiesGoesOn() {
        connect(NEVER);

        servers.replica().kill();

        token(backend.tryAcquire(fresh("new")));
        assertThat(backend.renew(held)).isEqualTo(Ownership.HELD);
        assertThat(backend.release(held)).isEqualTo(Ownership.HELD);
    }

    /** The client knows only one sentinel. The others may be replacing the master behind a partition. */
    @Test
    void theOnlySentinelOfAClientConfirmsTheMasterWhileItReachesAQuorum() {
        connect(config ->
                config.setSentinelsDiscovery(false).setCheckSentinelsList(false).setScanInterval(NEVER));
        killReplica();
        assertThat(backend.renew(held)).isEqualTo(Ownership.HELD);

        servers.sentinels().stream().skip(1).forEach(RedisServer::kill);
        RedisServer alone = servers.sentinels().getFirst();
        until(LIMIT, () -> catchThrowable(() -> alone.ask("SENTINEL", "CKQUORUM", RedisSentinels.SERVICE)) != null);

        assertUnconfirmed(Outcome.UNKNOWN, () -> backend.tryAcquire(fresh("first")));
        assertUnconfirmed(Outcome.NOT_APPLIED, () -> backend.renew(held));
    }

    @Test
    void sentinelsThatForbidTheQuestionDoNotPreventGrants() {
        connect(NEVER);
        servers.sentinels().forEach(each -> ask(each, sentinel -> sentinel.aclSetUser("default", "-sentinel")));

        killReplica();

        granted(backend, fresh("new").withAnswerWithin(LIMIT));
    }

    /** A sentinel names the new master before it has ended the failover and connected to it. */
    private static boolean hasEndedFailover(RedisServer sentinel) {
        return "master"
                .equals(ask(sentinel, each -> each.sentinelMasters().get(0).get("flags")));
    }

    private void killReplica() {
        servers.replica().kill();
        until(LIMIT, () -> ask(servers.master(), Jedis::info).contains("connected_slaves:0"));
    }

    private static boolean hasKey(RedisServer server, String key) {
        return ask(server, operator -> operator.exists(key));
    }

    private static <T> T ask(RedisServer server, Function<Jedis, T> command) {
        try (Jedis operator = new Jedis(server.host(), server.port())) {
            return command.apply(operator);
        }
    }
}
