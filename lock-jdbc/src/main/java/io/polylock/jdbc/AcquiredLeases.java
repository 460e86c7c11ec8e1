// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc;

import io.polylock.DistributedLock;
import io.polylock.Lease;
import io.polylock.LeaseLostException;
import io.polylock.Leases;
import io.polylock.LockManager;
import io.polylock.spi.LockClock;
import java.time.Duration;
import java.util.Collection;
import java.util.Collections;
import java.util.List;

/**
 * The leases that a call has acquired for one fenced transaction.
 *
 * @param restOfWait what the acquisition has left for the claim
 */
record AcquiredLeases(List<Lease> all, Duration restOfWait, Runnable release) implements AutoCloseable {

    static AcquiredLeases of(DistributedLock lock, Duration wait) throws InterruptedException {
        long startNanos = LockClock.system().nanoTime();
        Lease lease = lock.acquire(wait);
        return new AcquiredLeases(List.of(lease), rest(wait, startNanos), lease::close);
    }

    static AcquiredLeases of(LockManager locks, Collection<String> names, Duration wait) throws InterruptedException {
        long startNanos = LockClock.system().nanoTime();
        Leases leases = locks.acquireAll(names, wait);
        return new AcquiredLeases(leases.all(), rest(wait, startNanos), leases::close);
    }

    private static Duration rest(Duration wait, long startNanos) {
        return Collections.max(
                List.of(Duration.ZERO, wait.minusNanos(LockClock.system().nanoTime() - startNanos)));
    }

    /** Throws {@link LeaseLostException} with the cause that the manager knows, also for a lease that the fence does not confirm. */
    void requireHeld() {
        all.stream().filter(lease -> !lease.isHeld()).forEach(Lease::close);
    }

    @Override
    public void close() {
        try {
            release.run();
        } catch (LeaseLostException _) {
            // The transaction has been confirmed or rolled back, and the manager reports the loss.
        }
    }
}
