// SPDX-License-Identifier: Apache-2.0
package io.polylock.redis;

import static io.polylock.redis.FencedWrites.Result.OUTDATED;
import static io.polylock.redis.FencedWrites.Result.WRITTEN;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.polylock.Lease;
import io.polylock.LeaseLostException;
import io.polylock.LockManager;
import io.polylock.redis.FencedWrites.Result;
import io.polylock.servers.RedisServer;
import io.polylock.servers.testing.JedisClients;
import io.polylock.servers.testing.TestManagers;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import redis.clients.jedis.RedisClient;
import redis.clients.jedis.exceptions.JedisDataException;

/** {@link FencedWrites} on a real server. */
class FencedWritesIT {

    private static final Path ROOT = Path.of(System.getProperty("polylock.root", ".."));
    private static final String KEY = "order:42";

    private static RedisServer server;
    private static RedisClient client;
    private static FencedWrites writes;

    @BeforeAll
    static void start() {
        server = RedisServer.start();
        client = JedisClients.pooled(server);
        writes = FencedWrites.through(client);
    }

    @AfterAll
    static void stop() {
        client.close();
        server.close();
    }

    @BeforeEach
    void empty() {
        client.flushAll();
    }

    @ParameterizedTest
    @CsvSource({
        "1, 2",
        "9, 10",
        "99, 100",
        "9007199254740992, 9007199254740993",
        "9223372036854775806, 9223372036854775807"
    })
    void refusesAnOlderTokenThatDiffersInTheLastDigit(long older, long newer) {
        assertThat(put("first", older)).isEqualTo(WRITTEN);
        assertThat(put("second", newer)).isEqualTo(WRITTEN);
        assertThat(put("again", newer)).isEqualTo(WRITTEN);

        assertThat(put("late", older)).isEqualTo(OUTDATED);

        assertThat(client.hgetAll(KEY))
                .isEqualTo(Map.of("state", "again", FencedWrites.TOKEN_FIELD, Long.toString(newer)));
    }

    @Test
    void doesNotChangeOtherFields() {
        client.hset(KEY, "owner", "me");

        assertThat(put("paid", 7)).isEqualTo(WRITTEN);
        assertThat(client.hget(KEY, "owner")).isEqualTo("me");
    }

    @Test
    void doesNotChangeAForeignValue() {
        client.set(KEY, "foreign");
        assertThatThrownBy(() -> put("paid", 7))
                .isInstanceOf(JedisDataException.class)
                .hasMessageContaining("WRONGTYPE");
        assertThat(client.get(KEY)).isEqualTo("foreign");

        client.del(KEY);
        client.hset(KEY, FencedWrites.TOKEN_FIELD, "many");
        assertThatThrownBy(() -> put("paid", 7))
                .isInstanceOf(JedisDataException.class)
                .hasMessageContaining("decimal");
        assertThat(client.hgetAll(KEY)).isEqualTo(Map.of(FencedWrites.TOKEN_FIELD, "many"));
    }

    @Test
    void rejectsInvalidArguments() {
        assertThatThrownBy(() -> put("x", 0)).hasMessage("a fencing token must be positive but was 0");
        assertThatThrownBy(() -> writes.put(KEY, Map.of(), 1)).hasMessageContaining("1 to 1000 fields but has 0");
        assertThatThrownBy(() -> writes.put(KEY, Map.of(FencedWrites.TOKEN_FIELD, "9"), 1))
                .hasMessageContaining("reserved for the token");
    }

    @Test
    void refusesAHolderThatWasPausedUntilItsLeaseEnded() throws Exception {
        try (LockManager locks = TestManagers.of(RedisLockBackend.of(client));
                Lease late = locks.lock("orders/42")
                        .withTtl(Duration.ofMillis(300))
                        .withoutRenewal()
                        .acquire(Duration.ofSeconds(30))) {
            CountDownLatch over = new CountDownLatch(1);
            late.onLost(cause -> over.countDown());
            assertThat(over.await(30, TimeUnit.SECONDS)).isTrue();
            try (Lease successor = locks.lock("orders/42").acquire(Duration.ofSeconds(30))) {
                assertThat(pay(client, successor)).isEqualTo(WRITTEN);
                client.hset(KEY, "state", "shipped");

                assertThat(pay(client, late)).isEqualTo(OUTDATED);
            }
            assertThat(client.hget(KEY, "state")).isEqualTo("shipped");
        } catch (LeaseLostException asItMust) {
            assertThat(asItMust).hasMessageContaining("orders/42");
        }
    }

    @Test
    void thePageShowsTheCodeThatRuns() throws IOException {
        String page = Files.readString(ROOT.resolve("docs/backends/redis.md"));
        String source =
                Files.readString(ROOT.resolve("lock-redis-simple/src/test/java/io/polylock/redis/FencedWritesIT.java"));
        String marked =
                source.substring(source.indexOf("// snippet: fenced\n") + 19, source.indexOf("        // end\n"));

        assertThat(page).contains("```java\n" + marked.indent(-8) + "```\n");
        assertThat(page).contains("```lua\n" + FencedWrites.SCRIPT + "```\n");
    }

    private static Result pay(RedisClient client, Lease lease) {
        // snippet: fenced
        FencedWrites orders = FencedWrites.through(client);
        Result result = orders.put(
                "order:42", Map.of("state", "paid"), lease.fencingToken().orElseThrow());
        // end
        return result;
    }

    private static Result put(String state, long token) {
        return writes.put(KEY, Map.of("state", state), token);
    }
}
