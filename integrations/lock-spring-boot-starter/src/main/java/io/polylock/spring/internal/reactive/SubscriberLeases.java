// SPDX-License-Identifier: Apache-2.0
package io.polylock.spring.internal.reactive;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.polylock.spring.Locked;
import io.polylock.spring.internal.call.HeldLocks;
import io.polylock.spring.internal.call.LockedCall;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import reactor.util.context.ContextView;

/**
 * The locks of a reactive {@link Locked} call, in the context of its subscriber. Nested calls use them instead of waiting for
 * their own caller, and run one after the other if they need the same lock, unless it is held for reading. Thread-safe.
 */
final class SubscriberLeases {

    /**
     * The place of a nested call.
     *
     * @param leases the leases of the call, which begin with those of the outer calls
     * @param missing the locks that the call must acquire
     * @param earlierCalls the calls that must end first
     */
    record Turn(SubscriberLeases leases, Set<String> missing, List<CompletableFuture<?>> earlierCalls) {}

    private final Optional<SubscriberLeases> outer;
    private final Set<String> ownNames;

    @GuardedBy("this")
    private final List<HeldLocks> held;

    @GuardedBy("this")
    private final IdentityHashMap<CompletableFuture<?>, Set<String>> nestedCalls = new IdentityHashMap<>();

    @GuardedBy("this")
    private boolean closed;

    private SubscriberLeases(Optional<SubscriberLeases> outer, Set<String> ownNames, List<HeldLocks> held) {
        this.outer = outer;
        this.ownNames = ownNames;
        this.held = new ArrayList<>(held);
    }

    static SubscriberLeases of(ContextView context) {
        return context.<SubscriberLeases>getOrEmpty(SubscriberLeases.class)
                .orElseGet(() -> new SubscriberLeases(Optional.empty(), Set.of(), List.of()));
    }

    /** Returns the leases for work that continues after its call. */
    static SubscriberLeases holding(LockedCall call, List<HeldLocks> locks) {
        return new SubscriberLeases(Optional.empty(), call.names(), locks);
    }

    /** Returns all locks. */
    synchronized List<HeldLocks> add(List<HeldLocks> locks) {
        held.addAll(locks);
        return List.copyOf(held);
    }

    synchronized Set<String> missing(LockedCall call) {
        return closed ? call.names() : HeldLocks.missing(HeldLocks.joinedBy(call, held), call.names());
    }

    /** @param end completes when the call has ended */
    synchronized Turn join(LockedCall call, CompletableFuture<?> end) {
        SubscriberLeases inner = new SubscriberLeases(Optional.of(this), call.names(), closed ? List.of() : held);
        return new Turn(inner, missing(call), enqueue(call.names(), end));
    }

    /** A nested call waits for each lock within the nearest outer call that names it. Returns the calls before it. */
    private synchronized List<CompletableFuture<?>> enqueue(Set<String> names, CompletableFuture<?> end) {
        List<CompletableFuture<?>> earlier = new ArrayList<>();
        if (closed) {
            return earlier;
        }
        Set<String> here = new HashSet<>(names);
        here.retainAll(ownNames);
        held.forEach(locks -> here.removeIf(locks::isRead));
        Set<String> further = new HashSet<>(names);
        further.removeAll(ownNames);
        nestedCalls.keySet().removeIf(CompletableFuture::isDone);
        nestedCalls.forEach((other, itsNames) -> {
            if (!Collections.disjoint(itsNames, here)) {
                earlier.add(other);
            }
        });
        nestedCalls.put(end, here);
        outer.ifPresent(leases -> earlier.addAll(leases.enqueue(further, end)));
        return earlier;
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
