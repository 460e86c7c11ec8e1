// SPDX-License-Identifier: Apache-2.0
package io.polylock.redis;

import static io.polylock.redis.RedisCommands.ask;
import static io.polylock.servers.testing.Eventually.until;
import static io.polylock.servers.testing.HastyRequests.fresh;
import static io.polylock.servers.testing.TestRequests.answered;
import static io.polylock.servers.testing.TestRequests.failure;
import static io.polylock.servers.testing.TestRequests.granted;
import static io.polylock.servers.testing.TestRequests.token;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.polylock.Lease;
import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.LockManager;
import io.polylock.redissupport.internal.ReplyValues;
import io.polylock.servers.RedisSentinels;
import io.polylock.servers.RedisServer;
import io.polylock.servers.RedisServerOptions;
import io.polylock.servers.testing.Readers;
import io.polylock.servers.testing.TestRequests;
import io.polylock.spi.BackendUrl;
import io.polylock.spi.BatchRenewal;
import io.polylock.spi.Handover;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockRequest;
import io.polylock.spi.Ownership;
import io.polylock.spi.QuorumMember;
import io.polylock.spi.RenewResult;
import io.polylock.spi.Vote;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.commons.pool2.PooledObject;
import org.apache.commons.pool2.impl.DefaultPooledObject;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import redis.clients.jedis.Connection;
import redis.clients.jedis.ConnectionFactory;
import redis.clients.jedis.HostAndPort;
import redis.clients.jedis.Protocol.Command;
import redis.clients.jedis.RedisClient;
import redis.clients.jedis.RedisSentinelClient;
import redis.clients.jedis.providers.PooledConnectionProvider;

/** Failovers with and without replicas that must acknowledge a grant. */
@Tag("failover")
class RedisReplicasIT {

    private static final String NAME = "orders/42";

    private RedisSentinels sentinels;

    @BeforeEach
    void start() {
        sentinels = RedisSentinels.start(RedisServerOptions.DEFAULTS);
    }

    @AfterEach
    void stop() {
        sentinels.close();
    }

    @Test
    void aGrantThatTheReplicaLacksIsWrittenBackAfterAFailover() {
        try (LockBackend backend = open("?prefix=lock:")) {
            LockRequest held = fresh(NAME);
            token(inAFailoverToALaggingReplica(() -> backend.tryAcquire(held)));

            TestRequests.contended(answered(() -> backend.tryAcquire(fresh(NAME))));
            assertThat(answered(() -> backend.renew(held))).isEqualTo(Ownership.HELD);
        }
    }

    @Test
    void aGrantThatNeedsAnAcknowledgementIsNotLostInAFailover() {
        try (LockBackend careful = open("?replicas=1&replicasWithin=200");
                LockBackend plain = open("?replicas=0")) {
            LockRequest refused = fresh(NAME);
            inAFailoverToALaggingReplica(() -> {
                unacknowledged(() -> careful.tryAcquire(refused));
                return refused;
            });

            granted(plain, fresh(NAME)); // the lost grant was not returned to a caller
        }
    }

    @Test
    void grantsRenewsAndReleasesWhenTheReplicaAcknowledges() {
        try (LockBackend backend = open("?replicas=1")) {
            LockRequest held = fresh(NAME);
            token(backend.tryAcquire(held));
            assertThat(backend.renew(held)).isEqualTo(Ownership.HELD);
            assertThat(backend.release(held)).isEqualTo(Ownership.HELD);
            assertThat(backend.renew(held)).isEqualTo(Ownership.ABSENT);
        }
    }

    @Test
    void waitsForReplicasOnlyAfterGrantsAndRenewals() {
        try (LockBackend backend = open("?replicas=2&replicasWithin=60000");
                LockBackend plain = open("?replicas=0")) {
            LockRequest held = fresh(NAME);
            token(plain.tryAcquire(held));

            TestRequests.contended(backend.tryAcquire(fresh(NAME)));
            assertThat(backend.renew(fresh(NAME))).isEqualTo(Ownership.OTHER_OWNER);
            assertThat(backend.release(held)).isEqualTo(Ownership.HELD);
        }
    }

    @Test
    void aRenewalWithoutAnAcknowledgementHasAnUnknownOutcome() {
        try (LockBackend backend = open("?replicas=1&replicasWithin=100")) {
            List<LockRequest> held =
                    IntStream.range(0, 3).mapToObj(i -> fresh(NAME + i)).toList();
            held.forEach(request -> token(backend.tryAcquire(request)));
            LockRequest lost = fresh("lost");

            sentinels.replica().pause();

            unacknowledged(() -> backend.renew(held.get(0)));
            List<LockRequest> all = List.of(held.get(0), lost, held.get(1));
            List<RenewResult> results =
                    backend.feature(BatchRenewal.class).orElseThrow().renewAll(all);
            assertThat(results.get(0)).isInstanceOf(RenewResult.Failed.class);
            assertThat(results.get(1)).isEqualTo(new RenewResult.Answered(Ownership.ABSENT));
            assertThat(results.get(2)).isInstanceOf(RenewResult.Failed.class);

            sentinels.replica().resume();
            assertThat(answered(() -> backend.renew(held.get(0)))).isEqualTo(Ownership.HELD);
        }
    }

    @Test
    void replicasMustAcknowledgeTheGrantAndTheRenewalOfAReaderButNotItsRelease() {
        try (LockBackend backend = open("?replicas=1&replicasWithin=100")) {
            Readers readers = new Readers(backend);
            LockRequest held = fresh(NAME);
            token(answered(() -> readers.tryAcquire(held)));

            sentinels.replica().pause();

            unacknowledged(() -> readers.tryAcquire(fresh(NAME)));
            unacknowledged(() -> readers.renew(held));
            readers.holdBackReaders(fresh(NAME));
            TestRequests.contended(readers.tryAcquire(fresh(NAME)));
            assertThat(readers.release(held)).isEqualTo(Ownership.HELD);
        }
    }

    /** Since Redis 7.2, WAIT returns at once on a connection that has written nothing. */
    @Test
    void everyGrantAndRenewalWritesSomethingToWaitFor() {
        try (LockBackend backend = open("?replicas=1&replicasWithin=100");
                LockBackend other = open("?replicas=1&replicasWithin=100")) {
            LockRequest held = fresh(NAME);
            token(answered(() -> backend.tryAcquire(held)));
            sentinels.replica().pause();
            unacknowledged(() -> backend.renew(held.withTtl(Duration.ofHours(1))));
            Handover handover = other.feature(Handover.class).orElseThrow();

            for (Runnable request : List.<Runnable>of(
                    () -> other.renew(held),
                    () -> other.tryAcquire(held),
                    () -> handover.handOver(held.owner(), fresh(NAME)))) {
                String before = changes();
                unacknowledged(request);
                assertThat(changes()).isNotEqualTo(before);
            }
        }
    }

    private String changes() {
        return ReplyValues.text(ask(sentinels.master(), Command.INFO, "persistence"))
                .lines()
                .filter(line -> line.startsWith("rdb_changes_since_last_save"))
                .findFirst()
                .orElseThrow();
    }

    @Test
    void aWaitThatAnOperatorEndsIsNoAcknowledgement() throws Exception {
        try (LockBackend backend = open("?replicas=2&replicasWithin=60000")) {
            for (String how : List.of("TIMEOUT", "ERROR")) {
                CompletableFuture<LockBackendException> request = CompletableFuture.supplyAsync(
                        () -> failure(() -> backend.tryAcquire(fresh(how).withAnswerWithin(Duration.ofMinutes(1)))));

                until(Duration.ofSeconds(30), () -> unblockWait(how));

                assertThat(request.get(30, TimeUnit.SECONDS).outcome()).isEqualTo(Outcome.UNKNOWN);
            }
        }
    }

    private boolean unblockWait(String how) {
        return ReplyValues.text(ask(sentinels.master(), Command.CLIENT, "LIST"))
                .lines()
                .filter(line -> line.contains("cmd=wait"))
                .map(line -> line.substring("id=".length(), line.indexOf(' ')))
                .anyMatch(id -> ask(sentinels.master(), Command.CLIENT, "UNBLOCK", id, how)
                        .equals(1L));
    }

    /** The pool of the application closes connections that it takes for abandoned. */
    @Test
    void doesNotWaitOnANewConnection() {
        RedisServer master = sentinels.master();
        ConnectionFactory closing = new ConnectionFactory(new HostAndPort(master.host(), master.port())) {
            @Override
            public PooledObject<Connection> makeObject() {
                return new DefaultPooledObject<>(new Connection(master.host(), master.port()) {
                    @Override
                    public Object getOne() {
                        Object reply = super.getOne();
                        Object ofScript =
                                reply instanceof List<?> checked && checked.size() == 2 ? checked.getLast() : reply;
                        if (ReplyValues.text(ofScript).matches("1[0-9]{15}")) {
                            disconnect(); // after the fencing token of a grant
                        }
                        return reply;
                    }
                });
            }
        };
        try (RedisClient client = RedisClient.builder()
                        .connectionProvider(new PooledConnectionProvider(closing))
                        .build();
                LockBackend backend = RedisLockBackend.of(client, RedisOptions.DEFAULTS.withReplicas(1))) {
            LockBackendException e = failure(() -> backend.tryAcquire(fresh(NAME)));

            assertThat(e.outcome()).isEqualTo(Outcome.UNKNOWN);
            assertThat(e).hasMessageContaining("closed before a replica acknowledged it");
        }
    }

    @Test
    void aBatchOnABrokenConnectionHasAnUnknownOutcome() {
        try (FakeServer answersOnce = FakeServer.replyingWith(":1\r\n");
                LockBackend backend =
                        new RedisLockBackendFactory().open(BackendUrl.parse(answersOnce.url("") + "?replicas=1"))) {
            // leases with different TTLs share no script, so the second reply is missing
            List<LockRequest> all = List.of(fresh("a"), fresh("b").withTtl(Duration.ofHours(1)));

            assertThat(backend.feature(BatchRenewal.class).orElseThrow().renewAll(all))
                    .hasOnlyElementsOfType(RenewResult.Failed.class);
        }
    }

    @Test
    void theEngineUndoesAGrantWithoutAnAcknowledgement() throws Exception {
        String url = sentinels.url();
        try (LockManager careful = LockManager.open(url + "?replicas=1&replicasWithin=100");
                LockManager other = LockManager.open(url)) {
            careful.lock(NAME).tryAcquire().orElseThrow().close();
            sentinels.replica().pause();

            assertThatThrownBy(() -> careful.lock(NAME).tryAcquire())
                    .isInstanceOf(LockBackendException.class)
                    .hasMessageContaining("0 of 1 replicas acknowledged it within 100 ms");

            try (Lease free = other.lock(NAME).acquire(Duration.ofSeconds(5))) {
                assertThat(free.isHeld()).isTrue();
            }
            sentinels.replica().resume();
        }
    }

    /** Otherwise a quorum would grant locks whose renewals all fail, because these wait for replicas too. */
    @Test
    void aQuorumNodeConfirmsATokenOnlyWithAnAcknowledgement() {
        try (LockBackend backend = openMaster("?replicas=1&replicasWithin=100")) {
            QuorumMember node = backend.feature(QuorumMember.class).orElseThrow();
            LockRequest request = fresh(NAME);
            Vote.Joined joined = (Vote.Joined) answered(() -> node.join(request, Optional.empty()));
            Supplier<Vote.Confirmation> confirmation =
                    () -> node.confirm(request, joined.incarnation(), joined.token() + 1, Duration.ofSeconds(1));

            sentinels.replica().pause();
            unacknowledged(() -> assertThat(confirmation.get()).isNull());
            // a quorum without fencing tokens sends no confirmation
            unacknowledged(() -> node.join(fresh("unfenced"), Optional.empty()));
            sentinels.replica().resume();

            assertThat(answered(confirmation)).isInstanceOf(Vote.Confirmed.class);
        }
    }

    private LockBackend openMaster(String options) {
        RedisServer master = sentinels.master();
        return new RedisLockBackendFactory()
                .open(BackendUrl.parse("redis://" + master.host() + ":" + master.port() + options));
    }

    @Test
    void needsThePermissionForWait() {
        RedisServer master = sentinels.master();
        var _ = ask(master, Command.ACL, "SETUSER", "locks", "on", ">x", "~*", "&*", "+@all", "-wait");
        String url = sentinels.url().replace("//", "//locks:x@") + "?replicas=1";
        try (LockBackend backend = new RedisLockBackendFactory().open(BackendUrl.parse(url))) {
            LockBackendException e = failure(() -> backend.tryAcquire(fresh(NAME)));
            assertThat(e.outcome()).isEqualTo(Outcome.UNKNOWN);
            assertThat(e).hasMessageContaining("applied it, but does not wait for replicas: NOPERM");
        }
    }

    @Test
    void refusesReplicasWithAClientThatHidesItsConnections() {
        RedisServer master = sentinels.master();
        RedisOptions options = RedisOptions.DEFAULTS.withReplicas(1).withReplicasWithin(Duration.ofMillis(500));
        try (RedisClient client = RedisClient.create(master.host(), master.port());
                LockBackend backend = RedisLockBackend.of(client, options)) {
            token(backend.tryAcquire(fresh(NAME)));
            sentinels.replica().pause();
            unacknowledged(() -> backend.tryAcquire(fresh("another")));
            sentinels.replica().resume();
        }
        try (RedisSentinelClient other = client()) {
            assertThatThrownBy(() -> RedisLockBackend.of(other, options))
                    .isInstanceOf(IllegalArgumentException.class)
                    .hasMessage("replicas can acknowledge a write only on its own connection, which a"
                            + " RedisSentinelClient does not provide: use a RedisClient, or a URL");
        }
    }

    /** Runs a step whose writes never reach the replica, and then a failover to it. */
    private <T> T inAFailoverToALaggingReplica(Supplier<T> step) {
        RedisServer master = sentinels.master();
        RedisServer replica = sentinels.replica();
        T result;
        replica.pause();
        try {
            assertThat(ask(master, Command.CLIENT, "KILL", "TYPE", "replica")).isEqualTo(1L);
            result = step.get();
            master.kill();
        } finally {
            replica.resume();
        }
        sentinels.awaitMaster(replica);
        return result;
    }

    private static void unacknowledged(Runnable request) {
        LockBackendException e = failure(request);
        assertThat(e.outcome()).isEqualTo(Outcome.UNKNOWN);
        assertThat(e).hasMessageContaining("applied it, but 0 of 1 replicas acknowledged it within");
    }

    private RedisSentinelClient client() {
        return RedisSentinelClient.builder()
                .masterName(RedisSentinels.SERVICE)
                .sentinels(sentinels.sentinels().stream()
                        .map(sentinel -> new HostAndPort(sentinel.host(), sentinel.port()))
                        .collect(Collectors.toSet()))
                .build();
    }

    private LockBackend open(String options) {
        return new RedisLockBackendFactory().open(BackendUrl.parse(sentinels.url() + options));
    }
}
