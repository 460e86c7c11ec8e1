// SPDX-License-Identifier: Apache-2.0
package io.polylock.engine.internal.queue;

import io.polylock.engine.internal.lease.ActiveLease;
import io.polylock.spi.LockName;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * The leases that one manager holds, by the name of their lock. Readers are kept apart from writers, because a waiting writer
 * treats the readers of its own manager like those of another one. {@link WaitQueues} guards it.
 */
final class OwnLeases {

    private final Map<LockName, ActiveLease> writers = new HashMap<>();
    private final Map<LockName, Set<ActiveLease>> readers = new HashMap<>();

    void add(ActiveLease lease) {
        if (lease.slot().isRead()) {
            readers.computeIfAbsent(lease.request().name(), _ -> new HashSet<>(2))
                    .add(lease);
        } else {
            writers.put(lease.request().name(), lease);
        }
    }

    /** Returns false if the lease was removed before, or if a later lease of the same lock has replaced it. */
    boolean removeWriter(ActiveLease lease) {
        return writers.remove(lease.request().name(), lease);
    }

    void removeReader(ActiveLease lease) {
        readers.computeIfPresent(
                lease.request().name(), (_, group) -> group.remove(lease) && group.isEmpty() ? null : group);
    }

    boolean hasWriter(LockName name) {
        return writers.containsKey(name);
    }

    Optional<ActiveLease> writer(LockName name) {
        return Optional.ofNullable(writers.get(name));
    }

    int readerCount(LockName name) {
        return readers.getOrDefault(name, Set.of()).size();
    }
}
