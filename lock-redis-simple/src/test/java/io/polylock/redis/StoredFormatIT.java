// SPDX-License-Identifier: Apache-2.0
package io.polylock.redis;

import static io.polylock.redis.Format1Client.COMPANION;
import static io.polylock.redis.Format1Client.INCARNATION;
import static io.polylock.redis.Format1Client.LOCK;
import static io.polylock.redis.Format1Client.NAME;
import static io.polylock.redis.Format1Client.OWNER;
import static io.polylock.redis.Format1Client.WAITING;
import static io.polylock.servers.testing.Eventually.until;
import static io.polylock.servers.testing.StoredFormatScenario.HOUR;
import static io.polylock.servers.testing.StoredFormatScenario.assertAnHour;
import static io.polylock.servers.testing.TestRequests.ANSWER_WITHIN;
import static io.polylock.servers.testing.TestRequests.by;
import static io.polylock.servers.testing.TestRequests.contended;
import static io.polylock.servers.testing.TestRequests.fresh;
import static io.polylock.servers.testing.TestRequests.token;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import io.polylock.servers.RedisServer;
import io.polylock.servers.testing.JedisClients;
import io.polylock.servers.testing.Readers;
import io.polylock.servers.testing.RecordingSignalListener;
import io.polylock.servers.testing.StoredFormatScenario;
import io.polylock.spi.BackendUrl;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockRequest;
import io.polylock.spi.Memory;
import io.polylock.spi.OwnerToken;
import io.polylock.spi.Ownership;
import io.polylock.spi.QuorumMember;
import io.polylock.spi.Vote;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import redis.clients.jedis.Connection;
import redis.clients.jedis.DefaultJedisClientConfig;
import redis.clients.jedis.HostAndPort;
import redis.clients.jedis.Protocol.Command;
import redis.clients.jedis.RedisClient;
import redis.clients.jedis.RedisProtocol;
import redis.clients.jedis.util.SafeEncoder;

/** During a rolling deployment clients of format version 1 and of this version share a Redis. */
class StoredFormatIT {

    private static final String INCARNATION_ID = "6ba7b810-9dad-11d1-80b4-00c04fd430c8";

    private static RedisServer server;
    private static RedisClient redis;
    private static Format1Client format1;

    private final LockRequest request = by(OwnerToken.of(OWNER), NAME, HOUR);
    private final LockRequest secondReader = by(
                    OwnerToken.of("fedcba9876543210fedcba9876543210"), NAME, HOUR.multipliedBy(2))
            .withAnswerWithin(request.answerWithin());
    private LockBackend backend;

    @BeforeAll
    static void start() {
        server = RedisServer.start();
        redis = JedisClients.pooled(server);
        format1 = new Format1Client(redis);
    }

    @AfterAll
    static void stop() {
        redis.close();
        server.close();
    }

    @BeforeEach
    void open() {
        redis.flushAll();
        backend = new RedisLockBackendFactory().open(BackendUrl.parse(server.url() + "?retention=3600000"));
    }

    @AfterEach
    void close() {
        backend.close();
    }

    @Test
    void aLockHeldInFormat1IsRefusedAndItsHolderIsShown() {
        scenario().assertRefusedAndHolderShown(token -> format1.hold(HOUR.toMillis(), token));
    }

    @Test
    void anExpiredLockOfFormat1IsGrantedWithALargerToken() {
        scenario().assertGrantedWithNextToken(token -> {
            format1.hold(1, token);
            until(ANSWER_WITHIN, () -> !redis.exists(LOCK));
        });
    }

    @Test
    void aLockReleasedInFormat1IsGrantedWithALargerToken() {
        scenario().assertGrantedWithNextToken(token -> {
            format1.hold(HOUR.toMillis(), token);
            assertThat(format1.release(OWNER)).isEqualTo(1L);
        });
    }

    @Test
    void theScriptsOfFormat1RenewAndReleaseALeaseOfThisVersion() {
        token(backend.tryAcquire(request));

        assertThat(format1.renewForTwoHours(OWNER)).isEqualTo(1L);
        assertThat(redis.pttl(LOCK)).isGreaterThan(HOUR.toMillis());
        assertThat(format1.release(OWNER)).isEqualTo(1L);

        assertThat(backend.renew(request)).isEqualTo(Ownership.ABSENT);
    }

    @Test
    void theScriptsOfFormat1LeaveTheLeaseOfAnotherOwnerAlone() {
        token(backend.tryAcquire(request));

        assertThat(format1.renewForTwoHours("fedcba9876543210fedcba9876543210")).isEqualTo(-1L);
        assertThat(format1.release("fedcba9876543210fedcba9876543210")).isEqualTo(-1L);

        assertThat(redis.pttl(LOCK)).isLessThanOrEqualTo(HOUR.toMillis());
        assertThat(backend.release(request)).isEqualTo(Ownership.HELD);
    }

    /** A channel with a brace is that of a client of a cluster. */
    @ParameterizedTest
    @CsvSource({
        "SUBSCRIBE, message, polylock:6ba7b810-9dad-11d1-80b4-00c04fd430c8",
        "SSUBSCRIBE, smessage, polylock:6ba7b810-9dad-11d1-80b4-00c04fd430c8{1s3}"
    })
    void aReleaseAndTheEndOfAGroupWakeAWaitingClientOfFormat1(Command subscribe, String kind, String channel) {
        token(backend.tryAcquire(request));
        redis.rpush(WAITING, channel);
        DefaultJedisClientConfig config =
                JedisClients.config().protocol(RedisProtocol.RESP2).build();
        try (Connection waiting = new Connection(new HostAndPort(server.host(), server.port()), config)) {
            waiting.sendCommand(subscribe, channel);
            assertThat(waiting.getOne()).as("confirmation").isNotNull();

            assertThat(backend.release(request)).isEqualTo(Ownership.HELD);

            assertThat(SafeEncoder.encodeObject(waiting.getOne())).isEqualTo(List.of(kind, channel, "lock:orders/42"));

            token(readers().tryAcquire(request));
            redis.rpush(WAITING, channel);
            assertThat(readers().release(request)).isEqualTo(Ownership.HELD);

            assertThat(SafeEncoder.encodeObject(waiting.getOne())).isEqualTo(List.of(kind, channel, "lock:orders/42"));
        }
    }

    @Test
    void aReleaseInFormat1WakesAWaitingClientOfThisVersion() {
        Runnable release = () -> assertThat(format1.release(OWNER)).isEqualTo(1L);

        scenario().assertWokenByRelease(token -> format1.hold(HOUR.toMillis(), token), release);
    }

    /** The second text follows the mark in the keys of the companion and of the waiting clients. */
    static List<Arguments> names() {
        String longest = "\uD83D\uDD12".repeat(255);
        return List.of(
                arguments("orders/42", "{lock:orders/42}"),
                arguments("Zürich/ключ", "{lock:Zürich/ключ}"),
                arguments("a{b}c", "{b}lock:a{b}c"),
                arguments("a{b", "{lock:a{b}"),
                arguments("a}b", "{6xl}lock:a}b"),
                arguments(longest, "{lock:" + longest + "}"));
    }

    @ParameterizedTest
    @MethodSource("names")
    void theKeysOfALockAreThoseOfFormat1(String name, String beside) {
        token(backend.tryAcquire(fresh(name)));
        RecordingSignalListener.watch(backend, name, new RecordingSignalListener());

        assertThat(redis.keys("*"))
                .containsExactlyInAnyOrder("lock:" + name, "polylock\u0001" + beside, "polylock\u0002" + beside);
    }

    @Test
    void theValuesOfALockAreThoseOfFormat1() {
        long token = token(backend.tryAcquire(request));
        RecordingSignalListener.watch(backend, NAME, new RecordingSignalListener());

        assertThat(redis.get(LOCK)).isEqualTo("0123456789abcdef0123456789abcdef");
        assertThat(redis.get(COMPANION)).isEqualTo(token + " 01234567 host:01234567");
        assertThat(redis.lrange(WAITING, 0, -1))
                .singleElement()
                .asString()
                .matches("polylock:[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}");
        assertAnHour(Duration.ofMillis(redis.pttl(LOCK)));
        assertAnHour(Duration.ofMillis(redis.pttl(COMPANION)).minus(HOUR));
    }

    @Test
    void aQuorumRecognisesAMemoryOfFormat1() {
        redis.set(INCARNATION, INCARNATION_ID + " 1700000000000000");

        Memory memory = member().memory(ANSWER_WITHIN);

        assertThat(memory.incarnation()).isEqualTo(INCARNATION_ID);
        assertThat(memory.clockMicros() - memory.age().toNanos() / 1_000).isEqualTo(1_700_000_000_000_000L);
    }

    @Test
    void aVoteIsStoredAsInFormat1() {
        Vote.Joined joined = (Vote.Joined) member().join(request, Optional.empty());
        long token = joined.token() + 7;
        assertThat(member().confirm(request, joined.incarnation(), token, HOUR)).isEqualTo(new Vote.Confirmed());

        assertThat(redis.get(LOCK)).isEqualTo("0123456789abcdef0123456789abcdef");
        assertThat(redis.get(COMPANION)).isEqualTo(token + " 01234567 host:01234567");
        assertThat(redis.get(INCARNATION)).isEqualTo(joined.incarnation() + " " + joined.clockMicros());
    }

    @Test
    void theValuesOfAGroupOfReadersAreFixed() {
        long before = serverMillis();
        long token = token(readers().tryAcquire(request));
        token(readers().tryAcquire(secondReader));

        String value = redis.get(LOCK);
        assertThat(value)
                .matches(
                        "01234567 shared 0123456789abcdef0123456789abcdef=[0-9]{13} fedcba9876543210fedcba9876543210=[0-9]{13}");
        assertThat(lastTime(value) - 2 * HOUR.toMillis()).isBetween(before, serverMillis());
        assertAnHour(Duration.ofMillis(redis.pttl(LOCK)).minus(HOUR));
        assertThat(redis.get(COMPANION)).isEqualTo(token + " 01234567 readers");
        assertThat(redis.keys("*")).containsExactlyInAnyOrder(LOCK, COMPANION);

        readers().holdBackReaders(request);

        String marked = redis.get(COMPANION);
        assertThat(marked).matches(token + " 01234567 readers, held back until [0-9]{13}");
        assertThat(lastTime(marked) - HOUR.toMillis()).isBetween(before, serverMillis());
    }

    @Test
    void aClientOfFormat1AcquiresOnlyAfterTheLastReaderAndEndsTheMark() {
        long token = token(readers().tryAcquire(request));
        token(readers().tryAcquire(secondReader));
        readers().holdBackReaders(request);
        assertThat(format1.release(OWNER)).isEqualTo(-1L);
        assertThat(format1.renewForTwoHours(OWNER)).isEqualTo(-1L);
        assertThat(readers().release(secondReader)).isEqualTo(Ownership.HELD);
        assertAnHour(Duration.ofMillis((Long) format1.acquire()));

        assertThat(readers().release(request)).isEqualTo(Ownership.HELD);

        assertThat(Long.parseLong((String) format1.acquire())).isGreaterThan(token);
        contended(readers().tryAcquire(secondReader));
        assertThat(format1.release(OWNER)).isEqualTo(1L);
        token(readers().tryAcquire(secondReader));
    }

    @Test
    void aClientOfFormat1ShowsAndRevokesAGroup() {
        long token = token(readers().tryAcquire(request));
        token(readers().tryAcquire(secondReader));

        List<?> holder = format1.revoke("01234567");

        assertThat(holder.get(1)).asString().startsWith("01234567");
        assertThat(holder.get(3)).isEqualTo(token + " 01234567 readers");
        assertThat(List.of(request, secondReader)).map(readers()::renew).containsOnly(Ownership.ABSENT);
    }

    private Readers readers() {
        return new Readers(backend);
    }

    private static long serverMillis() {
        List<String> time = server.ask("TIME");
        return Long.parseLong(time.get(0)) * 1_000 + Long.parseLong(time.get(1)) / 1_000;
    }

    private static long lastTime(String value) {
        return Long.parseLong(value.substring(value.length() - 13));
    }

    private QuorumMember member() {
        return backend.feature(QuorumMember.class).orElseThrow();
    }

    private StoredFormatScenario scenario() {
        return new StoredFormatScenario(backend, NAME);
    }
}
