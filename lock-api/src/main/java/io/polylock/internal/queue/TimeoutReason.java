// SPDX-License-Identifier: Apache-2.0
package io.polylock.internal.queue;

import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.LockTimeoutException;
import io.polylock.spi.Holder;
import io.polylock.spi.LockName;
import java.time.Duration;
import java.util.Optional;

/**
 * Collects what is known about the holder of a lock, for the exception of a waiter that times out. Its owner
 * guards it.
 */
public final class TimeoutReason {

    private boolean seenHeld;
    private Optional<Duration> freeIn = Optional.empty();
    private Optional<String> holderLabel = Optional.empty();
    private boolean inspected;
    private Optional<LockBackendException> failure = Optional.empty();
    private boolean failureCutShort;

    /** An attempt that may have left the lock taken, and that later answers do not explain. */
    private Optional<LockBackendException> unanswered = Optional.empty();

    /** Returns whether a failed request had less time than usual and used it up. */
    public static boolean wasCutShort(Duration timeLimit, Duration usualTimeLimit, long tookNanos) {
        return timeLimit.compareTo(usualTimeLimit) < 0 && tookNanos >= timeLimit.toNanos() / 2;
    }

    public void contended(Optional<Duration> holderTtl) {
        seenHeld = true;
        freeIn = holderTtl;
        failure = Optional.empty();
    }

    public void failed(LockBackendException problem) {
        failure = Optional.of(problem);
        failureCutShort = false;
        unanswered = problem.outcome() == Outcome.UNKNOWN ? failure : unanswered;
    }

    void firstWaiterLeft() {
        unanswered = Optional.empty();
    }

    /** A request failed that had less time than usual, because its wait ended. That says little about the store. */
    public void failedCutShort(LockBackendException problem) {
        if (failure.isEmpty() || failureCutShort) {
            failure = Optional.of(problem);
            failureCutShort = true;
        }
    }

    void heldByThisManager() {
        seenHeld = true;
        freeIn = Optional.empty();
        holderLabel = Optional.empty();
        inspected = false;
        failure = Optional.empty();
    }

    /** The lock may have another holder from now on. */
    void released() {
        inspected = false;
    }

    /** Starts an inspection. Returns false if the holder was inspected before. */
    boolean startInspection() {
        boolean needed = !inspected;
        inspected = true;
        return needed;
    }

    void inspected(Holder holder) {
        holderLabel = holder.label();
        freeIn = holder.remaining();
    }

    /** Creates a timeout if the lock was held by another owner, and a failure if the store did not answer. */
    public RuntimeException exception(Waiter waiter, Duration waited) {
        LockName name = waiter.slot().lockName();
        boolean storeAnswered = seenHeld || waiter.startedLate();
        if (!storeAnswered && failure.isPresent() && failureCutShort) {
            return new LockBackendException(
                    failure.get().outcome(),
                    "lock '" + name + "': the wait ended after " + waited
                            + " without an answer: the store hangs, or the wait was shorter than a round trip; wait longer, "
                            + "or use tryAcquire(), whose request has the full time limit ("
                            + failure.get().getMessage() + ")",
                    failure.get());
        }
        if (!storeAnswered || (failure.isPresent() && !failureCutShort)) {
            return failure.orElseGet(() -> new LockBackendException(
                    Outcome.NOT_APPLIED,
                    "lock '" + name + "': the store did not answer the calls before this one in the queue within "
                            + waited));
        }
        LockTimeoutException timeout = new LockTimeoutException(name.value(), waited, freeIn, holderLabel);
        unanswered.ifPresent(timeout::initCause);
        failure.ifPresent(timeout::addSuppressed);
        return timeout;
    }
}
