// SPDX-License-Identifier: Apache-2.0
package io.polylock.spring.internal.call;

import io.polylock.Lease;
import io.polylock.spring.Locked;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.List;

/** The leases of one {@link Locked} call: at least one. */
public record CallLeases(List<Lease> all) {

    /** Selects the leases with these names. */
    public static CallLeases of(List<HeldLocks> locks, Collection<String> names) {
        List<Lease> all = new ArrayList<>(names.size());
        for (HeldLocks several : locks) {
            for (String name : names) {
                several.leaseOf(name).ifPresent(all::add);
            }
        }
        return new CallLeases(Collections.unmodifiableList(all));
    }

    public Lease only() {
        if (all.size() > 1) {
            throw new IllegalStateException("this @Locked method holds several locks: name one of them, as in get(\""
                    + all.getFirst().lockName() + "\")");
        }
        return all.getFirst();
    }

    public Lease named(String lockName) {
        return all.stream()
                .filter(lease -> lease.lockName().equals(lockName))
                .findFirst()
                .orElseThrow(() -> new IllegalStateException("this @Locked method does not hold lock '" + lockName
                        + "', but " + all.stream().map(Lease::lockName).toList()));
    }
}
