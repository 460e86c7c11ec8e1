// SPDX-License-Identifier: Apache-2.0
package io.polylock.spring;

import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import reactor.util.context.ContextView;

/**
 * The locks of a reactive {@link Locked} call, in the context of its subscriber. Nested calls use them instead of waiting for
 * their own caller, and run one after the other if they need the same lock. Thread-safe.
 */
final class SubscriberLeases {

    /**
     * The place of a nested call.
     *
     * @param locks the locks of the outer calls
     * @param missing the locks that the call must acquire
     * @param earlierCalls the calls that must end first
     */
    record Turn(List<HeldLocks> locks, Set<String> missing, List<CompletableFuture<?>> earlierCalls) {}

    private final List<HeldLocks> held = new ArrayList<>();
    private final Map<CompletableFuture<?>, Set<String>> nestedCalls = new HashMap<>();
    private boolean closed;

    static SubscriberLeases of(ContextView context) {
        return context.<SubscriberLeases>getOrEmpty(SubscriberLeases.class).orElseGet(SubscriberLeases::new);
    }

    /** Returns all locks. */
    synchronized List<HeldLocks> add(List<HeldLocks> locks) {
        held.addAll(locks);
        return List.copyOf(held);
    }

    synchronized Set<String> missing(LockedCall call) {
        return closed
                ? call.names()
                : HeldLocks.missing(
                        held.stream()
                                .filter(locks -> locks.includeAny(call.manager(), call.names()))
                                .toList(),
                        call.names());
    }

    /** @param end completes when the call has ended */
    synchronized Turn join(LockedCall call, CompletableFuture<?> end) {
        nestedCalls.keySet().removeIf(CompletableFuture::isDone);
        List<CompletableFuture<?>> earlier = new ArrayList<>();
        nestedCalls.forEach((other, names) -> {
            if (!Collections.disjoint(names, call.names())) {
                earlier.add(other);
            }
        });
        nestedCalls.put(end, call.names());
        return new Turn(closed ? List.of() : List.copyOf(held), missing(call), earlier);
    }

    synchronized void requireHeld() {
        held.forEach(HeldLocks::requireHeld);
    }

    /** Lets later calls acquire locks of their own. Completes when the nested calls have ended. */
    synchronized CompletableFuture<Void> close() {
        closed = true;
        return HeldLocks.endOf(nestedCalls.keySet().stream());
    }
}
