// SPDX-License-Identifier: Apache-2.0
package io.polylock.checks;

import static org.assertj.core.api.Assertions.assertThat;

import io.polylock.Lease;
import io.polylock.LockManager;
import io.polylock.LockMode;
import io.polylock.servers.PostgresServer;
import io.polylock.servers.RedisServer;
import io.polylock.servers.testing.Eventually;
import io.polylock.servers.testing.TestManagers;
import io.polylock.spi.LockName;
import io.polylock.spi.ReleaseSignals;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A manager polls behind a holder that sends no release signal, and only there. */
@Tag("gate")
class ForeignHoldersIT {

    private static final Duration PATIENCE = Duration.ofSeconds(30);

    @Test
    void onRedis() throws InterruptedException {
        try (RedisServer redis = RedisServer.start()) {
            redis.ask("SET", "lock:foreign", "0123456789abcdef0123456789abcdef", "PX", "600000");
            redis.ask("HSET", "foreign", "mode", "read", "a reader of an RReadWriteLock", "1");
            redis.ask("PEXPIRE", "foreign", "600000");
            for (LockMode mode : LockMode.values()) {
                assertKnowsForeignHolders(redis.url(), mode);
                assertKnowsForeignHolders(redis.url().replace("redis:", "redisson:"), mode);
            }
        }
    }

    @Test
    void anRLockSignalsItsReleaseAndNeedsNoFastPoll() throws InterruptedException {
        try (RedisServer redis = RedisServer.start();
                LockManager locks = TestManagers.open(redis.url().replace("redis:", "redisson:"))) {
            redis.ask("HSET", "plain", UUID.randomUUID() + ":1", "1");
            redis.ask("PEXPIRE", "plain", "600000");

            assertThat(locks.lock("plain").tryAcquire()).isEmpty();

            assertThat(locks.feature(ReleaseSignals.class).orElseThrow().hasForeignHolder(new LockName("plain")))
                    .isFalse();
        }
    }

    @Test
    void onPostgreSql() throws InterruptedException, SQLException {
        try (PostgresServer server = PostgresServer.start();
                Connection admin = server.connectAsAdmin();
                Statement sql = admin.createStatement()) {
            try (LockManager first = TestManagers.open(server.url() + "&polylock.createTable=true")) {
                first.lock("foreign").acquire(PATIENCE).close();
            }
            sql.execute("UPDATE polylock SET owner = 'old program', expires_at = now() + interval '10 min'");
            assertKnowsForeignHolders(server.url(), LockMode.WRITE);
        }
    }

    private static void assertKnowsForeignHolders(String url, LockMode mode) throws InterruptedException {
        try (LockManager locks = TestManagers.open(url);
                Lease own = locks.lock("own").acquire(PATIENCE)) {
            ReleaseSignals signals = locks.feature(ReleaseSignals.class).orElseThrow();
            assertThat(locks.lock(own.lockName()).withMode(mode).tryAcquire()).isEmpty();
            assertThat(signals.hasForeignHolder(new LockName("own"))).isFalse();

            CompletableFuture<Lease> waiting =
                    locks.lock("foreign").withMode(mode).acquireAsync(PATIENCE);
            Eventually.until(PATIENCE, () -> signals.hasForeignHolder(new LockName("foreign")));
            assertThat(waiting.cancel(false)).isTrue();
        }
    }
}
