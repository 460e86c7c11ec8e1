// SPDX-License-Identifier: Apache-2.0
package io.polylock;

import io.polylock.internal.call.SeveralLocks;
import io.polylock.internal.lease.LeaseHandle;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * The leases on several locks that were acquired together by {@link LockManager#acquireAll}. Thread-safe.
 *
 * <pre>{@code
 * try (Leases accounts = manager.acquireAll(List.of("accounts/1", "accounts/2"), Duration.ofSeconds(5))) {
 *     System.out.println(accounts.lease("accounts/1").fencingToken());
 * }
 * }</pre>
 */
public final class Leases implements AutoCloseable {

    private final SeveralLocks severalLocks;
    private final List<LeaseHandle> leases;
    private final Map<String, Lease> byName;

    Leases(SeveralLocks severalLocks, List<LeaseHandle> leases) {
        this.severalLocks = severalLocks;
        this.leases = List.copyOf(leases);
        this.byName = leases.stream().collect(Collectors.toMap(Lease::lockName, lease -> lease));
    }

    /** Returns the leases, sorted by the names of their locks. */
    public List<Lease> all() {
        return Collections.unmodifiableList(leases);
    }

    /**
     * Returns the lease on one of the locks.
     *
     * @param lockName the name of the lock
     * @throws IllegalArgumentException if the lock is not one of them
     */
    public Lease lease(String lockName) {
        return Optional.ofNullable(byName.get(lockName))
                .orElseThrow(() -> new IllegalArgumentException(
                        "lock '" + lockName + "' is not one of the locks that were acquired together: " + this));
    }

    /**
     * Releases all locks, the last one first. Like {@link Lease#close}, it throws if a lease was lost before, but only
     * after the releases. When missing answers have cost two timeouts of a request, the remaining locks are released in
     * the background, and a loss that only their release would find is not thrown.
     *
     * @throws LeaseLostException if a lease was lost; the losses of other leases are suppressed exceptions
     */
    @Override
    public void close() {
        List<LeaseHandle> reversed = new ArrayList<>(leases);
        Collections.reverse(reversed);
        severalLocks.release(reversed);
        List<LeaseLostException> losses = new ArrayList<>();
        for (LeaseHandle lease : reversed) {
            try {
                lease.throwIfLost();
            } catch (LeaseLostException e) {
                losses.add(e);
            }
        }
        if (!losses.isEmpty()) {
            LeaseLostException first = losses.get(0);
            losses.subList(1, losses.size()).forEach(first::addSuppressed);
            throw first;
        }
    }

    @Override
    public String toString() {
        return leases.toString();
    }
}
