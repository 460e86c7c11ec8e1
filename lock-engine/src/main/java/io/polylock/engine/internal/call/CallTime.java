// SPDX-License-Identifier: Apache-2.0
package io.polylock.engine.internal.call;

import io.polylock.engine.internal.common.Durations;
import io.polylock.engine.internal.context.EngineContext;
import io.polylock.engine.internal.queue.Waiter;
import io.polylock.internal.Checks;
import java.time.Duration;

/** The time of one {@code acquireAll}, which all its locks share. Used by one thread at a time. */
final class CallTime {

    /**
     * Two calls that ask at the same time may each get a part of the locks, and must then try again. A wait below this leaves no time
     * for that, so it takes its locks one by one.
     */
    private static final Duration LEAST_WAIT_FOR_A_ROUND = Duration.ofMillis(100);

    private final EngineContext context;
    private final Duration wait;
    private final long startNanos;

    /** The wait and its overtime. */
    private Duration allowed;

    /** The time of the steps that got their locks. */
    private Duration spentOnGrants = Duration.ZERO;

    private long stepStartNanos;

    CallTime(EngineContext context, Duration wait) {
        this.context = context;
        this.wait = wait;
        this.allowed = wait;
        this.startNanos = context.nanoTime();
        this.stepStartNanos = startNanos;
    }

    Duration elapsed() {
        return Duration.ofNanos(context.nanoTime() - startNanos);
    }

    /** Negative after the deadline. */
    Duration remaining() {
        return allowed.minus(elapsed());
    }

    boolean allowsRound() {
        return !wait.isZero() && allowed.compareTo(LEAST_WAIT_FOR_A_ROUND) >= 0 && !isNearlyOver();
    }

    boolean isNearlyOver() {
        return remaining().compareTo(LEAST_WAIT_FOR_A_ROUND.dividedBy(2)) < 0;
    }

    private boolean hasOvertime() {
        return !wait.isZero() && !allowed.equals(wait);
    }

    boolean isOver() {
        return !getsWholeWait() && remaining().compareTo(Duration.ZERO) <= 0;
    }

    /** Returns the rest of the wait. It is at least a nanosecond, so that the call still asks once for a lock that may be free. */
    Duration restOfWait() {
        return getsWholeWait() ? wait : Durations.max(wait.minus(elapsed()), Duration.ofNanos(1));
    }

    /** True for the first step, and for a wait of zero, which means one attempt for each lock. */
    private boolean getsWholeWait() {
        return wait.isZero() || stepStartNanos == startNanos;
    }

    private Duration overtime() {
        return Duration.ofNanos(context.overtime().nanosAfterDeadline(Checks.saturatedNanos(wait), 0));
    }

    /** The wait for the next lock keeps the age of the call, and with it its place before younger calls. */
    Waiter.Origin origin() {
        Duration leastTimeout = hasOvertime() ? context.timeLimit(Checks.saturatedNanos(remaining())) : Duration.ZERO;
        return Waiter.Origin.ofCall(context.nanoTime(), leastTimeout, startWith(wait.minus(elapsed())))
                .after(elapsed().toNanos());
    }

    /** If earlier locks have left little time for the next request, a missing answer is a timeout and no failure of the store. */
    Waiter.Start nextStart() {
        return startWith(remaining());
    }

    private Waiter.Start startWith(Duration rest) {
        boolean isShort = rest.compareTo(context.answerWithin().dividedBy(2)) < 0;
        return isShort && spentOnGrants.compareTo(rest) > 0 ? Waiter.Start.LATE : Waiter.Start.IN_TIME;
    }

    void roundEnded(AcquireRound.Result round) {
        if (round.missed().isPresent()) {
            var _ = endStep();
        } else if (!round.kept().isEmpty()) {
            spentOnGrants = spentOnGrants.plus(endStep());
        }
    }

    /**
     * The call has got a lock. If that took more than half of the wait, it gets overtime for its remaining locks, once. It would
     * otherwise time out and release this lock unused.
     */
    void waitEnded() {
        Duration waited = endStep();
        spentOnGrants = spentOnGrants.plus(waited);
        if (allowed.equals(wait) && waited.multipliedBy(2).compareTo(wait) > 0) {
            allowed = Durations.max(wait, elapsed()).plus(overtime());
        }
    }

    private Duration endStep() {
        long start = stepStartNanos;
        stepStartNanos = context.nanoTime();
        return Duration.ofNanos(stepStartNanos - start);
    }
}
