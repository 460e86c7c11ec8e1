// SPDX-License-Identifier: Apache-2.0
package io.polylock.spring;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArrayList;
import org.jspecify.annotations.Nullable;

/** The locks that {@link Locked} calls hold for one thread, so that nested calls do not wait for their own thread. */
final class ThreadLeases {

    private static final ThreadLocal<ThreadLeases> OF_THREAD = new ThreadLocal<>();

    // Concurrent, because a JTA transaction may end on another thread.
    private final List<HeldLocks> held = new CopyOnWriteArrayList<>();
    private final Deque<CallLeases> calls = new ArrayDeque<>();

    private ThreadLeases() {}

    static ThreadLeases current() {
        return existing().orElseGet(ThreadLeases::new);
    }

    private static Optional<ThreadLeases> existing() {
        return Optional.ofNullable(OF_THREAD.get());
    }

    /** Returns the leases of the innermost call. */
    static CallLeases ofInnermostCall() {
        return existing()
                .map(thread -> thread.calls.peek())
                .orElseThrow(
                        () -> new IllegalStateException(
                                "no @Locked method runs on this thread:"
                                        + " was it called from within its own class, where Spring does not intercept calls, or in a"
                                        + " test without PolylockAutoConfiguration or CurrentLease.use? Reactive methods need ReactiveLease"));
    }

    static boolean holdsLocks() {
        return existing().filter(thread -> !thread.held.isEmpty()).isPresent();
    }

    /**
     * Checks all locks of the current thread.
     *
     * @throws io.polylock.LeaseLostException if one of them is lost
     */
    static void requireHeld() {
        existing().ifPresent(thread -> thread.held.forEach(HeldLocks::requireHeld));
    }

    /** Returns the locks of this thread that a call uses. */
    List<HeldLocks> joinedBy(LockedCall call) {
        return HeldLocks.joinedBy(call, held);
    }

    void add(HeldLocks locks) {
        held.add(locks);
        OF_THREAD.set(this);
    }

    void remove(HeldLocks locks) {
        held.remove(locks);
        leaveThreadIfEmpty();
    }

    /** Makes the leases those of the innermost call. */
    CurrentLease.Scope enter(CallLeases leases) {
        calls.push(leases);
        OF_THREAD.set(this);
        return () -> {
            calls.remove(leases);
            leaveThreadIfEmpty();
        };
    }

    private void leaveThreadIfEmpty() {
        if (OF_THREAD.get() == this && held.isEmpty() && calls.isEmpty()) {
            OF_THREAD.remove();
        }
    }

    /** Runs a call under locks that include all its names. Asynchronous work that the call returns keeps the locks too. */
    @SuppressWarnings("FutureReturnValueIgnored") // The caller of the method gets the future.
    @Nullable
    Object run(LockedCall call, List<HeldLocks> locks) throws Throwable {
        CurrentLease.Scope scope = enter(CallLeases.of(locks, call.names()));
        try (scope) {
            Object result = call.proceed();
            if (!(result instanceof CompletionStage<?> stage)) {
                return result;
            }
            CompletableFuture<?> work = stage.toCompletableFuture();
            locks.forEach(several -> several.keepFor(work, call.names()));
            // A copy, because cancel and orTimeout complete a future although its work continues.
            return work.copy();
        }
    }
}
