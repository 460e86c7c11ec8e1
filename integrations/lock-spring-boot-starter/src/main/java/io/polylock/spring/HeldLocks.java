// SPDX-License-Identifier: Apache-2.0
package io.polylock.spring;

import io.polylock.Lease;
import io.polylock.LeaseLostException;
import io.polylock.LockManager;
import io.polylock.LossCause;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import java.util.concurrent.ForkJoinPool;
import java.util.stream.Stream;

/** The locks that one {@link Locked} call acquired, and the asynchronous work that runs under them. Thread-safe. */
final class HeldLocks {

    private record Work(CompletableFuture<?> end, Collection<String> names) {}

    private final LockManager manager;
    private final LockedMethod acquiredBy;
    private final List<Lease> leases;
    private final Runnable release;
    private final Map<String, LossCause> losses = new ConcurrentHashMap<>();
    private final List<Work> work = new CopyOnWriteArrayList<>();

    /** @param release releases the leases, and throws if one of them was lost */
    HeldLocks(LockedCall call, List<Lease> leases, Runnable release) {
        this.manager = call.manager();
        this.acquiredBy = call.method();
        this.leases = leases;
        this.release = release;
        // The actions must not refer to the leases, and so not to this object: the manager renews what is reachable.
        Map<String, LossCause> causes = losses;
        for (Lease lease : leases) {
            String name = lease.lockName();
            lease.onLost(cause -> causes.put(name, cause));
        }
    }

    /**
     * Returns the locks that a nested call uses, because they include one of its names.
     *
     * @throws IllegalStateException if their number of permits is not that of the call, because one of several permits would pass
     *     for an exclusive lock
     */
    static List<HeldLocks> joinedBy(LockedCall call, List<HeldLocks> held) {
        List<HeldLocks> joined =
                held.stream().filter(locks -> locks.includeAnyOf(call)).toList();
        for (HeldLocks locks : joined) {
            if (locks.acquiredBy.permits() != call.method().permits()) {
                throw new IllegalStateException(call.method() + " needs " + call.names() + " with permits = "
                        + call.method().permits() + ", but its caller holds the lock for " + locks.acquiredBy
                        + " with permits = " + locks.acquiredBy.permits() + ": use the same number, or another name");
            }
        }
        return joined;
    }

    /** Returns the names that none of the locks has, in the order in which they must be acquired. */
    static SortedSet<String> missing(List<HeldLocks> locks, Collection<String> names) {
        SortedSet<String> missing = new TreeSet<>(names);
        locks.forEach(several -> several.leases.forEach(lease -> missing.remove(lease.lockName())));
        return missing;
    }

    List<Lease> leases() {
        return leases;
    }

    private boolean includeAnyOf(LockedCall call) {
        return manager == call.manager()
                && leases.stream().anyMatch(lease -> call.names().contains(lease.lockName()));
    }

    void requireHeld() {
        for (Lease lease : leases) {
            if (!lease.isHeld()) {
                // The cause may arrive later than the end of the validity.
                throw new LeaseLostException(
                        lease.lockName(), losses.getOrDefault(lease.lockName(), LossCause.EXPIRED));
            }
        }
    }

    /** Keeps the locks until this work, which needs the given names, is complete. */
    void keepFor(CompletableFuture<?> more, Collection<String> names) {
        work.removeIf(earlier -> earlier.end().isDone());
        work.add(new Work(more, names));
    }

    /** Returns the running work that needs one of the names. */
    Stream<CompletableFuture<?>> workOn(Collection<String> names) {
        return work.stream()
                .filter(each -> !Collections.disjoint(each.names(), names))
                .map(Work::end);
    }

    /**
     * Releases the locks, or lets another thread release them when the asynchronous work is complete.
     *
     * @throws LeaseLostException if the locks were released now, and one of them was lost before
     */
    void release() {
        if (work.stream().map(Work::end).allMatch(CompletableFuture::isDone)) {
            release.run();
        } else {
            var unused = releaseAfterWork(ForkJoinPool.commonPool()); // The manager logs a loss.
        }
    }

    /**
     * Releases the locks when the asynchronous work is complete. The future fails if a lock was lost.
     *
     * @param executor waits for the store, which the thread that completes the work must not do
     */
    CompletableFuture<Void> releaseAfterWork(Executor executor) {
        return endOf(work.stream().map(Work::end)).thenRunAsync(release, executor);
    }

    /** Completes normally when all work has ended in any way. */
    static CompletableFuture<Void> endOf(Stream<CompletableFuture<?>> work) {
        return CompletableFuture.allOf(work.toArray(CompletableFuture<?>[]::new))
                .exceptionally(failure -> null);
    }
}
