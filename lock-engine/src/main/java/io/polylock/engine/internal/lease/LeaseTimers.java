// SPDX-License-Identifier: Apache-2.0
package io.polylock.engine.internal.lease;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.polylock.spi.LockClock;
import java.util.function.Supplier;

/** The planned renewal and the expiry timer of one lease. Thread-safe; timers are set inside the monitor. */
final class LeaseTimers {

    private final LeaseState state;

    @GuardedBy("this")
    private LockClock.Scheduled expiryCheck = () -> {};

    @GuardedBy("this")
    private LockClock.Scheduled nextRenewal = () -> {};

    LeaseTimers(LeaseState state) {
        this.state = state;
    }

    /** Sets the timer that checks the end of the validity. Does nothing if the lease is over. */
    synchronized void setExpiryCheck(Supplier<LockClock.Scheduled> schedule) {
        if (state.phase() == LeaseState.Phase.HELD) {
            expiryCheck.cancel();
            expiryCheck = schedule.get();
        }
    }

    /** Schedules the next renewal. Does nothing if the lease is over or has no renewal. */
    synchronized void setNextRenewal(Supplier<LockClock.Scheduled> schedule) {
        if (state.phase() == LeaseState.Phase.HELD && state.time().isRenewed()) {
            nextRenewal.cancel();
            nextRenewal = schedule.get();
        }
    }

    synchronized void cancelNextRenewal() {
        nextRenewal.cancel();
    }

    synchronized void cancelUnlessRenewed() {
        if (!state.time().isRenewed()) {
            nextRenewal.cancel();
        }
    }

    /** To be called after the lease is over. */
    synchronized void cancelAll() {
        expiryCheck.cancel();
        nextRenewal.cancel();
    }
}
