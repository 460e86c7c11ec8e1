// SPDX-License-Identifier: Apache-2.0
package io.polylock.redis;

import static io.polylock.servers.testing.Eventually.until;
import static io.polylock.servers.testing.HastyRequests.fresh;
import static io.polylock.servers.testing.TestRequests.token;
import static org.assertj.core.api.Assertions.assertThat;

import io.polylock.servers.RedisFaults;
import io.polylock.servers.RedisServer;
import io.polylock.servers.RedisServerOptions;
import io.polylock.servers.testing.TestRequests;
import io.polylock.spi.BackendUrl;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockRequest;
import io.polylock.spi.Ownership;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import redis.clients.jedis.RedisClient;
import redis.clients.jedis.params.ScanParams;
import redis.clients.jedis.resps.ScanResult;

/** The keys that unused locks leave on a server. */
@Tag("long")
class LeftKeysIT {

    private static final int CYCLES = 1_000_000;
    private static final int NAMES = 10_000;
    private static final int THREADS = 4;
    private static final Duration RETENTION = Duration.ofHours(1);
    private static final Duration PATIENCE = Duration.ofMinutes(2);

    @Test
    void unusedLocksLeaveOneKeyEachAndNoneAfterAnHour() throws Exception {
        try (RedisServer server = RedisFaults.serverWith(RedisServerOptions.DEFAULTS);
                RedisClient redis = RedisClient.create(server.host(), server.port());
                LockBackend backend =
                        new RedisLockBackendFactory().open(BackendUrl.parse(server.url() + "?retention=3600000"))) {
            redis.configSet("appendonly", "no");

            inParallel(backend, CYCLES / THREADS);

            List<String> left = keys(redis);
            System.out.printf("keys left after %,d cycles on %,d names: %,d%n", CYCLES, NAMES, left.size());
            assertThat(left).hasSize(NAMES).allMatch(key -> key.startsWith("polylock\u0001{"));
            long longest = left.stream().mapToLong(redis::pttl).max().orElseThrow();
            long shortest = left.stream().mapToLong(redis::pttl).min().orElseThrow();
            assertThat(shortest).as("the shortest TTL").isPositive();
            assertThat(longest)
                    .isLessThanOrEqualTo(RETENTION.plus(TestRequests.TTL).toMillis());

            RedisFaults.on(server, new RedisLockBackendTckIT.Simple()).jumpClock(RETENTION.plus(TestRequests.TTL));
            until(PATIENCE, () -> redis.dbSize() == 0);

            System.out.printf("keys left after retention: %,d%n", redis.dbSize());
        }
    }

    private static void inParallel(LockBackend backend, int cycles) throws Exception {
        ExecutorService threads = Executors.newFixedThreadPool(THREADS);
        try {
            List<Future<?>> all = new ArrayList<>();
            for (int i = 0; i < THREADS; i++) {
                int first = i;
                all.add(threads.submit(() -> cycle(backend, first, cycles)));
            }
            for (Future<?> each : all) {
                each.get(30, TimeUnit.MINUTES);
            }
        } finally {
            threads.shutdownNow();
        }
    }

    /** Acquires and releases the locks of one thread in turn. */
    private static void cycle(LockBackend backend, int first, int cycles) {
        for (int i = 0; i < cycles; i++) {
            LockRequest request = fresh("orders/" + (first + (long) i * THREADS) % NAMES);
            token(backend.tryAcquire(request));
            assertThat(backend.release(request)).isEqualTo(Ownership.HELD);
        }
    }

    private static List<String> keys(RedisClient redis) {
        List<String> keys = new ArrayList<>();
        String cursor = ScanParams.SCAN_POINTER_START;
        do {
            ScanResult<String> page = redis.scan(cursor, new ScanParams().count(1_000));
            keys.addAll(page.getResult());
            cursor = page.getCursor();
        } while (!cursor.equals(ScanParams.SCAN_POINTER_START));
        return keys;
    }
}
