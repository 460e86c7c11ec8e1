// SPDX-License-Identifier: Apache-2.0
package io.polylock.spring.internal.call;

import io.polylock.Lease;
import io.polylock.LeaseLostException;
import io.polylock.LockManager;
import io.polylock.LockMode;
import io.polylock.LossCause;
import io.polylock.engine.internal.integration.RenewableLease;
import io.polylock.engine.internal.integration.ThreadHolds;
import io.polylock.spring.Locked;
import io.polylock.spring.ReleaseAfter;
import io.polylock.spring.internal.method.LockSettings;
import io.polylock.spring.internal.method.LockedMethod;
import io.polylock.spring.internal.support.LockThreads;
import io.polylock.spring.internal.support.ThreadContext;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.apache.commons.logging.LogFactory;

/** The locks that one {@link Locked} call acquired, and the asynchronous work that runs under them. Thread-safe. */
public final class HeldLocks {

    /** What has become of the transactions under the fence. */
    public enum Claimed {
        NOTHING,
        /** They have stored the work, so a later loss does not fail the call. A retry would do the work twice. */
        COMMITTED
    }

    private record Work(CompletableFuture<?> end, Collection<String> names) {}

    private final LockManager manager;
    private final LockedMethod acquiredBy;
    private final Map<String, LockSettings> settings;
    private final Map<String, Lease> leases;
    private final Attempts attempts;
    private final BooleanSupplier storeCanServeCommit;
    private final long acquiredNanos = System.nanoTime();
    private final Runnable release;
    private final Map<String, LossCause> losses = new ConcurrentHashMap<>();
    private final List<Work> work = new CopyOnWriteArrayList<>();
    private volatile Claimed claimed = Claimed.NOTHING;
    private volatile boolean dataChecked;

    /** @param release releases the leases, and throws if one of them was lost */
    HeldLocks(LockedCall call, List<Lease> leases, Runnable release) {
        this.manager = call.managerBehindProxy();
        this.acquiredBy = call.method();
        this.settings = call.locks();
        this.attempts = call.attempts();
        this.storeCanServeCommit = call.storeCanServeCommit();
        this.release = release;
        this.leases = LinkedHashMap.newLinkedHashMap(leases.size());
        // The actions must not refer to the leases, and so not to this object: the manager renews what is reachable.
        Map<String, LossCause> causes = losses;
        for (Lease lease : leases) {
            String name = lease.lockName();
            this.leases.put(name, lease);
            lease.onLost(cause -> causes.put(name, cause));
        }
    }

    /**
     * Returns the locks that a nested call uses, because they include one of its names.
     *
     * @throws IllegalStateException if their number of permits is not that of the call, because one of several permits would pass
     *     for an exclusive lock, or if the call writes and they are held for reading
     */
    public static List<HeldLocks> joinedBy(LockedCall call, List<HeldLocks> held) {
        List<HeldLocks> joined = held.stream()
                .filter(locks -> locks.manager.equals(call.managerBehindProxy())
                        && locks.leasesOf(call.names()).findAny().isPresent())
                .toList();
        joined.forEach(
                locks -> locks.leasesOf(call.names()).forEach(lease -> locks.requireUsableBy(call, lease.lockName())));
        return joined;
    }

    private void requireUsableBy(LockedCall call, String name) {
        if (isRead(name) && call.settingsOf(name).mode() == LockMode.WRITE) {
            throw new IllegalStateException(call.method() + " needs [" + name
                    + "] for writing, but its caller or its transaction holds the lock for " + acquiredBy
                    + " with mode = READ, and two readers that wait to write would block each other: lock it for writing in"
                    + " the outermost method, or write after the reading method and its transaction have ended");
        }
        if (acquiredBy.releaseAfter() == ReleaseAfter.METHOD && call.method().releaseAfter() != ReleaseAfter.METHOD) {
            throw new IllegalStateException(
                    call.method() + " needs [" + name + "] until its writes are committed, but " + acquiredBy
                            + " releases that lock when it ends: set releaseAfter = METHOD on both methods, or on neither");
        }
        int held = settingsOf(name).permits();
        int needed = call.settingsOf(name).permits();
        if (held != needed) {
            throw new IllegalStateException(call.method() + " needs [" + name + "] with permits = " + needed
                    + ", but its caller holds the lock for " + acquiredBy + " with permits = " + held
                    + ": use the same number, or another name");
        }
    }

    /** Returns true if this lock is held for reading. All calls that use it then read, so they need not wait for each other. */
    public boolean isRead(String name) {
        return leases.containsKey(name) && settingsOf(name).mode() == LockMode.READ;
    }

    /** Returns the names that none of the locks has, in the order in which they must be acquired. */
    public static SortedSet<String> missing(List<HeldLocks> locks, Collection<String> names) {
        SortedSet<String> missing = new TreeSet<>(names);
        missing.removeIf(name -> locks.stream().anyMatch(several -> several.leases.containsKey(name)));
        return missing;
    }

    private LockSettings settingsOf(String name) {
        return Objects.requireNonNull(settings.get(name));
    }

    /** The data of the caller is current since the grant, so later calls in its transaction need no check. */
    void markDataChecked() {
        dataChecked = true;
    }

    boolean isDataChecked() {
        return dataChecked;
    }

    /** A commit counts only if the fence covers all locks, and no asynchronous work follows. */
    public void setClaimed(Claimed result) {
        boolean isCovered = isWorkDone() && fencedLeases().count() == leases.size();
        claimed = result == Claimed.COMMITTED && !isCovered ? Claimed.NOTHING : result;
    }

    /** Returns the leases that the call which has acquired them lets the fence claim. */
    public Stream<Lease> fencedLeases() {
        return leases.values().stream()
                .filter(lease -> settingsOf(lease.lockName()).isFenced());
    }

    /** Returns the leases for which a transaction asks the store before its commit. */
    public Stream<Lease> leasesToAskFor() {
        return storeCanServeCommit.getAsBoolean() ? fencedLeases() : Stream.empty();
    }

    public Attempts attempts() {
        return attempts;
    }

    LockManager manager() {
        return manager;
    }

    public Collection<Lease> leases() {
        return leases.values();
    }

    Optional<Lease> leaseOf(String name) {
        return Optional.ofNullable(leases.get(name));
    }

    /** Returns the leases that have one of these names. */
    Stream<Lease> leasesOf(Collection<String> names) {
        return names.stream().map(leases::get).filter(Objects::nonNull);
    }

    public void requireHeld() {
        leases.values().forEach(this::requireHeld);
    }

    void requireHeld(Lease lease) {
        if (!lease.isHeld()) {
            // The action that learns the cause may run later.
            throw lease instanceof RenewableLease ofEngine
                    ? ofEngine.loss()
                    : new LeaseLostException(
                            lease.lockName(), losses.getOrDefault(lease.lockName(), LossCause.EXPIRED));
        }
    }

    /** Keeps the locks until this work, which needs the given names, is complete. */
    public void keepFor(CompletableFuture<?> more, Collection<String> names) {
        work.removeIf(earlier -> earlier.end().isDone());
        work.add(new Work(more, names));
    }

    /** Lets {@link io.polylock.ThreadLocks} keep the locks until its last unlock. */
    ThreadHolds.Offer offer(Lease lease) {
        return new ThreadHolds.Offer(lease, settingsOf(lease.lockName()).permits(), () -> {
            CompletableFuture<Boolean> unlocked = new CompletableFuture<>();
            keepFor(unlocked, List.of());
            return () -> unlocked.complete(true);
        });
    }

    /** Returns the running work that needs one of the names, unless that lock is held for reading. */
    Stream<CompletableFuture<?>> workOn(Collection<String> names) {
        List<String> exclusive = names.stream()
                .filter(name -> leases.containsKey(name) && !isRead(name))
                .toList();
        return work.stream()
                .filter(each -> !Collections.disjoint(each.names(), exclusive))
                .map(Work::end);
    }

    /**
     * Releases the locks, or lets another thread release them when the asynchronous work is complete.
     *
     * @throws LeaseLostException if the locks were released now, and one of them was lost before
     */
    public void release() {
        if (isWorkDone() && !CacheWrites.needCurrentThread()) {
            releaseNow();
        } else {
            var _ = releaseAfterWork(); // The manager logs a loss.
        }
    }

    /**
     * Releases the locks like {@link #release}. The thread that completes the work does not wait for the store, because it may be an
     * event loop.
     *
     * @return the result after the release, in the context of the thread that has completed it; fails if a lock was lost
     */
    <T> CompletableFuture<T> releaseBefore(CompletableFuture<T> result) {
        if (isWorkDone() && result.isDone() && !CacheWrites.needCurrentThread()) {
            return result.thenCombine(
                    CompletableFuture.runAsync(this::releaseNow, Runnable::run), (value, released) -> value);
        }
        CompletableFuture<Void> release = releaseAfterWork();
        CompletableFuture<Void> inContext = result.handle((value, failure) -> ThreadContext.capture())
                .thenCompose(context -> release.whenCompleteAsync(
                        (released, lost) -> {}, stages -> LockThreads.STAGES.execute(context.wrap(stages))));
        return result.thenCombine(inContext, (value, released) -> value);
    }

    /**
     * Sends the releases without blocking, so that {@link #release} finds their answers. Sends none after a failure, which may change
     * the minimum hold first, or while a cache is being written.
     */
    public Stream<CompletableFuture<?>> sendReleases() {
        return isWorkDone() && !attempts.hasFailed() && !CacheWrites.arePending()
                ? leases.values().stream().map(Lease::releaseAsync)
                : Stream.empty();
    }

    private boolean isWorkDone() {
        return work.isEmpty() || work.stream().map(Work::end).allMatch(CompletableFuture::isDone);
    }

    private CompletableFuture<Void> releaseAfterWork() {
        return endOf(work.stream().map(Work::end)).thenRunAsync(this::releaseNow, LockThreads.RELEASES);
    }

    private void releaseNow() {
        CacheWrites.await();
        leases.forEach((name, lease) -> attempts.beforeRelease(manager, lease, settingsOf(name), acquiredNanos));
        try {
            release.run();
        } catch (LeaseLostException lost) {
            if (claimed != Claimed.COMMITTED) {
                attempts.failed(lost);
                throw lost;
            }
            LogFactory.getLog(Locked.class)
                    .warn("The lock '" + lost.lockName()
                            + "' was lost, which causes no LeaseLostException, because a transaction of its call was committed under the fence."
                            + " Work outside that transaction was not protected: move it there, or "
                            + acquiredBy.wayAroundFence() + " to get the exception");
        }
    }

    /** Completes normally when all work has ended in any way. */
    public static CompletableFuture<Void> endOf(Stream<CompletableFuture<?>> work) {
        return CompletableFuture.allOf(work.toArray(CompletableFuture<?>[]::new))
                .exceptionally(failure -> null);
    }

    /** Runs all releases, and then throws the first loss. */
    static void releaseEach(List<Runnable> releases) {
        List<LeaseLostException> losses = new ArrayList<>();
        for (Runnable each : releases) {
            try {
                each.run();
            } catch (LeaseLostException lost) {
                losses.add(lost);
            }
        }
        if (!losses.isEmpty()) {
            throw losses.getFirst();
        }
    }
}
