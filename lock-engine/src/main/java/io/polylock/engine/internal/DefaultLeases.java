// SPDX-License-Identifier: Apache-2.0
package io.polylock.engine.internal;

import io.polylock.Lease;
import io.polylock.LeaseLostException;
import io.polylock.Leases;
import io.polylock.engine.internal.call.SeveralLocks;
import io.polylock.engine.internal.lease.LeaseHandle;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.List;

/** The result of {@code acquireAll}. Thread-safe. */
public final class DefaultLeases implements Leases {

    private final SeveralLocks severalLocks;
    private final List<LeaseHandle> leases;
    private final List<String> names;

    /** The leases are in the order of the sorted names. */
    DefaultLeases(SeveralLocks severalLocks, Collection<String> names, List<LeaseHandle> leases) {
        this.severalLocks = severalLocks;
        this.leases = List.copyOf(leases);
        this.names = List.copyOf(names);
    }

    @Override
    public List<Lease> all() {
        return Collections.unmodifiableList(leases);
    }

    @Override
    public Lease lease(String lockName) {
        int position = Collections.binarySearch(names, lockName);
        if (position < 0) {
            throw new IllegalArgumentException(
                    "lock '" + lockName + "' is not one of the locks that were acquired together: " + this);
        }
        return leases.get(position);
    }

    @Override
    public void close() {
        severalLocks.release(leases.reversed());
        List<LeaseLostException> losses = new ArrayList<>();
        for (LeaseHandle lease : leases.reversed()) {
            try {
                lease.throwIfLost();
            } catch (LeaseLostException e) {
                losses.add(e);
            }
        }
        if (!losses.isEmpty()) {
            LeaseLostException first = losses.removeFirst();
            losses.forEach(first::addSuppressed);
            throw first;
        }
    }

    @Override
    public String toString() {
        return leases.toString();
    }
}
