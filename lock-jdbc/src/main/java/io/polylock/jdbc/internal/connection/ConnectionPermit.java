// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.connection;

import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * A permit for one process of the server. It returns to the semaphore when every holder has released it: a statement that was abandoned
 * keeps the process busy until it is cancelled. Thread-safe.
 */
public final class ConnectionPermit {

    private final Semaphore semaphore;
    private final AtomicInteger holders = new AtomicInteger(1);

    /**
     * Creates a permit with one holder.
     *
     * @param semaphore from which one permit was taken
     */
    public ConnectionPermit(Semaphore semaphore) {
        this.semaphore = semaphore;
    }

    /** Adds a holder. Only a holder may call this. */
    void share() {
        holders.incrementAndGet();
    }

    /** Removes a holder. Each holder calls this once. */
    void release() {
        if (holders.decrementAndGet() == 0) {
            semaphore.release();
        }
    }
}
