// SPDX-License-Identifier: Apache-2.0
package io.polylock.redis;

import static io.polylock.servers.testing.TestRequests.ANSWER_WITHIN;
import static io.polylock.servers.testing.TestRequests.fresh;
import static io.polylock.servers.testing.TestRequests.token;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.polylock.redis.internal.script.RedisKeys;
import io.polylock.redis.internal.script.Script;
import io.polylock.redis.internal.script.ScriptCalls;
import io.polylock.servers.RedisServer;
import io.polylock.servers.testing.JedisClients;
import io.polylock.spi.BackendUrl;
import io.polylock.spi.Handover;
import io.polylock.spi.Inspection;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockRequest;
import io.polylock.spi.Ownership;
import io.polylock.spi.support.Retention;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import redis.clients.jedis.Jedis;

/** The expiry of the key that keeps the last fencing token. */
class CompanionKeyIT {

    private static final String COMPANION = RedisKeys.companion("lock:job");

    private final RedisServer server = RedisServer.start();
    private final Jedis redis = JedisClients.single(server);
    private final LockBackend backend =
            new RedisLockBackendFactory().open(BackendUrl.parse(server.url() + "?retention=3600000"));
    private final LockRequest week = fresh("job", Duration.ofDays(7));

    @AfterEach
    void close() {
        backend.close();
        redis.close();
        server.close();
    }

    @ParameterizedTest
    @ValueSource(strings = {"release", "revoke", "hand-over"})
    void expiresAnHourAfterALeaseThatEndedEarly(String end) {
        token(backend.tryAcquire(week));

        switch (end) {
            case "release" -> backend.release(week.withTtl(Duration.ofSeconds(1)));
            case "revoke" -> backend.feature(Inspection.class).orElseThrow().revoke(week.name(), ANSWER_WITHIN);
            default -> token(backend.feature(Handover.class).orElseThrow().handOver(week.owner(), fresh("job")));
        }

        assertThat(minutesLeft()).isBetween(59L, 61L);
    }

    @Test
    void outlastsATokenThatIsAheadOfTheClock() {
        long inTwoHours = (Long.parseLong(redis.time().get(0)) + 7_200) * 1_000_000;
        redis.set(COMPANION, inTwoHours + " 01234567 label");
        token(backend.tryAcquire(week));

        backend.release(week);

        assertThat(minutesLeft()).isBetween(179L, 180L);
        assertThat(token(backend.tryAcquire(week))).isEqualTo(inTwoHours + 2);
    }

    @Test
    void staysAfterAReleaseByAnotherOwnerAndIfItsValueIsForeign() {
        token(backend.tryAcquire(week));
        backend.release(fresh("job"));
        assertThat(minutesLeft()).isGreaterThan(week.ttl().toMinutes());

        redis.setrange(COMPANION, 0, "foreign");
        assertThat(backend.release(week)).isEqualTo(Ownership.HELD);
        assertThat(minutesLeft()).isGreaterThan(week.ttl().toMinutes());
    }

    /** Redis 7.2.4 writes a round Lua number with an exponent, and then refuses it as a TTL. */
    @Test
    void scriptsPassLargeNumbersAsText() {
        String strict = """
                local function strict(send)
                  return function(...)
                    for _, argument in ipairs({...}) do
                      assert(type(argument) ~= 'number' or argument <= 10000, 'a large number is passed to ' .. (...))
                    end
                    return send(...)
                  end
                end
                local redis = {call = strict(redis.call), pcall = strict(redis.pcall)}
                """;
        ScriptCalls calls = new ScriptCalls(new RedisKeys("lock:", Retention.DEFAULT));
        for (Script.Call call : List.of(
                calls.acquire(week, Optional.empty()),
                calls.join(week, Optional.empty(), Optional.empty()),
                calls.renew(List.of(week.withTtl(Duration.ofHours(249)))),
                calls.watch(week.name(), "polylock:test"),
                calls.release(week, Optional.empty()))) {
            assertThat(redis.eval(strict + new String(call.script().text(), UTF_8), call.keys(), call.arguments()))
                    .isNotNull();
        }
    }

    private long minutesLeft() {
        return Duration.ofMillis(redis.pttl(COMPANION)).toMinutes();
    }
}
