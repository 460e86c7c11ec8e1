// SPDX-License-Identifier: Apache-2.0
package io.polylock.soak;

import io.polylock.Lease;
import io.polylock.LossCause;
import io.polylock.tck.history.Hold;
import java.util.List;
import java.util.OptionalLong;

/** A lease, and what its holder knows about it. Thread-safe, because a loss is reported on another thread. */
final class TrackedLease {

    private final int client;
    private final long invokedNanos;
    private final long returnedNanos;
    private final Lease lease;
    private final long token;
    private final Recorder recorder;
    private long validUntilNanos;
    private OptionalLong endedNanos = OptionalLong.empty();

    TrackedLease(int client, long invokedNanos, long returnedNanos, Lease lease, Recorder recorder) {
        this.client = client;
        this.invokedNanos = invokedNanos;
        this.returnedNanos = returnedNanos;
        this.lease = lease;
        this.token = lease.fencingToken().orElseThrow();
        this.recorder = recorder;
        this.validUntilNanos = returnedNanos;
        lease.onLost(this::lost);
    }

    long token() {
        return token;
    }

    /** The current knowledge. Reads the clock before the lease, so that the validity is never too long. */
    synchronized Hold hold() {
        long now = System.nanoTime();
        long left = lease.remaining().toNanos();
        if (left > 0) {
            validUntilNanos = Math.max(validUntilNanos, now + left);
        }
        return new Hold(
                client,
                invokedNanos,
                returnedNanos,
                List.of(token, lease.fencingToken().orElseThrow()),
                validUntilNanos,
                endedNanos);
    }

    /** Reports an error if the lease is still valid although its token was rejected. */
    void refused() {
        if (!lease.remaining().isZero()) {
            recorder.recordError("a valid lease has an outdated token: " + hold());
        }
    }

    /**
     * Notes the end of the hold. Call this before the release, because a process that is killed during the release
     * reports nothing more.
     */
    synchronized Hold end() {
        if (endedNanos.isEmpty()) {
            endedNanos = OptionalLong.of(System.nanoTime());
        }
        return hold();
    }

    /** Notes that the release found the lease lost, and reports if that was before its end. */
    void foundLost() {
        Hold last = hold();
        if (System.nanoTime() < last.validUntilNanos()) {
            reportEarlyLoss("a valid lease was no longer in the store: " + last);
        }
    }

    private synchronized void lost(LossCause cause) {
        if (endedNanos.isEmpty() && end().endedNanos().getAsLong() < validUntilNanos) {
            reportEarlyLoss("a valid lease was lost, " + cause + ": " + hold());
        }
    }

    private void reportEarlyLoss(String message) {
        recorder.recordEarlyLoss(new Recorder.EarlyLoss(new Period(invokedNanos, System.nanoTime()), message));
    }
}
