// SPDX-License-Identifier: Apache-2.0
package io.polylock.operations;

import io.polylock.Lease;
import io.polylock.LeaseLostException;
import io.polylock.LockMode;
import io.polylock.ReleaseOutcome;
import io.polylock.tck.history.Hold;
import java.time.Duration;
import java.util.List;
import java.util.OptionalLong;

/** A lease, and the time until which its holder has seen it held. Thread-safe. */
final class Holding {

    private final Call call;
    private final Lease lease;
    private long heldUntilNanos;
    private boolean released;
    private boolean lost;

    Holding(Call call, Lease lease) {
        this.call = call;
        this.lease = lease;
        this.heldUntilNanos = call.answeredNanos();
    }

    Call call() {
        return call;
    }

    LockMode mode() {
        return lease.mode();
    }

    /** Returns whether the lease is held, and records that. Reads the clock first, so that the recorded time is never too long. */
    synchronized boolean observe() {
        long now = System.nanoTime();
        boolean held = !released && lease.isHeld();
        if (held) {
            heldUntilNanos = now;
        }
        return held;
    }

    /** Returns true if the lease is held and was not granted or renewed since this time. */
    boolean awaitsRenewalAfter(long nanos, Duration validity) {
        return observe() && System.nanoTime() + lease.remaining().toNanos() - validity.toNanos() < nanos;
    }

    /** Releases the lease, and records whether it was lost before. */
    void release() {
        if (!endWork() || lease.release() == ReleaseOutcome.NOT_HELD) {
            recordLoss();
        }
    }

    /** As {@link #release()}, for a lease of {@code callAsync}. */
    void release(AsyncHold hold) {
        if (!endWork()) {
            recordLoss();
        }
        try {
            hold.close();
        } catch (LeaseLostException e) {
            recordLoss();
        }
    }

    /** Returns whether the lease is still held. */
    private synchronized boolean endWork() {
        boolean held = observe();
        released = true;
        return held;
    }

    private synchronized void recordLoss() {
        lost = true;
    }

    synchronized boolean wasLost() {
        return lost;
    }

    /**
     * The record for the checker of the test kit.
     *
     * @param number identifies this lease in the findings
     */
    synchronized Hold hold(int number) {
        return new Hold(
                number,
                call.sentNanos(),
                call.answeredNanos(),
                List.of(lease.fencingToken().orElseThrow()),
                heldUntilNanos,
                OptionalLong.empty());
    }
}
