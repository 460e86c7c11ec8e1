// SPDX-License-Identifier: Apache-2.0
package io.polylock.redis;

import static io.polylock.redis.RedisCommands.ask;
import static io.polylock.servers.testing.Eventually.until;
import static io.polylock.servers.testing.HastyRequests.fresh;
import static io.polylock.servers.testing.HastyRequests.watch;
import static io.polylock.servers.testing.TestRequests.answered;
import static io.polylock.servers.testing.TestRequests.contended;
import static io.polylock.servers.testing.TestRequests.failure;
import static io.polylock.servers.testing.TestRequests.granted;
import static io.polylock.servers.testing.TestRequests.token;
import static org.assertj.core.api.Assertions.assertThat;

import io.polylock.Lease;
import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.LockManager;
import io.polylock.redissupport.internal.ReplyValues;
import io.polylock.servers.RedisSentinels;
import io.polylock.servers.RedisServer;
import io.polylock.servers.RedisServerOptions;
import io.polylock.servers.testing.HastyRequests;
import io.polylock.servers.testing.RecordingSignalListener;
import io.polylock.servers.testing.TestRequests;
import io.polylock.spi.Acquisition;
import io.polylock.spi.BackendUrl;
import io.polylock.spi.Inspection;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockRequest;
import io.polylock.spi.Ownership;
import io.polylock.spi.QuorumMember;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import redis.clients.jedis.HostAndPort;
import redis.clients.jedis.Protocol.Command;
import redis.clients.jedis.RedisSentinelClient;
import redis.clients.jedis.exceptions.JedisConnectionException;

/** Leases, waiting calls and connections when sentinels replace the master. */
@Tag("failover")
class RedisSentinelIT {

    private static final String NAME = "orders/42";
    private static final Duration LIMIT = Duration.ofSeconds(30);

    private RedisSentinels sentinels;
    private LockBackend backend;

    /** The reasons for a failover. */
    enum Loss {
        KILLED {
            @Override
            void happensTo(RedisServer master, RedisSentinels sentinels) {
                master.kill();
            }
        },
        DEMOTED {
            @Override
            void happensTo(RedisServer master, RedisSentinels sentinels) {
                sentinels.changePlaces();
            }
        },
        SILENT {
            @Override
            void happensTo(RedisServer master, RedisSentinels sentinels) {
                master.pause();
            }
        };

        abstract void happensTo(RedisServer master, RedisSentinels sentinels);
    }

    @BeforeEach
    void start() {
        sentinels = RedisSentinels.start(RedisServerOptions.DEFAULTS);
        backend = open(sentinels.url());
    }

    @AfterEach
    void stop() {
        backend.close();
        sentinels.close();
    }

    @ParameterizedTest
    @EnumSource
    void leasesAndWaitingCallsSurviveAFailover(Loss loss) throws Exception {
        try (LockManager holding = LockManager.open(sentinels.url());
                LockManager waiting = LockManager.open(sentinels.url())) {
            Lease held = holding.lock(NAME)
                    .withTtl(LIMIT.multipliedBy(2))
                    .tryAcquire()
                    .orElseThrow();
            Lease renewed = holding.lock("renewed")
                    .withTtl(Duration.ofSeconds(15))
                    .tryAcquire()
                    .orElseThrow();
            CompletableFuture<Lease> next = waiting.lock(NAME).acquireAsync(LIMIT.multipliedBy(2));
            awaitReplication();
            long start = System.nanoTime();

            loss.happensTo(sentinels.master(), sentinels);

            assertThat(answered(() -> backend.release(fresh(NAME)))).isEqualTo(Ownership.OTHER_OWNER);
            System.out.println(loss + ": answered again after " + millisSince(start) + " ms");
            sentinels.awaitMaster(sentinels.replica());
            Duration before = renewed.remaining();
            until(LIMIT, () -> renewed.remaining().compareTo(before) > 0);
            contended(answered(() -> backend.tryAcquire(fresh("renewed"))));
            renewed.close();
            assertThat(held.isHeld()).isTrue();
            contended(answered(() -> backend.tryAcquire(fresh(NAME))));
            assertThat(next).as("the lease of the waiting call").isNotDone();

            held.close();
            try (Lease second = next.get(LIMIT.toSeconds(), TimeUnit.SECONDS)) {
                assertThat(second.fencingToken().orElseThrow())
                        .isGreaterThan(held.fencingToken().orElseThrow());
            }
        }
    }

    @ParameterizedTest
    @EnumSource
    void signalsComeFromTheNewMaster(Loss loss) {
        try (LockBackend waiting = open(sentinels.url())) {
            LockRequest held = fresh(NAME, LIMIT.multipliedBy(2));
            RecordingSignalListener listener = new RecordingSignalListener();
            token(backend.tryAcquire(held));
            watch(waiting, NAME, listener);
            awaitReplication();

            loss.happensTo(sentinels.master(), sentinels);
            sentinels.awaitMaster(sentinels.replica());

            // as the engine does: polls, and sends a request after a gap
            until(
                    LIMIT,
                    () -> answered(() -> waiting.tryAcquire(fresh(NAME))) instanceof Acquisition.Contended
                            && listener.hadGap());
            // each backend asks the sentinels by itself, and a release on the former master would signal nothing
            until(LIMIT, () -> shareTheMaster(backend, waiting));
            contended(answered(() -> waiting.tryAcquire(fresh(NAME))));
            assertThat(answered(() -> backend.release(held))).isIn(Ownership.HELD, Ownership.ABSENT);
            assertThat(listener.awaitRelease()).isTrue();
        }
    }

    private static boolean shareTheMaster(LockBackend first, LockBackend second) {
        String name = UUID.randomUUID().toString();
        return answered(() -> first.tryAcquire(fresh(name))) instanceof Acquisition.Granted
                && answered(() -> second.tryAcquire(fresh(name))) instanceof Acquisition.Contended;
    }

    @Test
    void aPlainUrlToASentinelNamesTheRightScheme() {
        try (LockBackend plain =
                LockBackend.open(BackendUrl.parse(sentinels.sentinels().get(0).url()))) {
            assertThat(failure(() -> plain.tryAcquire(fresh(NAME).withAnswerWithin(LIMIT))))
                    .hasMessageEndingWith("if it is a sentinel, use redis+sentinel://host:port/service");
        }
    }

    /** To the master and the backend, this looks like a partition behind which the sentinels promote the replica. */
    @Test
    void aMasterThatRestartsOutOfReachOfTheSentinelsGrantsNothing() {
        try (LockBackend withoutPause = open(sentinels.url() + "?restoreWithin=0")) {
            LockRequest earlier = fresh("earlier");
            token(answered(() -> withoutPause.tryAcquire(earlier)));
            sentinels.sentinels().forEach(RedisServer::kill);
            sentinels.servers().forEach(RedisServer::kill);
            sentinels.master().restartEmpty();

            until(
                    LIMIT,
                    () -> String.valueOf(failure(() -> withoutPause.tryAcquire(fresh(NAME))))
                            .contains("may have been replaced"));
        }
    }

    /** It accepts writes as a master until a sentinel demotes it, and would grant locks that are held. */
    @Test
    void aMasterThatRestartedWithoutDataGetsNoRequest() {
        LockRequest held = fresh(NAME, LIMIT.multipliedBy(2));
        token(backend.tryAcquire(held));
        awaitReplication();
        sentinels.master().kill();
        for (int i = 0; i < 3; i++) {
            // the sentinels still name the killed server
            assertThat(failure(() -> backend.renew(fresh(NAME))).outcome()).isNotEqualTo(Outcome.REFUSED);
        }
        sentinels.awaitMaster(sentinels.replica());
        sentinels.master().restart();

        long start = System.nanoTime();
        while (millisSince(start) < 1_500) {
            contended(answered(() -> backend.tryAcquire(fresh(NAME))));
        }
    }

    @Test
    void closesAllConnectionsToADemotedMaster() {
        token(backend.tryAcquire(fresh(NAME)));
        watch(backend, NAME, new RecordingSignalListener());
        List<String> before = connectionsOf(sentinels.master());

        sentinels.changePlaces();
        contended(answered(() -> backend.tryAcquire(fresh(NAME))));

        assertThat(before).hasSizeGreaterThan(1);
        // except the connection of this test, which the sentinels may close too
        until(LIMIT, () -> {
            try {
                return connectionsOf(sentinels.master()).size() == 1;
            } catch (JedisConnectionException cutOff) {
                return false;
            }
        });
    }

    /** It may not have received the last grant yet, and would report the wrong owner. */
    @Test
    void aReplicaRefusesRequestsForLocks() {
        LockRequest held = fresh(NAME);
        token(backend.tryAcquire(held));
        awaitReplication();
        RedisServer replica = sentinels.replica();
        try (LockBackend misled = open(replica.url())) {
            for (LockRequest request : List.of(held, fresh(NAME), fresh("absent"))) {
                refusedAsReplica(() -> misled.release(request));
                refusedAsReplica(() -> misled.renew(request));
                refusedAsReplica(() -> misled.renew(TestRequests.withTtl(request, Duration.ofMillis(10))));
            }
            refusedAsReplica(() -> misled.tryAcquire(held));
            Inspection inspection = misled.feature(Inspection.class).orElseThrow();
            refusedAsReplica(() -> inspection.inspect(held.name(), HastyRequests.ANSWER_WITHIN));
            refusedAsReplica(() -> inspection.revoke(held.name(), HastyRequests.ANSWER_WITHIN));
            refusedAsReplica(() -> misled.tryAcquire(fresh("absent")));
        }
        assertThat(backend.release(held)).isEqualTo(Ownership.HELD);
    }

    @Test
    void worksWithOneReachableSentinel() {
        sentinels.sentinels().get(0).kill();
        sentinels.sentinels().get(1).pause();

        token(backend.tryAcquire(fresh(NAME)));

        sentinels.sentinels().get(1).resume();
    }

    /** Sentinels that do not answer must not delay requests to the known master for long. */
    @Test
    void usesAHealthyMasterWhileNoSentinelAnswers() {
        LockRequest held = fresh(NAME);
        token(backend.tryAcquire(held));
        sentinels.sentinels().forEach(RedisServer::pause);
        var _ = ask(sentinels.master(), Command.CLIENT, "KILL", "TYPE", "normal", "SKIPME", "yes");

        LockBackendException lost = failure(() -> backend.renew(held));
        assertThat(lost.outcome()).isEqualTo(Outcome.UNKNOWN);
        for (int i = 0; i < 3; i++) {
            assertThat(backend.renew(held)).isEqualTo(Ownership.HELD);
        }

        sentinels.sentinels().forEach(RedisServer::resume);
    }

    @Test
    void usesTheKnownMasterAfterAllSentinelsWereKilled() {
        LockRequest held = fresh(NAME);
        token(backend.tryAcquire(held));
        sentinels.sentinels().forEach(RedisServer::kill);
        sentinels.master().kill();
        LockBackendException _ = failure(() -> backend.release(held));
        sentinels.master().restartEmpty();

        assertThat(answered(() -> backend.renew(fresh("other")))).isEqualTo(Ownership.ABSENT);
        assertThat(sentinels.master().ask("EXISTS", "lock:" + NAME))
                .as("the lease that was written back")
                .containsExactly("1");
    }

    /** Their configuration starts at epoch 0 again, and is older than the known one. */
    @Test
    void acceptsTheOlderConfigurationOfNewSentinels() {
        changePlaces();
        changePlaces();
        token(backend.tryAcquire(fresh("known")));
        awaitReplication();
        sentinels.sentinels().forEach(RedisServer::kill);
        sentinels.sentinels().forEach(RedisServer::restartEmpty);
        until(LIMIT, this::knowOneAnother);

        changePlaces();

        granted(backend, fresh(NAME));
    }

    /** A sentinel that was down during the failover names the former master until it hears from the others. */
    @Test
    void aNewBackendDoesNotFollowOneOutdatedSentinel() {
        sentinels.changePlaces();
        try (RedisServer former = RedisServer.start();
                RedisServer outdated = sentinelOf(former);
                LockBackend started =
                        open(sentinels.url().replace("//", "//" + outdated.host() + ":" + outdated.port() + ","))) {
            granted(started, fresh(NAME));

            assertThat(former.ask("DBSIZE")).containsExactly("0");
        }
    }

    private static RedisServer sentinelOf(RedisServer master) {
        return RedisServer.start(RedisServerOptions.DEFAULTS.withConfigLine(
                "sentinel monitor " + RedisSentinels.SERVICE + " " + master.host() + " " + master.port() + " 2"));
    }

    /** It names a server that it made the master in its own part of the network. */
    @Test
    void ignoresASentinelThatWasCutOff() {
        sentinels.changePlaces();
        try (RedisServer former = RedisServer.start();
                RedisServer alone = sentinelOf(former);
                LockBackend misled = open(
                        sentinels.url().replaceFirst("/(\\w+)$", "," + alone.host() + ":" + alone.port() + "/$1"))) {
            granted(misled, fresh(NAME));
            sentinels.sentinels().forEach(RedisServer::kill);
            sentinels.replica().kill();

            for (int i = 0; i < 5; i++) {
                assertThat(failure(() -> misled.tryAcquire(fresh(NAME))).outcome())
                        .isNotEqualTo(Outcome.REFUSED);
            }
            assertThat(ReplyValues.text(ask(former, Command.INFO, "keyspace"))).doesNotContain("db0");
        }
    }

    @Test
    void sendsNoScriptToAReplicaThatASentinelNames() {
        RedisServer replica = sentinels.replica();
        String line = "sentinel monitor other " + replica.host() + " " + replica.port() + " 1";
        try (RedisServer wrong = RedisServer.start(new RedisServerOptions(Optional.empty(), List.of(line)));
                LockBackend misled = open("redis+sentinel://" + wrong.host() + ":" + wrong.port() + "/other")) {
            LockBackendException e = failure(() -> misled.tryAcquire(fresh(NAME)));
            assertThat(e.outcome()).isEqualTo(Outcome.NOT_APPLIED);
            assertThat(e).hasMessageContaining("is a replica");
        }
    }

    @Test
    void theMessageNamesTheErrorOfASentinel() {
        String place = sentinels.url().substring(0, sentinels.url().lastIndexOf('/'));
        try (LockBackend unknown = open(place + "/orders")) {
            LockBackendException e = failure(() -> unknown.tryAcquire(fresh(NAME)));
            assertThat(e.outcome()).isEqualTo(Outcome.REFUSED);
            assertThat(e)
                    .hasMessageMatching("no sentinel names the master 'orders': the sentinel at 127.0.0.1:\\d+"
                            + " knows no master 'orders'");
        }
        sentinels.sentinels().forEach(RedisServer::kill);
        try (LockBackend alone = open(sentinels.url())) {
            LockBackendException e = failure(() -> alone.tryAcquire(fresh(NAME)));
            assertThat(e.outcome()).isEqualTo(Outcome.NOT_APPLIED);
            assertThat(e)
                    .hasMessageStartingWith(
                            "no sentinel names the master 'locks': no connection to the sentinel at 127.0.0.1");
        }
    }

    @Test
    void logsInAtTheSentinelsWithTheirOwnPassword() {
        RedisServer master = sentinels.master();
        RedisServerOptions options = new RedisServerOptions(
                Optional.of("s p"), List.of("sentinel monitor other " + master.host() + " " + master.port() + " 1"));
        try (RedisServer guarded = RedisServer.start(options)) {
            String url = "redis+sentinel://" + guarded.host() + ":" + guarded.port() + "/other/3";
            try (LockBackend admitted = open(url + "?sentinelPassword=s%20p");
                    LockBackend other = open(url)) {
                token(admitted.tryAcquire(fresh(NAME)));
                LockBackendException e = failure(() -> other.tryAcquire(fresh(NAME)));
                assertThat(e.outcome()).isEqualTo(Outcome.REFUSED);
                assertThat(e).hasMessageContaining("requires a password");
                token(backend.tryAcquire(fresh(NAME))); // in another database
            }
        }
    }

    @Test
    void supportsInspectionButIsNoQuorumMember() {
        assertThat(backend.feature(Inspection.class)).isPresent();
        assertThat(backend.feature(QuorumMember.class)).isEmpty();
        assertThat(backend).hasToString(sentinels.url() + "/0");
    }

    @Test
    void worksThroughASentinelClientOfTheApplication() {
        try (RedisSentinelClient client = RedisSentinelClient.builder()
                        .masterName(RedisSentinels.SERVICE)
                        .sentinels(sentinels.sentinels().stream()
                                .map(sentinel -> new HostAndPort(sentinel.host(), sentinel.port()))
                                .collect(Collectors.toSet()))
                        .build();
                LockBackend through = RedisLockBackend.of(client)) {
            LockRequest held = fresh(NAME);
            token(through.tryAcquire(held));
            contended(backend.tryAcquire(fresh(NAME)));
            awaitReplication();

            sentinels.changePlaces();

            assertThat(answered(() -> through.release(held))).isIn(Ownership.HELD, Ownership.ABSENT);
            assertThat(through.feature(QuorumMember.class)).isEmpty();
        }
    }

    private static void refusedAsReplica(Runnable request) {
        LockBackendException e = failure(request);
        assertThat(e.outcome()).isEqualTo(Outcome.NOT_APPLIED);
        assertThat(e).hasMessageContaining("is a read-only replica (READONLY)");
    }

    private static List<String> connectionsOf(RedisServer server) {
        return Stream.of("NORMAL", "PUBSUB")
                .map(type -> ReplyValues.text(ask(server, Command.CLIENT, "LIST", "TYPE", type)))
                .flatMap(String::lines)
                .filter(line -> !line.contains("name=sentinel"))
                .toList();
    }

    /** Waits until the former master is a replica, so that another failover is possible. */
    private void changePlaces() {
        RedisServer former = says(sentinels.master(), "role:master") ? sentinels.master() : sentinels.replica();
        until(LIMIT, () -> {
            try {
                sentinels.changePlaces();
                return true;
            } catch (IllegalStateException notYet) {
                return false;
            }
        });
        until(LIMIT, () -> says(former, "role:slave") && says(former, "master_link_status:up"));
    }

    private boolean knowOneAnother() {
        return sentinels.sentinels().stream().allMatch(sentinel -> says(sentinel, "slaves=1,sentinels=3"));
    }

    private static boolean says(RedisServer server, String fact) {
        try {
            return ReplyValues.text(ask(server, Command.INFO)).contains(fact);
        } catch (JedisConnectionException notYet) {
            return false;
        }
    }

    private void awaitReplication() {
        until(LIMIT, () -> {
            try {
                return ask(sentinels.master(), Command.WAIT, "1", "1000").equals(1L);
            } catch (JedisConnectionException cutOff) {
                return false; // sentinels close the connections to a server that changes its role
            }
        });
    }

    private static LockBackend open(String url) {
        return new RedisLockBackendFactory().open(BackendUrl.parse(url));
    }

    private static long millisSince(long startNanos) {
        return (System.nanoTime() - startNanos) / 1_000_000;
    }
}
