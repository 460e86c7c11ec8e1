// SPDX-License-Identifier: Apache-2.0
package io.polylock.servers;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.polylock.spi.Acquisition;
import io.polylock.spi.BackendFeature;
import io.polylock.spi.Fencing;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockName;
import io.polylock.spi.LockRequest;
import io.polylock.spi.OwnerToken;
import io.polylock.spi.Ownership;
import io.polylock.tck.FaultInjector;
import io.polylock.tck.FaultInjector.Intervention;
import io.polylock.tck.FaultInjector.Pool;
import io.polylock.tck.FaultInjector.Way;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.opentest4j.TestAbortedException;
import redis.clients.jedis.exceptions.JedisConnectionException;

/** Checks the effect of each fault on the store, and that healing ends it. */
@Tag("tools")
class RedisFaultsIT {

    private static final Duration LIMIT = Duration.ofSeconds(10);
    private static final LockName NAME = new LockName("orders/42");
    private static final String KEY = "lock:orders/42";
    private static final long JITTER_MILLIS = 5_000;

    private static RedisServer server;
    private static FaultInjector faults;

    @BeforeAll
    static void start() {
        server = RedisServer.start(LocalPort::findFree, RedisFaults.OPTIONS, ClockPreload.find());
        faults = RedisFaults.on(server, new Plain());
    }

    @AfterEach
    void heal() {
        faults.heal();
        assertThat(ask("PING")).containsExactly("PONG");
        assertThat(ask("DBSIZE")).as("keys of other tests").isSubsetOf("0", "1");
        ask("FLUSHALL");
    }

    @AfterAll
    static void stop() {
        server.close();
    }

    @Test
    void pausesAndResumes() {
        try (RedisConnection connection = open()) {
            faults.pause();
            connection.send("PING");
            CompletableFuture<List<String>> answer = CompletableFuture.supplyAsync(connection::answer);
            assertThat(Await.within(Duration.ofMillis(150), answer::isDone)).isFalse();
            faults.resume();
            assertThat(answer.join()).containsExactly("PONG");
            faults.pause();
        }
    }

    @Test
    void killsAndHealsWithTheDataThatWasThere() {
        ask("SET", KEY, "mine", "PX", "60000");
        faults.kill();
        assertThatThrownBy(RedisFaultsIT::open).isInstanceOf(JedisConnectionException.class);
        faults.heal();
        assertThat(ask("GET", KEY)).containsExactly("mine");
    }

    @Test
    void restartsWithDataThatWentOnExpiring() {
        for (Runnable before : List.<Runnable>of(() -> {}, faults::pause, faults::kill)) {
            ask("SET", KEY, "mine", "PX", "60000");
            ask("SET", "short", "mine", "PX", "1");
            before.run();
            faults.restart();
            assertThat(ask("GET", KEY)).containsExactly("mine");
            assertThat(leftMillis()).isBetween(60_000 - JITTER_MILLIS, 59_999L);
            assertThat(ask("EXISTS", "short")).containsExactly("0");
        }
    }

    @Test
    void restartsWithoutData() {
        for (Runnable before : List.<Runnable>of(() -> {}, faults::pause, faults::kill)) {
            ask("SET", KEY, "mine");
            before.run();
            faults.restartEmpty();
            assertThat(ask("DBSIZE")).containsExactly("0");
        }
    }

    @Test
    void forgetsEverythingWhileConnectionsStay() {
        try (RedisConnection connection = open()) {
            connection.ask("SET", KEY, "mine");
            faults.forget();
            assertThat(connection.ask("DBSIZE")).containsExactly("0");
        }
    }

    @Test
    void movesTheClockOfARunningServer() {
        assumeTrue(server.hasMovableClock(), "no cc, or no redis-server that is linked dynamically");
        ask("SET", KEY, "mine", "PX", "60000");
        assertThat(offsetMillis()).isBetween(-JITTER_MILLIS, JITTER_MILLIS);

        faults.jumpClock(Duration.ofHours(-1));
        faults.jumpClock(Duration.ofMinutes(30));
        assertThat(offsetMillis()).isBetween(-1_800_000 - JITTER_MILLIS, -1_800_000 + JITTER_MILLIS);
        assertThat(leftMillis()).isBetween(1_860_000 - JITTER_MILLIS, 1_860_000L);

        faults.pause();
        faults.resume();
        faults.restart();
        assertThat(offsetMillis()).isBetween(-1_800_000 - JITTER_MILLIS, -1_800_000 + JITTER_MILLIS);

        faults.jumpClock(Duration.ofMinutes(32));
        assertThat(ask("EXISTS", KEY)).containsExactly("0");
        faults.restartEmpty();
        assertThat(offsetMillis()).isBetween(120_000 - JITTER_MILLIS, 120_000 + JITTER_MILLIS);

        faults.heal();
        assertThat(offsetMillis()).isBetween(-JITTER_MILLIS, JITTER_MILLIS);
    }

    @Test
    void doesNotOfferAClockThatItCannotMove() {
        try (RedisServer still = RedisServer.start(RedisFaults.OPTIONS)) {
            FaultInjector hooks = RedisFaults.on(still, new Plain());
            assertThatThrownBy(() -> hooks.jumpClock(Duration.ofHours(1))).isInstanceOf(TestAbortedException.class);
            hooks.heal();
        }
    }

    @Test
    void noticesThatABinaryLoadsNoLibrary(@TempDir Path directory) {
        Optional<ClockPreload> preload = ClockPreload.find();
        assumeTrue(preload.isPresent() && System.getProperty("os.name").equals("Linux"));
        Path clock = directory.resolve("clock");
        Path library = preload.orElseThrow().library();
        assertThat(new ClockPreload(library, RedisBinary.command()).isLoaded(clock))
                .isFalse();
        assertThat(preload.orElseThrow().isLoaded(clock)).isTrue();
    }

    @Test
    void agesALock() {
        ask("SET", KEY, "mine", "PX", "60000");
        faults.age(NAME, Duration.ofSeconds(20));
        assertThat(ask("GET", KEY)).containsExactly("mine");
        assertThat(leftMillis()).isBetween(40_000 - JITTER_MILLIS, 40_000L);
        faults.age(NAME, Duration.ofSeconds(50));
        assertThat(ask("EXISTS", KEY)).containsExactly("0");
        assertThatThrownBy(() -> faults.age(NAME, Duration.ofSeconds(1)))
                .isInstanceOf(IllegalStateException.class)
                .hasMessageContaining("no lock with a TTL");
    }

    @Test
    void leavesForeignValuesInThePlaceOfWhateverIsThere() {
        Map<String, List<String>> expected = Map.of(
                "a string without a TTL", List.of("string", "-1"),
                "an empty string", List.of("string", "-1"),
                "a list", List.of("list", "-1"),
                "a hash", List.of("hash", "-1"));
        List<Intervention> all = faults.foreignValues();
        assertThat(all)
                .extracting(Intervention::what)
                .containsAll(expected.keySet())
                .anyMatch(what -> what.contains("counter"));
        for (Intervention each : all) {
            ask("SET", KEY, "mine", "PX", "60000");
            ask("SET", "counter:" + KEY, "1 mine", "PX", "60000");

            each.act().accept(NAME);

            boolean atCounter = each.what().contains("counter");
            String key = atCounter ? "counter:" + KEY : KEY;
            assertThat(ask("EXISTS", atCounter ? KEY : "counter:" + KEY)).containsExactly("1");
            if (expected.containsKey(each.what())) {
                assertThat(List.of(ask("TYPE", key).get(0), ask("PTTL", key).get(0)))
                        .as(each.what())
                        .isEqualTo(expected.get(each.what()));
            }
            if (ask("TYPE", key).contains("string")) {
                assertThat(ask("GET", key)).as(each.what()).doesNotContain("mine", "1 mine");
            }
        }
        ask("FLUSHALL");
    }

    @Test
    void makesTheServerForgetScripts() {
        String digest = ask("SCRIPT", "LOAD", "return 1").get(0);
        faults.flushScripts();
        assertThat(ask("SCRIPT", "EXISTS", digest)).containsExactly("0");
    }

    static List<Intervention> refusals() {
        return faults.refusals();
    }

    @ParameterizedTest
    @MethodSource("refusals")
    void refusesWhatALockNeedsUntilHealed(Intervention refusal) {
        Map<String, String> codes = Map.of(
                "a read-only replica", "READONLY",
                "a replica without a connection to its master", "MASTERDOWN",
                "too few replicas", "NOREPLICAS",
                "out of memory", "OOM",
                "unable to save its data", "MISCONF",
                "still loading", "LOADING",
                "a user without permission", "NOPERM",
                "a password that the client does not have", "NOAUTH");
        assertThat(codes).containsKey(refusal.what());
        ask("SET", KEY, "mine", "PX", "60000");
        try (RedisConnection before = open()) {
            before.ask("PING");

            refusal.act().accept(NAME);

            String script = "return redis.call('set', KEYS[1], 'other', 'px', 60000)";
            for (int round = 0; round < 2; round++) {
                assertThatThrownBy(() -> ask("EVAL", script, "1", KEY)).hasMessageContaining(codes.get(refusal.what()));
            }
            if (refusal.what().contains("password")) {
                assertThatThrownBy(() -> before.ask("EVAL", script, "1", KEY))
                        .isInstanceOf(JedisConnectionException.class);
            } else {
                assertThatThrownBy(() -> before.ask("EVAL", script, "1", KEY))
                        .hasMessageContaining(codes.get(refusal.what()));
            }

            faults.heal();

            assertThat(ask("GET", KEY)).containsExactly("mine");
            assertThat(ask("EVAL", script, "1", KEY)).containsExactly("OK");
        }
    }

    @Test
    void healsAStateInWhichTheServerWasKilled() {
        ask("SET", KEY, "mine");
        for (Intervention each : faults.refusals()) {
            each.act().accept(NAME);
            faults.kill();
            faults.heal();
            assertThat(ask("GETSET", KEY, "mine")).as(each.what()).containsExactly("mine");
        }
    }

    @Test
    void breaksTheWayOfOneClient() {
        try (Way way = openWay();
                LockBackend near = way.backend();
                LockBackend other = new Plain().open(server.url())) {
            assertThat(way.backend()).isSameAs(near);
            way.holdNextRequest();
            near.release(request());
            until(() -> way.connections() == 1);
            assertThat(other.tryAcquire(request())).isInstanceOf(Acquisition.Granted.class);
            assertThat(ask("EXISTS", KEY)).containsExactly("1");
            way.letGo();
            until(() -> ask("EXISTS", KEY).contains("0"));

            way.holdNextReply();
            near.release(request());
            faults.heal();
            way.cut();
            until(() -> way.connections() == 0);
            until(() -> isBroken(near)); // the first write after a reset may still succeed
        }
    }

    private boolean isBroken(LockBackend client) {
        try {
            client.release(request());
            return false;
        } catch (JedisConnectionException broken) {
            return true;
        }
    }

    @Test
    void letsThroughWhatAnUnhealedLineHolds() {
        try (Way way = openWay();
                LockBackend near = way.backend()) {
            ask("SET", KEY, "mine");
            way.holdNextRequest();
            near.release(request());
            faults.heal();
            until(() -> ask("EXISTS", KEY).contains("0"));
        }
    }

    @Test
    void asksTheHarnessForAPool() {
        try (Pool pool = faults.exhaustPool()) {
            assertThat(pool.backend().toString()).contains(server.url());
        }
    }

    @Test
    void breaksNoServerButItsOwn() {
        assertThat(RedisFaults.on(new ExternalServer("redis://redis.example"), new Plain()))
                .isSameAs(FaultInjector.NONE);
        try (RedisServer unprepared = RedisServer.start()) {
            assertThatThrownBy(() -> RedisFaults.on(unprepared, new Plain()))
                    .isInstanceOf(IllegalArgumentException.class);
        }
    }

    /** Fails if the proxy does not see each operation of the client. The test kit would skip the test then. */
    private static Way openWay() {
        return assertDoesNotThrow(faults::openWay);
    }

    private static LockRequest request() {
        return new LockRequest(NAME, OwnerToken.random(), "test", Duration.ofMinutes(1), Duration.ofSeconds(2));
    }

    private static RedisConnection open() {
        return new RedisConnection(server.port(), LIMIT);
    }

    private static List<String> ask(String... words) {
        try (RedisConnection connection = open()) {
            return connection.ask(words);
        }
    }

    private static long leftMillis() {
        return Long.parseLong(ask("PTTL", KEY).get(0));
    }

    private static long offsetMillis() {
        List<String> time = ask("TIME");
        return Long.parseLong(time.get(0)) * 1_000 - Instant.now().toEpochMilli();
    }

    private static void until(BooleanSupplier condition) {
        assertThat(Await.within(LIMIT, condition)).isTrue();
    }

    /** A client with one connection, which does not wait for the release of {@link #NAME}, so that a test can hold it up. */
    private record Client(String url, RedisConnection connection) implements LockBackend {

        @Override
        public <T extends BackendFeature> Optional<T> feature(Class<T> type) {
            return BackendFeature.find(List.of(new Fencing() {}), type);
        }

        @Override
        public Acquisition tryAcquire(LockRequest request) {
            connection.ask("SET", KEY, "mine", "PX", "60000");
            return new Acquisition.Granted(OptionalLong.empty());
        }

        @Override
        public Ownership renew(LockRequest request) {
            connection.ask("PEXPIRE", KEY, "60000");
            return Ownership.HELD;
        }

        @Override
        public Ownership release(LockRequest request) {
            connection.send("DEL", KEY);
            if (!request.name().equals(NAME)) {
                connection.answer();
            }
            return Ownership.HELD;
        }

        @Override
        public void close() {
            connection.close();
        }
    }

    private record Plain() implements RedisBackendUnderTest {

        @Override
        public LockBackend open(String url) {
            return new Client(url, new RedisConnection(URI.create(url).getPort(), LIMIT));
        }

        @Override
        public Pool exhaust(String url) {
            LockBackend client = open(url);
            return new Pool() {
                @Override
                public LockBackend backend() {
                    return client;
                }

                @Override
                public void giveBack() {}

                @Override
                public void close() {
                    client.close();
                }
            };
        }

        @Override
        public String lockKey(LockName name) {
            return "lock:" + name.value();
        }

        @Override
        public String counterKey(LockName name) {
            return "counter:" + lockKey(name);
        }

        @Override
        public String counter(String token) {
            return token + " foreign";
        }
    }
}
