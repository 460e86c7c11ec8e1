// SPDX-License-Identifier: Apache-2.0
package io.polylock.engine.internal.support;

import io.polylock.spi.Deadline;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;

/**
 * Limits how many connections of a pool requests that acquire or inspect locks may use at a time. The remaining connections serve
 * renewals and releases, which would otherwise wait behind many requests for one contended lock until their leases expire.
 * Thread-safe.
 */
public final class AcquireLimiter {

    private static final int MOST_RESERVED = 4;

    private final Semaphore permits;

    private AcquireLimiter(int permits) {
        this.permits = new Semaphore(permits, true);
    }

    /**
     * Reserves a quarter of the connections, at least one and at most four. A pool of one connection reserves none.
     *
     * @param connections the largest number of connections, or a negative number if there is no limit
     */
    public static AcquireLimiter forPool(int connections) {
        return new AcquireLimiter(connections < 0 ? Integer.MAX_VALUE : unreserved(connections));
    }

    /** The number of connections that {@link #forPool} does not reserve. */
    public static int unreserved(int connections) {
        int reserved = Math.clamp(connections / 4, 1, MOST_RESERVED);
        return Math.max(1, connections - reserved);
    }

    /** Takes a permit, which {@link #leave} returns. Returns false if none was free before the deadline. */
    public boolean tryEnter(Deadline deadline) throws InterruptedException {
        return permits.tryAcquire() || permits.tryAcquire(deadline.remainingNanos(), TimeUnit.NANOSECONDS);
    }

    public void leave() {
        permits.release();
    }
}
