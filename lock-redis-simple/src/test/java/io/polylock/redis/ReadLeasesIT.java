// SPDX-License-Identifier: Apache-2.0
package io.polylock.redis;

import static io.polylock.servers.testing.TestRequests.contended;
import static io.polylock.servers.testing.TestRequests.failure;
import static io.polylock.servers.testing.TestRequests.fresh;
import static io.polylock.servers.testing.TestRequests.granted;
import static io.polylock.servers.testing.TestRequests.token;
import static org.assertj.core.api.Assertions.assertThat;

import io.polylock.DistributedLock;
import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.LockManager;
import io.polylock.LockMode;
import io.polylock.redis.internal.script.RedisKeys;
import io.polylock.servers.RedisServer;
import io.polylock.servers.ServerProxy;
import io.polylock.servers.testing.JedisClients;
import io.polylock.servers.testing.Readers;
import io.polylock.servers.testing.RecordingSignalListener;
import io.polylock.servers.testing.TestManagers;
import io.polylock.spi.Acquisition;
import io.polylock.spi.BackendUrl;
import io.polylock.spi.Holder;
import io.polylock.spi.Inspection;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockName;
import io.polylock.spi.LockRequest;
import io.polylock.spi.Ownership;
import io.polylock.spi.QuorumMember;
import io.polylock.spi.Vote;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;
import redis.clients.jedis.RedisClient;
import redis.clients.jedis.params.SetParams;

/** What readers do on one server, beyond the rules of the test kit. */
@Timeout(60)
class ReadLeasesIT {

    private static final Duration LIMIT = Duration.ofSeconds(20);

    private static RedisServer server;
    private static RedisClient redis;
    private static LockBackend backend;
    private static Readers readers;
    private static Inspection inspection;

    private final String name = UUID.randomUUID().toString();
    private final String key = "lock:" + name;

    @BeforeAll
    static void start() {
        server = RedisServer.start();
        redis = JedisClients.pooled(server);
        backend = open(server.url());
        readers = new Readers(backend);
        inspection = backend.feature(Inspection.class).orElseThrow();
        granted(backend, fresh("connected"));
    }

    @AfterAll
    static void stop() {
        backend.close();
        redis.close();
        server.close();
    }

    @Test
    void aReadAndAWriteCostTwoRequestsEach() throws InterruptedException {
        try (ServerProxy proxy = ServerProxy.to(server);
                LockManager locks = TestManagers.of(open(proxy.url()))) {
            DistributedLock write = locks.lock(name);
            DistributedLock read = write.withMode(LockMode.READ);
            write.acquire(LIMIT).close();
            read.acquire(LIMIT).close();
            proxy.forgetRequests();

            read.acquire(LIMIT).close();
            write.acquire(LIMIT).close();
            token(readers.tryAcquire(request()));
            read.acquire(LIMIT).close();

            assertThat(proxy.requests())
                    .hasSize(6)
                    .isSubsetOf("EVALSHA", "EVAL"); // the checked form of a script may be new
        }
    }

    @ParameterizedTest
    @EnumSource(ClientKind.class)
    void everyKindOfClientReads(ClientKind kind) {
        try (ClientKind.Opened opened = kind.open(server, RedisOptions.DEFAULTS)) {
            assertReadsAndHoldsBack(opened.backend());
        }
    }

    @Test
    void theRulesForPlainLocksAreSufficientForReaders() {
        try (LockBackend restricted = openWith(AclRules.row("locks").toList())) {
            assertReadsAndHoldsBack(restricted);
        }
    }

    @Test
    void inspectionCountsReadersWithoutTheClock() {
        token(readers.tryAcquire(request()));
        try (LockBackend monitor = openWith(AclRules.withoutSignals().stream()
                .filter(rule -> !rule.equals("+time"))
                .toList())) {
            assertThat(monitor.feature(Inspection.class)
                            .flatMap(each -> each.inspect(new LockName(name), LIMIT))
                            .flatMap(Holder::label))
                    .contains("readers (1)");
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"+time", "+set"})
    void aReadWithoutAPermissionIsRefusedWithTheRemedy(String missing) {
        try (LockBackend restricted = openWith(AclRules.withoutSignals().stream()
                .filter(rule -> !rule.equals(missing))
                .toList())) {
            LockBackendException refusal = failure(() -> new Readers(restricted).tryAcquire(request()));

            assertThat(refusal).hasMessageContaining("a permission that locks need: " + missing);
            assertThat(refusal.outcome()).isEqualTo(Outcome.REFUSED);
            assertThat(redis.exists(key)).isFalse();
        }
    }

    @Test
    void theStartAndTheEndOfAGroupSignalAllBackendsAndKeepTheirOrder() {
        LockRequest writer = request();
        token(backend.tryAcquire(writer));
        try (LockBackend one = open(server.url());
                LockBackend two = open(server.url())) {
            List<RecordingSignalListener> listeners =
                    List.of(new RecordingSignalListener(), new RecordingSignalListener());
            RecordingSignalListener.watch(one, name, listeners.get(0));
            RecordingSignalListener.watch(two, name, listeners.get(1));
            List<String> order = redis.lrange(RedisKeys.waitingList(key), 0, -1);
            redis.del(key);
            LockRequest reader = request();

            for (Runnable change : List.<Runnable>of(
                    () -> token(readers.tryAcquire(reader)),
                    () -> readers.release(reader),
                    () -> token(readers.tryAcquire(reader)),
                    () -> inspection.revoke(reader.name(), LIMIT))) {
                change.run();

                assertThat(listeners).allMatch(RecordingSignalListener::awaitRelease);
                assertThat(redis.lrange(RedisKeys.waitingList(key), 0, -1))
                        .hasSize(2)
                        .isEqualTo(order);
            }
        }
    }

    @Test
    void aGroupRefusesTheVoteOfAQuorumAndTheOtherWayRound() {
        QuorumMember node = backend.feature(QuorumMember.class).orElseThrow();
        LockRequest reader = request();
        token(readers.tryAcquire(reader));

        assertThat(node.join(request(), Optional.empty())).isInstanceOf(Acquisition.Contended.class);
        assertThat(node.join(request(), Optional.of(reader.owner()))).isInstanceOf(Acquisition.Contended.class);

        assertThat(readers.release(reader)).isEqualTo(Ownership.HELD);
        assertThat(node.join(request(), Optional.empty())).isInstanceOf(Vote.Joined.class);
        contended(readers.tryAcquire(reader));
    }

    @Test
    void aForeignTextThatResemblesAGroupIsNoGroup() {
        redis.set(key, "somebody shared this", SetParams.setParams().px(60_000));

        assertThat(contended(readers.tryAcquire(request())).freeIn()).isPresent();
        assertThat(contended(backend.tryAcquire(request())).freeIn()).isPresent();
        assertThat(redis.get(key)).isEqualTo("somebody shared this");
    }

    private void assertReadsAndHoldsBack(LockBackend client) {
        Readers feature = new Readers(client);
        List<LockRequest> members = List.of(request(), request());
        members.forEach(member -> token(feature.tryAcquire(member)));

        assertThat(contended(client.tryAcquire(request())).freeIn()).isEmpty();
        feature.holdBackReaders(request());
        contended(feature.tryAcquire(request()));

        assertThat(members).map(feature::renew).containsOnly(Ownership.HELD);
        assertThat(members).map(feature::release).containsOnly(Ownership.HELD);
        token(client.tryAcquire(request()));
    }

    private LockRequest request() {
        return fresh(name).withAnswerWithin(LIMIT);
    }

    /** A backend whose user has these rules. */
    private static LockBackend openWith(List<String> rules) {
        server.ask(Stream.concat(Stream.of("ACL", "SETUSER", "locks", "reset", "on", ">x"), rules.stream())
                .toArray(String[]::new));
        return open(server.url().replace("//", "//locks:x@"));
    }

    private static LockBackend open(String url) {
        return new RedisLockBackendFactory().open(BackendUrl.parse(url));
    }
}
