// SPDX-License-Identifier: Apache-2.0
package io.polylock;

import java.util.List;

/**
 * The leases on several locks that were acquired together by {@link LockManager#acquireAll}. Thread-safe.
 *
 * <pre>{@code
 * try (Leases accounts = manager.acquireAll(List.of("accounts/1", "accounts/2"), Duration.ofSeconds(5))) {
 *     System.out.println(accounts.lease("accounts/1").fencingToken());
 * }
 * }</pre>
 */
public interface Leases extends AutoCloseable {

    /** Returns the leases, sorted by the names of their locks. */
    List<Lease> all();

    /**
     * Returns the lease on one of the locks.
     *
     * @param lockName the name of the lock
     * @throws IllegalArgumentException if the lock is not one of them
     */
    Lease lease(String lockName);

    /**
     * Releases all locks, the last one first. Like {@link Lease#close}, it throws if a lease was lost before, but only
     * after the releases. When missing answers have cost two timeouts of a request, the remaining locks are released in
     * the background, and a loss that only their release would find is not thrown.
     *
     * @throws LeaseLostException if a lease was lost; the losses of other leases are suppressed exceptions
     */
    @Override
    void close();
}
