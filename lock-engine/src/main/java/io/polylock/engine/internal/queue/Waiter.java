// SPDX-License-Identifier: Apache-2.0
package io.polylock.engine.internal.queue;

import io.polylock.engine.internal.common.LockOptions;
import io.polylock.engine.internal.common.Overtime;
import io.polylock.engine.internal.common.Slot;
import io.polylock.engine.internal.lease.LeaseHandle;
import io.polylock.internal.Checks;
import io.polylock.spi.LockName;
import java.time.Duration;
import java.util.Comparator;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;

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

    /**
     * A wait starts late if earlier locks of its call have used most of the time. A missing answer then counts as a timeout, and not
     * as a failure of the store.
     */
    public enum Start {
        IN_TIME,
        LATE
    }

    /** What a call with a wait of zero gets if the lock is taken. */
    public enum Miss {
        TIMEOUT,
        /** The call returns no lease, so it must not pay for an exception with a stack trace. */
        EMPTY
    }

    /**
     * What a waiter knows before it joins a queue.
     *
     * @param recipient gets the grant; it differs from the call of the waiter if that waits on behalf of others
     * @param lastResult a request that was contended or has failed just now, which a new queue does not repeat at once
     * @param leastFirstTimeLimit the time for the first attempt, even if the wait ends earlier
     * @param timeBefore the time that the same call has waited before
     */
    public record Origin(
            Recipient recipient,
            Optional<AttemptResult> lastResult,
            Duration leastFirstTimeLimit,
            Duration timeBefore,
            Start start,
            Miss miss) {

        public static Origin ofCall(long startNanos, Duration leastFirstTimeLimit, Start start) {
            return new Origin(
                    Recipient.startedAt(startNanos),
                    Optional.empty(),
                    leastFirstTimeLimit,
                    Duration.ZERO,
                    start,
                    Miss.TIMEOUT);
        }

        /** The origin of {@code tryAcquire}. */
        public static Origin ofTry(long startNanos) {
            return new Origin(
                    Recipient.startedAt(startNanos),
                    Optional.empty(),
                    Duration.ZERO,
                    Duration.ZERO,
                    Start.IN_TIME,
                    Miss.EMPTY);
        }

        /**
         * The origin of a waiter that queues on behalf of calls for a permit. It starts late, because their search has already shown
         * whether the store answers.
         */
        public static Origin onBehalfOf(Recipient recipient, Optional<AttemptResult> lastResult) {
            return new Origin(recipient, lastResult, Duration.ZERO, Duration.ZERO, Start.LATE, Miss.TIMEOUT);
        }

        /** The origin of a wait whose call has already waited for this time. */
        public Origin after(long nanos) {
            return new Origin(recipient, lastResult, leastFirstTimeLimit, timeBefore.plusNanos(nanos), start, miss);
        }
    }

    private static final long FINAL_CHECK_NANOS = Duration.ofMillis(50).toNanos();

    /** The call that began first is served first. Differences are compared, because the clock may overflow. */
    public static final Comparator<Waiter> ORDER = (one, other) -> one.rankNanos == other.rankNanos
            ? Long.compare(one.number, other.number)
            : Long.signum(one.rankNanos - other.rankNanos);

    private static final AtomicLong LAST_NUMBER = new AtomicLong();

    private final Slot slot;
    private final LockOptions options;
    private final long startNanos;
    private final long waitNanos;
    private final Runnable wakeUp;
    private final Origin origin;

    State state = State.QUEUED;
    boolean hasAsked;

    /** The round in which {@link ReaderAdmission} has admitted this reader; 0 if it has not. */
    int admittedInRound;

    /** The round of {@link ReaderAdmission} in which this waiter sent its last request. */
    int askedInRound;

    /** The grants of the queue before this waiter joined it. */
    long earlierGrants;

    /** The timeouts of the queue before this waiter joined it. */
    long earlierTimeouts;

    boolean wasPostponed;
    boolean isAskingAsAdmitted;
    boolean finalCheckDone;
    Optional<LeaseHandle> handedOver = Optional.empty();
    /** The time by which the queue sorts: the start of the call, or the rank of the waiter behind which this one was moved. */
    private long rankNanos;

    private long number = LAST_NUMBER.incrementAndGet();
    private boolean finalCheckPlanned;
    private long finalCheckNanos;
    private volatile long overtimeNanos;

    /** @param wakeUp makes the call ask for its next step; must not block */
    public Waiter(Slot slot, LockOptions options, long startNanos, Duration wait, Runnable wakeUp) {
        this(slot, options, startNanos, wait, wakeUp, Origin.ofCall(startNanos, Duration.ZERO, Start.IN_TIME));
    }

    public Waiter(Slot slot, LockOptions options, long startNanos, Duration wait, Runnable wakeUp, Origin origin) {
        this.slot = slot;
        this.origin = origin;
        this.options = options;
        this.startNanos = startNanos;
        this.waitNanos = Checks.saturatedNanos(wait);
        this.wakeUp = wakeUp;
        this.rankNanos = startNanos - origin.timeBefore().toNanos();
    }

    /**
     * Moves this waiter behind another in the {@link #ORDER}. It must be outside the queue meanwhile, because a sorted set does not
     * notice the change.
     */
    void stayBehind(Waiter other) {
        if (ORDER.compare(this, other) < 0) {
            rankNanos = other.rankNanos;
            number = LAST_NUMBER.incrementAndGet();
        }
    }

    /** The waiter for a repetition of the call. */
    public Waiter repeated(long nowNanos, Duration wait, Runnable newWakeUp) {
        return new Waiter(slot, options, nowNanos, wait, newWakeUp, origin.after(waitedNanos(nowNanos)));
    }

    public Slot slot() {
        return slot;
    }

    /** The name of the lock in the store. */
    public LockName name() {
        return slot.storedName();
    }

    public Origin origin() {
        return origin;
    }

    public LockOptions options() {
        return options;
    }

    public long waitNanos() {
        return waitNanos;
    }

    public long waitedNanos(long nowNanos) {
        return nowNanos - startNanos;
    }

    /** The time since the application called, which may have waited for other locks first. */
    public Duration timeOfCall(long nowNanos) {
        return origin.timeBefore().plusNanos(waitedNanos(nowNanos));
    }

    public long remainingNanos(long nowNanos) {
        return waitNanos - waitedNanos(nowNanos);
    }

    /** The time for which the call still waits for an answer of the store. It includes the overtime. */
    public long nanosForAnswer(long nowNanos) {
        return remainingNanos(nowNanos) + overtimeNanos;
    }

    /** Returns whether a hand-over to this waiter is in flight, and the call still has time for its answer. */
    boolean awaitsHandover(long nowNanos) {
        return state == State.HANDOVER_PENDING && nanosForAnswer(nowNanos) > 0;
    }

    /** A request or hand-over for this call starts now. If the deadline is near, the call gets overtime to wait for the answer. */
    void grantOvertime(Overtime overtime, long nowNanos) {
        overtimeNanos = overtime.nanosAfterDeadline(waitNanos, remainingNanos(nowNanos));
    }

    /**
     * The time until the final check: 50 ms or four round trips before the wait ends, or in the middle of what remains if that is later.
     */
    public long nanosUntilFinalCheck(long nowNanos, long roundTripNanos) {
        long remaining = remainingNanos(nowNanos);
        if (!finalCheckPlanned) {
            finalCheckPlanned = true;
            finalCheckNanos =
                    nowNanos + remaining - Math.min(Math.max(FINAL_CHECK_NANOS, 4 * roundTripNanos), remaining / 2);
        }
        return finalCheckNanos - nowNanos;
    }

    public void wakeUp() {
        wakeUp.run();
    }
}
