// SPDX-License-Identifier: Apache-2.0
package io.polylock.bench;

import io.polylock.DistributedLock;
import io.polylock.LockManager;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.redisson.api.RPermitExpirableSemaphore;
import org.redisson.api.RedissonClient;

/** A client for locks with several permits. */
interface Semaphores extends AutoCloseable {

    /** Returns the action that releases the permit; empty if the wait has ended without one. */
    Optional<Runnable> acquire(String name, int permits, Duration wait) throws InterruptedException;

    /** Does what a library needs before the first use of a name. */
    default void prepare(String name, int permits) {}

    @Override
    void close();

    static Semaphores ofPolylock(String url) {
        LockManager manager = LockManager.open(url);
        return new Semaphores() {
            @Override
            public Optional<Runnable> acquire(String name, int permits, Duration wait) throws InterruptedException {
                DistributedLock lock = manager.lock(name).withPermits(permits);
                return (wait.isZero() ? lock.tryAcquire() : Optional.of(lock.acquire(wait))).map(lease -> lease::close);
            }

            @Override
            public void close() {
                manager.close();
            }
        };
    }

    /** Redisson's semaphore whose permits expire, with the default TTL of Polylock. It does not renew them. */
    static Semaphores ofRedisson(String url) {
        RedissonClient client = RedissonLockClient.client(url);
        return new Semaphores() {
            @Override
            public void prepare(String name, int permits) {
                client.getPermitExpirableSemaphore(name).trySetPermits(permits);
            }

            @Override
            public Optional<Runnable> acquire(String name, int permits, Duration wait) throws InterruptedException {
                RPermitExpirableSemaphore semaphore = client.getPermitExpirableSemaphore(name);
                return Optional.ofNullable(semaphore.tryAcquire(wait.toMillis(), 30_000, TimeUnit.MILLISECONDS))
                        .map(id -> () -> semaphore.release(id));
            }

            @Override
            public void close() {
                client.shutdown(0, 2, TimeUnit.SECONDS);
            }
        };
    }
}
