// SPDX-License-Identifier: Apache-2.0
package io.polylock.spring.internal.call;

import io.polylock.Lease;
import io.polylock.spring.internal.support.LockThreads;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;

/** Acquires several locks in their order, or none of them, without blocking a thread. Thread-safe. */
public final class AsyncAcquisition {

    private final LockedCall call;
    private final LockWait wait;
    private final Iterator<String> names;
    private final List<Lease> leases = new CopyOnWriteArrayList<>();
    private final CompletableFuture<Optional<HeldLocks>> result = new CompletableFuture<>();

    private AsyncAcquisition(LockedCall call, LockWait wait, Set<String> names) {
        this.call = call;
        this.wait = wait;
        this.names = names.iterator();
    }

    /**
     * Starts the acquisition after earlier work.
     *
     * @return the locks, or nothing if the call is skipped; completing this future ends the wait
     */
    public static CompletableFuture<Optional<HeldLocks>> start(
            LockedCall call, LockWait wait, Set<String> names, Stream<CompletableFuture<?>> earlierWork) {
        AsyncAcquisition acquisition = new AsyncAcquisition(call, wait, names);
        acquisition.continueAfter(wait.after(earlierWork));
        return acquisition.result;
    }

    private void continueAfter(CompletableFuture<?> step) {
        var _ = step.thenRun(this::acquireNext).exceptionally(failure -> {
            fail((CompletionException) failure);
            return null;
        });
    }

    private void acquireNext() {
        if (names.hasNext() && !result.isDone()) {
            CompletableFuture<Lease> next =
                    call.configure(call.manager().lock(names.next())).acquireAsync(wait.remaining());
            var _ = result.whenComplete((locks, failure) -> next.cancel(false));
            continueAfter(next.thenAccept(leases::add));
        } else if (result.complete(Optional.of(new HeldLocks(call, leases, this::release)))) {
            wait.acquired();
        } else {
            throw new CancellationException();
        }
    }

    private void fail(CompletionException failure) {
        try {
            if (result.isDone()) {
                wait.cancelled();
            } else {
                wait.skipOrThrow(failure.getCause() instanceof RuntimeException cause ? cause : failure);
                result.complete(Optional.empty());
            }
        } catch (RuntimeException e) {
            result.completeExceptionally(e);
        }
        leases.forEach(lease -> LockThreads.RELEASES.execute(() -> releaseUnused(lease)));
    }

    private void release() {
        HeldLocks.releaseEach(
                leases.stream().<Runnable>map(lease -> lease::close).toList());
    }

    /** Removes the minimum hold first, because no work has run. */
    private void releaseUnused(Lease lease) {
        call.settingsOf(lease.lockName()).removeMinHold(call.manager(), lease);
        lease.release();
    }
}
