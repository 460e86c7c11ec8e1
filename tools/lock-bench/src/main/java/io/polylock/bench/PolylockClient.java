// SPDX-License-Identifier: Apache-2.0
package io.polylock.bench;

import com.zaxxer.hikari.HikariDataSource;
import io.polylock.Lease;
import io.polylock.Leases;
import io.polylock.LockManager;
import io.polylock.LockMode;
import io.polylock.bench.LockClient.HeldLock;
import io.polylock.jdbc.JdbcLockBackend;
import io.polylock.redisson.RedissonLockBackend;
import java.time.Duration;
import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import org.redisson.api.RedissonClient;

/** Polylock with its default settings: renewal, fencing tokens and release signals. */
record PolylockClient(LockManager locks, Runnable closing)
        implements ReadWriteClient, Rush.Caller, PopularAccounts.Caller {

    private static final Duration LONGEST_WAIT = Duration.ofMinutes(1);

    private record HeldLease(Lease lease) implements HeldLock {
        @Override
        public void release() {
            lease.close();
        }

        @Override
        public OptionalLong token() {
            return lease.fencingToken();
        }
    }

    static LockClient open(String url) {
        return new PolylockClient(LockManager.open(url), () -> {});
    }

    /** Opens as many connections as the client of Redisson's own locks. */
    static LockClient throughRedisson(String url) {
        String pool = (url.contains("?") ? "&" : "?") + "pool=" + RedissonLockClient.CONNECTIONS;
        return open(url.replaceFirst("^redis", "redisson") + pool);
    }

    static LockClient onRedissonClient(String url) {
        RedissonClient client = RedissonLockClient.client(url);
        return new PolylockClient(
                LockManager.of(RedissonLockBackend.of(client)), () -> RedissonLockClient.shutDown(client));
    }

    static LockClient byJdbcUrl(String url) {
        return open(url + "&polylock.pool=" + SqlPools.CONNECTIONS);
    }

    static LockClient throughDataSource(String url) {
        HikariDataSource pool = SqlPools.open(url);
        return new PolylockClient(LockManager.of(JdbcLockBackend.of(pool)), pool::close);
    }

    @Override
    public HeldLock acquire(String name) throws InterruptedException {
        return new HeldLease(locks.lock(name).acquire(LONGEST_WAIT));
    }

    @Override
    public HeldLock acquireRead(String name) throws InterruptedException {
        return new HeldLease(locks.lock(name).withMode(LockMode.READ).acquire(LONGEST_WAIT));
    }

    CompletableFuture<Lease> acquireAsync(String name) {
        return locks.lock(name).acquireAsync(LONGEST_WAIT);
    }

    /** Holds a lock for work that is already complete. */
    CompletableFuture<?> callAsync(String name) {
        return locks.lock(name).callAsync(LONGEST_WAIT, lease -> CompletableFuture.completedFuture(name));
    }

    Leases acquireAll(List<String> names) throws InterruptedException {
        return locks.acquireAll(names, LONGEST_WAIT);
    }

    @Override
    public void runOrTimeOut(String name, Runnable work) throws InterruptedException {
        locks.lock(name).run(Duration.ofMillis(Rush.WAIT_MILLIS), lease -> work.run());
    }

    @Override
    public void runWithAll(List<String> names, Runnable work) throws InterruptedException {
        Leases leases = locks.acquireAll(names, PopularAccounts.WAIT);
        try (leases) {
            work.run();
        }
    }

    @Override
    public void close() {
        locks.close();
        closing.run();
    }
}
