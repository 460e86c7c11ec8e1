// SPDX-License-Identifier: Apache-2.0
package io.polylock.engine.internal.undo;

import io.polylock.spi.LockName;
import io.polylock.spi.OwnerToken;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;

/** The undos that have not ended, at most one for each owner token. {@link UndoQueue} guards it. */
final class RunningUndos {

    private final Map<OwnerToken, Undo> byOwner = new LinkedHashMap<>();
    private final Map<LockName, Set<Undo>> byLock = new HashMap<>();
    private final Map<String, Integer> countByServer = new HashMap<>();

    void add(Undo undo) {
        byOwner.put(undo.request.owner(), undo);
        byLock.computeIfAbsent(undo.request.name(), _ -> new HashSet<>()).add(undo);
        countByServer.merge(undo.server, 1, Integer::sum);
    }

    /** Returns false if the undo has ended before. */
    boolean remove(Undo undo) {
        boolean wasRunning = byOwner.remove(undo.request.owner(), undo);
        if (wasRunning) {
            countByServer.merge(undo.server, -1, Integer::sum);
            byLock.computeIfPresent(
                    undo.request.name(), (_, ofLock) -> ofLock.remove(undo) && ofLock.isEmpty() ? null : ofLock);
        }
        return wasRunning;
    }

    boolean isEmpty() {
        return byOwner.isEmpty();
    }

    boolean contains(Undo undo) {
        return undo.equals(byOwner.get(undo.request.owner()));
    }

    Optional<Undo> ofOwner(OwnerToken owner) {
        return Optional.ofNullable(byOwner.get(owner));
    }

    boolean anyOfLock(LockName name, Predicate<Undo> condition) {
        Set<Undo> ofLock = byLock.get(name);
        return ofLock != null && ofLock.stream().anyMatch(condition);
    }

    int count(String server) {
        return countByServer.getOrDefault(server, 0);
    }

    /** Returns a copy, oldest first. */
    List<Undo> all() {
        return List.copyOf(byOwner.values());
    }

    /**
     * Returns the undo of a server that is needed least. That is the newest of the least urgent ones, because the first requests of an
     * outage are the most likely to have arrived.
     */
    Optional<Undo> leastNeeded(String server) {
        return byOwner.values().stream()
                .filter(undo -> undo.server.equals(server))
                .reduce((older, newer) -> older.isLessUrgentThan(newer) ? older : newer);
    }
}
