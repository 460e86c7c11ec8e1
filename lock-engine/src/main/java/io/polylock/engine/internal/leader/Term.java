// SPDX-License-Identifier: Apache-2.0
package io.polylock.engine.internal.leader;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.polylock.LockAction;
import io.polylock.ReleaseOutcome;
import io.polylock.engine.internal.concurrent.VirtualCallers;
import io.polylock.engine.internal.lease.LeaseHandle;
import io.polylock.engine.internal.support.SafeLog;
import io.polylock.spi.LockClock;
import java.lang.System.Logger.Level;
import java.time.Duration;

/**
 * One term of a leader: runs the task on the calling thread, and interrupts it when the term ends. That happens when less than a
 * third of the TTL is left, because at the loss of the lease a successor could start before the task has stopped. Thread-safe.
 */
final class Term {

    private final LeaseHandle lease;
    private final LockClock.Workers workers;
    private final VirtualCallers callers;
    private final Thread thread = Thread.currentThread();

    // Read also by virtual threads, which must not enter the monitor.
    private volatile boolean over;
    private volatile boolean wasSeenLate;

    @GuardedBy("this")
    private LockClock.Scheduled nextCheck = () -> {};

    Term(LeaseHandle lease, LockClock.Workers workers, VirtualCallers callers) {
        this.callers = callers;
        this.lease = lease;
        this.workers = workers;
    }

    /** Runs the task, unless the term is over already, and then releases the lock. */
    void run(LockAction task) {
        boolean started = false;
        try {
            lease.onLost(_ -> callers.execute(this::end));
            scheduleCheck();
            if (lasts()) {
                started = true;
                task.run(lease);
            }
        } catch (Throwable failure) { // A task in another JVM language may throw anything.
            Level level = failure instanceof InterruptedException && !lasts() ? Level.DEBUG : Level.WARNING;
            SafeLog.log(level, "the task of the leader of lock '" + lease.lockName() + "' failed", failure);
        } finally {
            end();
            var _ = Thread.interrupted(); // No interrupt follows, so none can end the release.
            ReleaseOutcome ignored = started ? lease.release() : lease.releaseUnused();
        }
    }

    /** Returns whether the term lasts. After false, it never returns true. */
    boolean lasts() {
        if (!lease.untilLastThird().isPositive()) {
            wasSeenLate = true;
        }
        if (!over && (wasSeenLate || lease.hasSeenClockStep())) {
            callers.execute(this::endOrCheckSooner);
        }
        return !over && !wasSeenLate;
    }

    private synchronized void endOrCheckSooner() {
        if (!over && wasSeenLate) {
            end();
            if (!lease.isLost()) {
                SafeLog.log(
                        Level.WARNING,
                        "the leader of lock '" + lease.lockName()
                                + "' steps down, because its lease was not renewed in time");
            }
        } else if (!over) {
            checkAfter(lease.untilLastThird()); // the planned check would come too late
        }
    }

    private synchronized void scheduleCheck() {
        if (lasts()) {
            checkAfter(lease.untilLastThird());
        }
    }

    private synchronized void checkAfter(Duration delay) {
        nextCheck.cancel();
        nextCheck = workers.after(delay, this::scheduleCheck);
    }

    synchronized void end() {
        if (!over) {
            over = true;
            nextCheck.cancel();
            thread.interrupt();
        }
    }

    void leaveToTtl() {
        lease.leaveToTtl();
    }
}
