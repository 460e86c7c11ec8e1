// SPDX-License-Identifier: Apache-2.0
package io.polylock.redisson;

import static io.polylock.redisson.Format1Client.CHANNEL;
import static io.polylock.redisson.Format1Client.COMPANION;
import static io.polylock.redisson.Format1Client.LOCK;
import static io.polylock.redisson.Format1Client.OWNER;
import static io.polylock.servers.testing.Eventually.until;
import static io.polylock.servers.testing.StoredFormatScenario.HOUR;
import static io.polylock.servers.testing.StoredFormatScenario.assertAnHour;
import static io.polylock.servers.testing.TestRequests.by;
import static io.polylock.servers.testing.TestRequests.contended;
import static io.polylock.servers.testing.TestRequests.fresh;
import static io.polylock.servers.testing.TestRequests.granted;
import static io.polylock.servers.testing.TestRequests.token;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import io.polylock.servers.RedisServer;
import io.polylock.servers.testing.JedisClients;
import io.polylock.servers.testing.Readers;
import io.polylock.servers.testing.RecordingSignalListener;
import io.polylock.servers.testing.StoredFormatScenario;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockName;
import io.polylock.spi.LockRequest;
import io.polylock.spi.OwnerToken;
import io.polylock.spi.Ownership;
import io.polylock.spi.ReleaseSignals;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.assertj.core.api.InstanceOfAssertFactories;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import redis.clients.jedis.CommandArguments;
import redis.clients.jedis.Connection;
import redis.clients.jedis.DefaultJedisClientConfig;
import redis.clients.jedis.HostAndPort;
import redis.clients.jedis.Protocol.Command;
import redis.clients.jedis.RedisClient;
import redis.clients.jedis.RedisProtocol;
import redis.clients.jedis.util.SafeEncoder;

/** During a rolling deployment clients of format version 1 and of this version share a Redis. */
@Timeout(60)
class StoredFormatIT {

    private static final String OTHER_OWNER = "fedcba98-7654-3210-fedc-ba9876543210:0";

    /** The timeout for steps that must succeed. It is long, because the tests run on busy machines. */
    private static final Duration LIMIT = Duration.ofSeconds(30);

    private static RedisServer server;
    private static RedisClient redis;
    private static Format1Client format1;
    private static LockBackend backend;

    private final LockRequest request = new LockRequest(
            new LockName(LOCK), OwnerToken.of("0123456789abcdef0123456789abcdef"), "worker-8", HOUR, LIMIT);
    private final LockRequest secondReader = by(
                    OwnerToken.of("fedcba9876543210fedcba9876543210"), LOCK, HOUR.multipliedBy(2))
            .withAnswerWithin(request.answerWithin());

    @BeforeAll
    static void start() {
        server = RedisServer.start();
        redis = JedisClients.pooled(server);
        format1 = new Format1Client(redis);
        backend = RedissonFixture.openWithAnHourOfRetention(server.url());
        granted(backend, fresh("connected"));
    }

    @AfterAll
    static void stop() {
        backend.close();
        redis.close();
        server.close();
    }

    @BeforeEach
    void empty() {
        redis.flushAll();
    }

    @Test
    void aLockHeldInFormat1IsRefusedAndItsHolderIsShown() {
        scenario().assertRefusedAndHolderShown(token -> format1.hold(HOUR.toMillis(), token));
    }

    @Test
    void anExpiredLockOfFormat1IsGrantedWithALargerToken() {
        scenario().assertGrantedWithNextToken(token -> {
            format1.hold(1, token);
            until(LIMIT, () -> !redis.exists(LOCK));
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

        assertThat(format1.renewForTwoHours(OTHER_OWNER)).isEqualTo(-1L);
        assertThat(format1.release(OTHER_OWNER)).isEqualTo(-1L);

        assertThat(redis.pttl(LOCK)).isLessThanOrEqualTo(HOUR.toMillis());
        assertThat(backend.release(request)).isEqualTo(Ownership.HELD);
    }

    @Test
    void aReleaseAndTheStartAndEndOfAGroupWakeAWaitingClientOfFormat1() {
        token(backend.tryAcquire(request));
        DefaultJedisClientConfig config =
                JedisClients.config().protocol(RedisProtocol.RESP2).build();
        try (Connection waiting = new Connection(new HostAndPort(server.host(), server.port()), config)) {
            waiting.sendCommand(Command.SUBSCRIBE, CHANNEL);
            assertThat(waiting.getOne()).as("confirmation").isNotNull();

            assertThat(backend.release(request)).isEqualTo(Ownership.HELD);

            assertThat(SafeEncoder.encodeObject(waiting.getOne())).isEqualTo(List.of("message", CHANNEL, "0"));

            token(readers().tryAcquire(request));
            assertThat(SafeEncoder.encodeObject(waiting.getOne())).isEqualTo(List.of("message", CHANNEL, "0"));
            assertThat(readers().release(request)).isEqualTo(Ownership.HELD);
            assertThat(SafeEncoder.encodeObject(waiting.getOne())).isEqualTo(List.of("message", CHANNEL, "0"));
        }
    }

    @Test
    void aReleaseInFormat1WakesAWaitingClientOfThisVersion() {
        Runnable release = () -> assertThat(format1.release(OWNER))
                .as("released, and one client received the signal")
                .isEqualTo(2L);

        scenario().assertWokenByRelease(token -> format1.hold(HOUR.toMillis(), token), release);
    }

    /** A name, its companion without the prefix, and its channel without the prefix. */
    static List<Arguments> names() {
        String longest = "\uD83D\uDD12".repeat(255);
        return List.of(
                arguments("orders/42", "{orders/42}", "{orders/42}"),
                arguments("Zürich/ключ", "{Zürich/ключ}", "{Zürich/ключ}"),
                arguments("a{b}c", "{b}a{b}c", "a{b}c"),
                arguments("a{b", "{a{b}", "a{b"),
                arguments("a}b", "{4w2}a}b", "{a}b}"),
                arguments(longest, "{" + longest + "}", "{" + longest + "}"));
    }

    @ParameterizedTest
    @MethodSource("names")
    void theKeysAndTheChannelOfALockAreThoseOfFormat1(String name, String companion, String channel) {
        token(backend.tryAcquire(fresh(name)));
        assertThat(redis.keys("*")).containsExactlyInAnyOrder(name, "polylock\u0003" + companion);

        try (ReleaseSignals.Subscription waiting =
                RecordingSignalListener.watch(backend, name, new RecordingSignalListener())) {
            assertThat(waiting).isNotNull();
            Object channels = redis.executeCommand(new CommandArguments(Command.PUBSUB).add("CHANNELS"));
            assertThat(SafeEncoder.encodeObject(channels))
                    .asInstanceOf(InstanceOfAssertFactories.LIST)
                    .contains("redisson_lock__channel:" + channel);
        }
    }

    @Test
    void theValuesOfALockAreThoseOfFormat1() {
        long token = token(backend.tryAcquire(request));

        assertThat(redis.hgetAll(LOCK)).isEqualTo(Map.of("01234567-89ab-cdef-0123-456789abcdef:0", "1"));
        assertThat(redis.get(COMPANION)).isEqualTo(token + " 01234567 worker-8");
        assertAnHour(Duration.ofMillis(redis.pttl(LOCK)));
        assertAnHour(Duration.ofMillis(redis.pttl(COMPANION)).minus(HOUR));
    }

    @Test
    void theValuesOfAGroupOfReadersAreFixed() {
        long before = serverMillis();
        long token = token(readers().tryAcquire(request));
        token(readers().tryAcquire(secondReader));

        assertThat(redis.hkeys(LOCK)).containsExactly("01234567-0000-0000-0000-000000000000:0");
        String value = redis.hvals(LOCK).get(0);
        assertThat(value)
                .matches("0123456789abcdef0123456789abcdef=[0-9]{13} fedcba9876543210fedcba9876543210=[0-9]{13}");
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
        assertThat((Long) format1.release(OWNER)).isPositive();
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

    private StoredFormatScenario scenario() {
        return new StoredFormatScenario(backend, LOCK);
    }
}
