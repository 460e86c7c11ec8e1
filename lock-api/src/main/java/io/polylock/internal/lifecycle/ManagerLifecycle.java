// SPDX-License-Identifier: Apache-2.0
package io.polylock.internal.lifecycle;

import io.polylock.internal.common.Checks;
import io.polylock.internal.lease.ActiveLease;
import io.polylock.spi.LockClock;
import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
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
    private final LockClock.Pause closerPause;
    private final Set<ActiveLease> leases = new LinkedHashSet<>();
    private final Set<RunningCall> calls = new LinkedHashSet<>();
    private int trackedRequests;
    private long trackedAnswers;
    private boolean closing;

    /** A call that acquires a lock. Compared by identity. */
    public static final class RunningCall {

        private final Runnable onClose;

        /** @param onClose ends the call when the manager closes */
        public RunningCall(Runnable onClose) {
            this.onClose = onClose;
        }
    }

    public ManagerLifecycle(LockClock clock) {
        this.clock = clock;
        this.closerPause = clock.newPause();
    }

    /** @throws IllegalStateException if the manager is closed */
    public synchronized void callStarted(RunningCall runningCall) {
        requireOpen();
        calls.add(runningCall);
    }

    public synchronized void callEnded(RunningCall runningCall) {
        calls.remove(runningCall);
        closerPause.wake();
    }

    /** Makes a closing manager wait for a request that no call waits for. */
    void track(CompletableFuture<?> request) {
        synchronized (this) {
            trackedRequests++;
        }
        var unused = request.whenComplete((answer, failure) -> {
            synchronized (this) {
                trackedRequests--;
                trackedAnswers += failure == null ? 1 : 0;
            }
            closerPause.wake();
        });
    }

    public synchronized void requireOpen() {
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
        closerPause.wake();
    }

    public synchronized List<ActiveLease> leases() {
        return List.copyOf(leases);
    }

    /** Refuses new calls and leases, and ends the running calls. */
    public void startClosing() {
        List<RunningCall> running;
        synchronized (this) {
            closing = true;
            running = List.copyOf(calls);
        }
        running.forEach(call -> call.onClose.run());
    }

    /** Waits until every lease was released or garbage-collected. */
    public void awaitNoLeases(Duration longest) throws InterruptedException {
        await(() -> leases.stream().allMatch(ActiveLease::isAbandoned), longest);
    }

    /** Waits for the running calls and releases. A release may be a hand-over, whose grant needs another release. */
    public void awaitNoRequests(Duration longest) throws InterruptedException {
        await(() -> calls.isEmpty() && leases.stream().noneMatch(ActiveLease::isEnded), longest);
    }

    /** Waits for the requests of {@link #track}. Returns true if some are left although others have been answered meanwhile. */
    public boolean awaitTrackedRequests(Duration longest) throws InterruptedException {
        long answersBefore;
        synchronized (this) {
            answersBefore = trackedAnswers;
        }
        await(() -> trackedRequests == 0, longest);
        synchronized (this) {
            return trackedRequests > 0 && trackedAnswers > answersBefore;
        }
    }

    private void await(BooleanSupplier condition, Duration longest) throws InterruptedException {
        long start = clock.nanoTime();
        long longestNanos = Checks.saturatedNanos(longest);
        while (true) {
            synchronized (this) {
                if (condition.getAsBoolean()) {
                    return;
                }
            }
            long remaining = longestNanos - (clock.nanoTime() - start);
            if (remaining <= 0) {
                return;
            }
            closerPause.await(Duration.ofNanos(Math.min(remaining, CHECK_INTERVAL_NANOS)));
        }
    }
}
