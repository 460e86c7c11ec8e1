// SPDX-License-Identifier: Apache-2.0
package io.polylock.engine.internal.lifecycle;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.polylock.LockBackendException;
import io.polylock.engine.internal.lease.ActiveLease;
import io.polylock.internal.Checks;
import io.polylock.spi.LockClock;
import io.polylock.spi.LockName;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;

/**
 * Tracks the open leases and the running calls of a manager, so that {@code close()} can wait for them. Thread-safe.
 */
public final class ManagerLifecycle {

    /**
     * The interval in which a closing manager checks for leases that were garbage-collected, because nothing reports
     * that.
     */
    private static final long CHECK_INTERVAL_NANOS = Duration.ofMillis(250).toNanos();

    private final LockClock clock;
    private final int maxCalls;
    private final LockClock.Pause closerPause;

    @GuardedBy("this")
    private final Set<ActiveLease> leases = new LinkedHashSet<>();

    /** The running calls, each with the action that ends it when the manager closes. */
    @GuardedBy("this")
    private final Map<Object, Runnable> calls = new LinkedHashMap<>();

    private final AtomicInteger trackedRequests = new AtomicInteger();
    private final AtomicLong trackedAnswers = new AtomicLong();

    /** The blocking calls that have not returned. They may hold locks between their waits, and while they wait for a carrier. */
    private final AtomicInteger blockingCalls = new AtomicInteger();

    // Written inside the monitor, and read also by virtual threads, which must not enter it.
    private volatile int runningCalls;
    private volatile boolean closing;

    public ManagerLifecycle(LockClock clock, int maxCalls) {
        this.maxCalls = maxCalls;
        this.clock = clock;
        this.closerPause = clock.newPause();
    }

    /**
     * Registers a call, which is compared by identity.
     *
     * @throws IllegalStateException if the manager is closed
     */
    public synchronized void callStarted(Object call, Runnable onClose) {
        requireOpen();
        calls.put(call, onClose);
        runningCalls = calls.size();
    }

    /** Throws {@link LockBackendException} if too many calls wait already. */
    public void requireRoom(LockName name) {
        // The call of a virtual thread is registered only when another thread has started it.
        if (Math.max(runningCalls, blockingCalls.get()) >= maxCalls) {
            throw new LockBackendException(
                    LockBackendException.Outcome.NOT_APPLIED,
                    "lock '" + name + "' was not requested, because " + maxCalls
                            + " calls of this manager wait already; start fewer calls at a time, or raise ManagerOptions.withMaxWaitingCalls and the heap");
        }
    }

    /**
     * Makes a closing manager wait until a call has returned, or has released the locks that it has so far. Takes no lock.
     *
     * @throws IllegalStateException if the manager is closed
     */
    public void blockingCallStarted() {
        blockingCalls.incrementAndGet();
        if (closing) {
            blockingCallEnded();
            throw closedException();
        }
    }

    public void blockingCallEnded() {
        blockingCalls.decrementAndGet();
        wakeCloser();
    }

    private void wakeCloser() {
        if (closing) {
            closerPause.wake();
        }
    }

    public synchronized void callEnded(Object call) {
        calls.remove(call);
        runningCalls = calls.size();
        wakeCloser();
    }

    /** Makes a closing manager wait for a request that no call waits for. */
    void track(CompletableFuture<?> request) {
        trackedRequests.incrementAndGet();
        var _ = request.whenComplete((_, failure) -> {
            trackedAnswers.addAndGet(failure == null ? 1 : 0);
            trackedRequests.decrementAndGet();
            closerPause.wake();
        });
    }

    public void requireOpen() {
        if (closing) {
            throw closedException();
        }
    }

    public static IllegalStateException closedException() {
        return new IllegalStateException("the lock manager is closed");
    }

    /** Returns false if the manager is closing and accepts no lease. */
    synchronized boolean leaseStarted(ActiveLease lease) {
        return !closing && leases.add(lease);
    }

    synchronized void leaseEnded(ActiveLease lease) {
        leases.remove(lease);
        wakeCloser();
    }

    public synchronized List<ActiveLease> leases() {
        return List.copyOf(leases);
    }

    /** Refuses new calls and leases, and ends the running calls. */
    public void startClosing() {
        List<Runnable> running;
        synchronized (this) {
            closing = true;
            running = List.copyOf(calls.values());
        }
        running.forEach(Runnable::run);
    }

    /** Waits until every lease was released or garbage-collected. */
    public void awaitNoLeases(Duration longest) throws InterruptedException {
        await(this::holdsNothing, longest);
    }

    private synchronized boolean holdsNothing() {
        return leases.stream().allMatch(ActiveLease::isAbandoned);
    }

    /** Waits for the running calls and releases. A release may be a hand-over, whose grant needs another release. */
    public void awaitNoRequests(Duration longest) throws InterruptedException {
        await(this::isIdle, longest);
    }

    private synchronized boolean isIdle() {
        return calls.isEmpty() && blockingCalls.get() == 0 && leases.stream().noneMatch(ActiveLease::isEnded);
    }

    /** Waits for the requests of {@link #track}. Returns true if some are left although others have been answered meanwhile. */
    public boolean awaitTrackedRequests(Duration longest) throws InterruptedException {
        long answersBefore = trackedAnswers.get();
        await(() -> trackedRequests.get() == 0, longest);
        return trackedRequests.get() > 0 && trackedAnswers.get() > answersBefore;
    }

    private void await(BooleanSupplier condition, Duration longest) throws InterruptedException {
        long start = clock.nanoTime();
        long longestNanos = Checks.saturatedNanos(longest);
        while (!condition.getAsBoolean()) {
            long remaining = longestNanos - (clock.nanoTime() - start);
            if (remaining <= 0) {
                return;
            }
            closerPause.await(Duration.ofNanos(Math.min(remaining, CHECK_INTERVAL_NANOS)));
        }
    }
}
