// SPDX-License-Identifier: Apache-2.0
package io.polylock.engine.internal.lease;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.polylock.ReleaseOutcome;
import io.polylock.spi.Ownership;
import java.time.Duration;
import java.util.Optional;

/** Remembers the outcome of the releases of one lease, which may follow its end as well as its loss. Thread-safe. */
public final class ReleaseState {

    private final LeaseState lease;

    @GuardedBy("this")
    private Optional<ReleaseOutcome> outcome = Optional.empty();

    @GuardedBy("this")
    private Optional<ReleaseOutcome> publishedOutcome = Optional.empty();

    ReleaseState(LeaseState lease) {
        this.lease = lease;
    }

    /** The outcome of the last release; empty if there was none. */
    public synchronized Optional<ReleaseOutcome> outcome() {
        return outcome;
    }

    /** The outcome of an earlier release; empty if the release must be repeated. */
    synchronized Optional<ReleaseOutcome> knownOutcome() {
        return outcome.filter(earlier -> earlier != ReleaseOutcome.UNKNOWN);
    }

    /** Marks the lease as lost, because a renewal did not find it in the store. A later release has nothing to do. */
    synchronized Optional<LeaseState.Loss> loseAsNotFound(Ownership found) {
        Optional<ReleaseOutcome> notHeld = Optional.of(ReleaseOutcome.NOT_HELD); // A full heap must not hide the loss.
        Optional<LeaseState.Loss> loss = lease.lose(lease.causeIfNotFound(found));
        if (lease.phase() != LeaseState.Phase.ENDED) {
            outcome = notHeld;
        }
        return loss;
    }

    /**
     * If the holder releases the lease within its minimum hold, the lock must stay taken, but the holder gets its outcome now.
     * Records that outcome, and returns the rest of the hold. Empty if the hold is over, or if the lease was released before.
     */
    synchronized Optional<Duration> postpone() {
        Duration remaining = lease.time().remainingMinHold();
        if (remaining.isZero() || outcome.isPresent()) {
            return Optional.empty();
        }
        // The release of a lost lease is postponed too, because the store may still have its lock.
        outcome = Optional.of(lease.lossCause().isEmpty() ? ReleaseOutcome.RELEASED : ReleaseOutcome.NOT_HELD);
        return Optional.of(remaining);
    }

    /** Records the answer to a release. If the first one does not find the lease in the store, the lease was lost. */
    synchronized ReleaseOutcome answered(Ownership found) {
        if (found != Ownership.HELD && outcome.isEmpty()) {
            lease.notFoundByRelease(found);
        }
        ReleaseOutcome answer = found == Ownership.HELD ? ReleaseOutcome.RELEASED : ReleaseOutcome.NOT_HELD;
        outcome = Optional.of(answer);
        return answer;
    }

    /** Records a release without a clear answer. If an earlier release has had one, its outcome stays and is returned. */
    synchronized Optional<ReleaseOutcome> unanswered() {
        Optional<ReleaseOutcome> known = knownOutcome();
        if (known.isEmpty()) {
            outcome = Optional.of(ReleaseOutcome.UNKNOWN);
        }
        return known;
    }

    /** Records that the event for this outcome is being published. Returns false if the last event had the same outcome. */
    synchronized boolean markPublished(ReleaseOutcome published) {
        boolean isNew = !publishedOutcome.equals(Optional.of(published));
        publishedOutcome = Optional.of(published);
        return isNew;
    }
}
