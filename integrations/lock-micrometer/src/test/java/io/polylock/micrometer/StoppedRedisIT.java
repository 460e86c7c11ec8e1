// SPDX-License-Identifier: Apache-2.0
package io.polylock.micrometer;

import static io.polylock.servers.testing.Eventually.until;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import io.polylock.DistributedLock;
import io.polylock.LockBackendException;
import io.polylock.LockManager;
import io.polylock.ManagerOptions;
import io.polylock.servers.RedisServer;
import io.polylock.servers.testing.TestManagers;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class StoppedRedisIT {

    private static final Duration LIMIT = Duration.ofSeconds(30);

    private final PrometheusMeterRegistry registry = new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);
    private final ManagerOptions options = TestManagers.OPTIONS.withListener(new PolylockMetrics(registry));

    @Test
    void callsThatFailAreCounted() throws Exception {
        try (RedisServer server = RedisServer.start();
                LockManager locks = LockManager.open(server.url(), options)) {
            DistributedLock lock = locks.lock("orders/42");
            lock.acquire(LIMIT).close();
            awaitSeries("acquired", 1);
            assertThat(registry.scrape()).contains(series("failed", 0));

            server.kill();
            assertThatThrownBy(lock::tryAcquire).isInstanceOf(LockBackendException.class);
            awaitSeries("failed", 1);
            assertThatThrownBy(() -> lock.acquire(Duration.ofMillis(100))).isInstanceOf(LockBackendException.class);
            awaitSeries("failed", 2);
        }
    }

    private void awaitSeries(String outcome, int count) {
        until(LIMIT, () -> registry.scrape().contains(series(outcome, count)));
    }

    private static String series(String outcome, int count) {
        return "polylock_acquire_seconds_count{lock=\"orders\",outcome=\"" + outcome + "\"} " + count;
    }
}
