// SPDX-License-Identifier: Apache-2.0
package io.polylock.internal.queue;

import io.polylock.internal.common.Checks;
import io.polylock.internal.common.LockOptions;
import io.polylock.internal.common.Slot;
import io.polylock.internal.lease.LeaseHandle;
import io.polylock.spi.LockName;
import java.time.Duration;
import java.util.Optional;

/** A call that waits for a lock. {@link WaitQueues} guards the fields that change. */
public final class Waiter {

    enum State {
        /** In the queue. The first waiter of a queue sends its requests. */
        QUEUED,
        /** First in the queue, while a request is in flight that hands the lock over to it. */
        HANDOVER_PENDING,
        /** Out of the queue: the lock was handed over, and the lease is ready to be taken. */
        HANDED_OVER,
        /** Out of the queue: it has its lease or gave up. */
        LEFT
    }

    private static final long FINAL_CHECK_NANOS = Duration.ofMillis(50).toNanos();

    private final Slot slot;
    private final LockOptions options;
    private final long startNanos;
    private final long waitNanos;
    private final Runnable wakeUp;

    State state = State.QUEUED;
    Optional<AttemptResult> lastResult = Optional.empty();
    boolean hasAsked;
    boolean finalCheckDone;
    Optional<LeaseHandle> handedOver = Optional.empty();
    private Recipient recipient;
    private Duration leastFirstTimeLimit = Duration.ZERO;
    private boolean startedLate;
    private boolean finalCheckPlanned;
    private long finalCheckNanos;

    /** @param wakeUp makes the call ask for its next step; must not block */
    public Waiter(Slot slot, LockOptions options, long startNanos, Duration wait, Runnable wakeUp) {
        this.slot = slot;
        this.recipient = Recipient.startedAt(startNanos);
        this.options = options;
        this.startNanos = startNanos;
        this.waitNanos = Checks.saturatedNanos(wait);
        this.wakeUp = wakeUp;
    }

    public Slot slot() {
        return slot;
    }

    /** The name of the lock in the store. */
    public LockName name() {
        return slot.storedName();
    }

    public Recipient recipient() {
        return recipient;
    }

    /** Lets the waiter wait on behalf of other calls. Must be called before it joins a queue. */
    public void waitsFor(Recipient calls) {
        recipient = calls;
    }

    /**
     * Lets a new queue continue after a request that was contended or has failed just now, instead of repeating it at once. Must be
     * called before the waiter joins a queue.
     */
    public void continuesAfter(AttemptResult result) {
        lastResult = Optional.of(result);
    }

    /** Gives the first attempt this time even if the wait ends earlier. Must be called before the waiter joins a queue. */
    public void firstAttemptHas(Duration least) {
        leastFirstTimeLimit = least;
    }

    public Duration leastFirstTimeLimit() {
        return leastFirstTimeLimit;
    }

    public LockOptions options() {
        return options;
    }

    /** Returns whether the call sends one request only, because its wait is zero. */
    public boolean triesOnce() {
        return waitNanos == 0;
    }

    /**
     * Records the time that the same call has spent on other locks. Must be called before the waiter joins a queue.
     *
     * @param answerWithin the usual time limit of a request
     */
    public void continuesAfter(Duration earlier, Duration answerWithin) {
        startedLate = earlier.toNanos() > waitNanos && waitNanos < answerWithin.toNanos() / 2;
    }

    /** Returns whether other locks have used most of the wait, and left too little of it to blame a store that does not answer. */
    boolean startedLate() {
        return startedLate;
    }

    public long waitedNanos(long nowNanos) {
        return nowNanos - startNanos;
    }

    public long remainingNanos(long nowNanos) {
        return waitNanos - waitedNanos(nowNanos);
    }

    /**
     * The time until the final check: 50 ms before the wait ends, or in the middle of what remains if that is later.
     */
    public long nanosUntilFinalCheck(long nowNanos) {
        long remaining = remainingNanos(nowNanos);
        if (!finalCheckPlanned) {
            finalCheckPlanned = true;
            finalCheckNanos = nowNanos + remaining - Math.min(FINAL_CHECK_NANOS, remaining / 2);
        }
        return finalCheckNanos - nowNanos;
    }

    public void wakeUp() {
        wakeUp.run();
    }
}
