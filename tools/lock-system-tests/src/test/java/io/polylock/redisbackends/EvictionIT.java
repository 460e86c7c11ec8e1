// SPDX-License-Identifier: Apache-2.0
package io.polylock.redisbackends;

import static io.polylock.servers.testing.Eventually.until;
import static io.polylock.servers.testing.TestRequests.answered;
import static io.polylock.servers.testing.TestRequests.failure;
import static io.polylock.servers.testing.TestRequests.fresh;
import static io.polylock.servers.testing.TestRequests.token;
import static org.assertj.core.api.Assertions.assertThat;

import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.servers.LogCapture;
import io.polylock.servers.RedisServer;
import io.polylock.spi.LockBackend;
import java.time.Duration;
import java.util.logging.Level;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** A full server that evicts locks grants none. */
@Tag("gate")
@ParameterizedClass
@EnumSource
class EvictionIT {

    private static final Duration LIMIT = Duration.ofSeconds(30);
    private static final String NAME = "orders/42";
    private static final String REMEDY = "evictable=true";

    private final RedisBackend kind;

    @AutoClose
    private final RedisServer server = RedisServer.start();

    EvictionIT(RedisBackend kind) {
        this.kind = kind;
    }

    @Test
    void anEvictedLockGetsNoSecondHolderUntilMemoryIsFree() {
        try (LockBackend holder = kind.open(server.url());
                LockBackend rival = kind.open(server.url())) {
            token(holder.tryAcquire(fresh(NAME)));
            fill("volatile-lru", "");
            evictAndLeaveRoom();
            assertThat(server.ask("EXISTS", kind.key(NAME))).containsExactly("0");

            assertThat(failure(() -> rival.tryAcquire(fresh(NAME)))).hasMessageContaining(REMEDY);
            LockBackendException known = failure(() -> rival.tryAcquire(fresh(NAME)));
            assertThat(known).hasMessageContaining(REMEDY);
            assertThat(known.outcome()).isEqualTo(Outcome.NOT_APPLIED);

            server.ask("CONFIG", "SET", "maxmemory", "1gb");
            token(answered(() -> rival.tryAcquire(fresh("free"))));
        }
    }

    /** The facts of the backend are fresh, and show no eviction yet. */
    @Test
    void theFirstEvictionIsNoticedAtOnce() {
        fill("volatile-lru", "");
        try (LockBackend backend = kind.open(server.url())) {
            token(backend.tryAcquire(fresh(NAME)));
            evictAndLeaveRoom();
            assertThat(failure(() -> backend.tryAcquire(fresh(NAME)))).hasMessageContaining(REMEDY);
        }
    }

    @ParameterizedTest
    @CsvSource({"volatile-lru, ', \"ex\", 3600', ''", "allkeys-lru, '', ''", "allkeys-lfu, '', ?evictable=true"})
    void anOrdinaryLruCacheAndAnAcceptedRiskGrantLocks(String policy, String ttl, String options) {
        fill(policy, ttl);
        evictAndLeaveRoom();
        try (LockBackend backend = kind.open(server.url() + options)) {
            token(backend.tryAcquire(fresh(NAME)));
        }
    }

    @ParameterizedTest
    @CsvSource({
        "0, allkeys-lfu, 0",
        "64mb, noeviction, 0",
        "64mb, allkeys-lru, 0",
        "64mb, volatile-lru, 1",
        "64mb, allkeys-lfu, 1"
    })
    void theLogWarnsOnceOfAPolicyThatCanLeadToARefusal(String limit, String policy, int warnings) {
        server.ask("CONFIG", "SET", "maxmemory", limit);
        server.ask("CONFIG", "SET", "maxmemory-policy", policy);
        try (LogCapture log = LogCapture.of(Level.WARNING);
                LockBackend backend = kind.open(server.url())) {
            token(backend.tryAcquire(fresh("one")));
            token(backend.tryAcquire(fresh("two")));
            assertThat(log.messages())
                    .filteredOn(message -> message.contains(policy))
                    .hasSize(warnings);
        }
    }

    /** Leaves the server 97 % full. */
    private void fill(String policy, String ttl) {
        server.ask(
                "EVAL",
                "for i = 1, 2000 do redis.call('set', 'cache:' .. i, string.rep('x', 10000)" + ttl + ") end return 0",
                "0");
        server.ask("CONFIG", "SET", "maxmemory-policy", policy);
        server.ask("CONFIG", "SET", "maxmemory", Long.toString(number("used_memory") * 100 / 97));
    }

    private void evictAndLeaveRoom() {
        long limit = number("maxmemory");
        server.ask("CONFIG", "SET", "maxmemory", Long.toString(number("used_memory") - 100_000));
        until(LIMIT, () -> number("evicted_keys") > 0);
        server.ask("CONFIG", "SET", "maxmemory", Long.toString(limit));
    }

    private long number(String name) {
        return Long.parseLong(server.ask("INFO").getFirst().replaceFirst("(?s).*\n" + name + ":([0-9]+).*", "$1"));
    }
}
