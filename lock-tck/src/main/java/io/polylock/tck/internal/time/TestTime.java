// SPDX-License-Identifier: Apache-2.0
package io.polylock.tck.internal.time;

import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.memory.VirtualClock;
import io.polylock.spi.LockClock;
import io.polylock.tck.internal.harness.HarnessCapability;
import java.time.Duration;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.opentest4j.AssertionFailedError;

/**
 * The clock of one test, real or virtual, and the waits that are measured by it. Decides whether an observation came
 * too late, because a late look at a lock with a short TTL proves nothing. Thread-safe.
 */
public final class TestTime {

    /** The TTL of rules about expiry; see {@link #ttl()}. */
    public static final Duration TTL = TimeoutScale.stretch(Duration.ofMillis(400));

    /** The TTL of rules about renewal; see {@link #renewedTtl()}. */
    public static final Duration RENEWED_TTL = TimeoutScale.stretch(Duration.ofMillis(900));

    /** A TTL that does not end during a rule. */
    public static final Duration LONG_TTL = Duration.ofSeconds(60);

    /** A TTL that does not end during a rule with thousands of requests. */
    public static final Duration LONGER_TTL = LONG_TTL.multipliedBy(5);

    /** The timeout for events that are expected at once, long enough for a busy machine. */
    public static final Duration TIMEOUT = TimeoutScale.stretch(Duration.ofSeconds(10));

    /**
     * The timeout for events that must not depend on a safety poll. It is not stretched, because the first safety poll comes
     * after 4 s.
     */
    public static final Duration BEFORE_SAFETY_POLL = Duration.ofSeconds(3);

    /** A wait that ends soon, but not before a busy machine has received the first answer. */
    public static final Duration SHORT_WAIT = TimeoutScale.stretch(Duration.ofMillis(500));

    private static final Duration CHECK_INTERVAL = Duration.ofMillis(5);

    private static final int LARGEST_TTL_FACTOR = 8;

    /** A delay of the {@link StallDetector} that shows a pause. Single threads may then have waited many times as long. */
    private static final Duration PAUSE = Duration.ofSeconds(1);

    private final LockClock clock;
    private final Duration expiryLag;
    private final Supplier<Duration> simulatedStall;
    private volatile Optional<StallDetector> stallDetector = Optional.empty();

    /** Doubled each time that the machine was too slow. */
    private volatile int ttlFactor = 1;

    public TestTime(LockClock clock, Duration expiryLag, Supplier<Duration> simulatedStall) {
        this.expiryLag = expiryLag;
        this.clock = clock instanceof VirtualClock ? clock : new ShiftedClock(clock);
        this.simulatedStall = simulatedStall;
    }

    /** Begins an attempt of the rule. The first one has the number 1. */
    public void beginAttempt(int number) {
        ttlFactor = Math.min(1 << (number - 1), LARGEST_TTL_FACTOR);
        stallDetector = isVirtual() ? Optional.empty() : Optional.of(StallDetector.start());
    }

    public void endAttempt() {
        stallDetector.ifPresent(StallDetector::close);
    }

    /** The clock of the managers under test. */
    public LockClock clock() {
        return clock;
    }

    /** Whether time passes only when the test says so, so that counts and times are exact. */
    public boolean isVirtual() {
        return clock instanceof VirtualClock;
    }

    /** The TTL of a lock whose expiry a rule observes. Each repetition doubles it. */
    public Duration ttl() {
        return TTL.multipliedBy(ttlFactor);
    }

    /** The TTL of a lock that is renewed. Each repetition doubles it. */
    public Duration renewedTtl() {
        return RENEWED_TTL.multipliedBy(ttlFactor);
    }

    /** Stretches a TTL or a wait by the {@link TimeoutScale}, and doubles it with each of the first three repetitions. */
    public Duration scaled(Duration duration) {
        return TimeoutScale.stretch(duration).multipliedBy(ttlFactor);
    }

    public long nanos() {
        return clock.nanoTime();
    }

    public Duration since(long startNanos) {
        return Duration.ofNanos(clock.nanoTime() - startNanos);
    }

    /**
     * Returns the time for which the threads of this JVM have stood still in this attempt, so that no client could run. It is zero on a
     * virtual clock.
     */
    public Duration stalled() {
        return stallDetector.map(StallDetector::stalled).orElse(Duration.ZERO);
    }

    /** Lets time pass; returns at once if the duration is negative. */
    public void elapse(Duration duration) {
        if (duration.isNegative()) {
            return;
        }
        try {
            if (clock instanceof VirtualClock virtual) {
                virtual.pass(duration);
            } else {
                clock.newPause().await(duration);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    /** The time for which the store may keep a lock after its TTL, as the test harness states it. */
    public Duration lag() {
        return expiryLag;
    }

    /** Lets time pass that is meant to end a lock, and the lag of the store. */
    public void outlast(Duration duration) {
        elapse(duration.plus(expiryLag));
    }

    /** Pauses between two requests for a lock that is about to end. With a lag that can take seconds, so the pause is longer then. */
    public void pauseBeforeExpiry(Duration pause) {
        elapse(pause.plus(expiryLag.dividedBy(200)));
    }

    /** As {@link #eventually}, for a condition that needs the end of a lock. */
    public void untilExpiry(String claim, Duration limit, BooleanSupplier condition) {
        eventually(claim, limit.plus(expiryLag), condition);
    }

    /** Waits for a condition. Returns false if it is not true within the timeout. */
    public boolean within(Duration limit, BooleanSupplier condition) {
        long start = nanos();
        while (!condition.getAsBoolean()) {
            if (since(start).compareTo(limit) > 0) {
                return condition.getAsBoolean(); // the thread may have stalled since the last check
            }
            elapse(CHECK_INTERVAL);
        }
        return true;
    }

    /** Waits for a condition. Fails if it is not true within the timeout. */
    public void eventually(String claim, Duration limit, BooleanSupplier condition) {
        if (!within(limit, condition)) {
            requireNoPause();
            throw new AssertionFailedError(claim + ": not within " + limit);
        }
    }

    /** Changes the wall clock of the managers. A backend that reads the clock of the machine does not notice it. */
    public void moveWallClock(Duration offset) {
        if (clock instanceof VirtualClock virtual) {
            virtual.moveWallClock(offset);
        } else if (clock instanceof ShiftedClock shifted) {
            shifted.moveWallClock(offset);
        }
    }

    /** Changes the wall clock of the managers and of the backend, which is possible only on a virtual clock. */
    public void moveBackendWallClock(Duration offset) {
        if (!isVirtual()) {
            throw HarnessCapability.WALL_CLOCK.notOffered();
        }
        moveWallClock(offset);
    }

    /** Ends the attempt as too late if more time has passed than the limit. */
    public void requireWithin(long startNanos, Duration limit) {
        Duration took = since(startNanos);
        if (took.compareTo(limit) >= 0) {
            throw new TooLateException(
                    "an observation that was needed within " + millis(limit) + " came after " + millis(took));
        }
    }

    /**
     * Returns an observation that is meaningful only within the limit, such as a TTL. The rule must check it before the next one,
     * because a late observation ends the attempt.
     */
    public <T> T observe(long startNanos, Duration limit, Supplier<T> observation) {
        return observe(startNanos, limit, observation, observed -> {});
    }

    /** As {@link #observe(long, Duration, Supplier)}, with a check of what must be true however late the observation is. */
    public <T> T observe(long startNanos, Duration limit, Supplier<T> observation, Consumer<T> atAnyTime) {
        try {
            T observed = observation.get();
            atAnyTime.accept(observed);
            requireWithin(startNanos, limit);
            return observed;
        } catch (LockBackendException failure) {
            if (failure.outcome() != Outcome.REFUSED) {
                requireWithin(startNanos, limit); // a quorum may not know the owner of a lock that is just expiring
            }
            throw failure;
        }
    }

    /**
     * Returns true if a request that has just failed has used up its timeout. Half of it counts, in whole milliseconds, because
     * a backend divides the limit among its steps.
     */
    public boolean isTimeout(LockBackendException failure, long sentNanos, Duration limit) {
        return failure.outcome() != Outcome.REFUSED && since(sentNanos).toMillis() >= limit.toMillis() / 2;
    }

    /** Ends the attempt as too late if a request that has just failed has used up its timeout. */
    public void requireNoTimeout(LockBackendException failure, long sentNanos, Duration limit) {
        if (isTimeout(failure, sentNanos, limit)) {
            throw new TooLateException("a request used up its timeout of " + millis(limit));
        }
    }

    /**
     * Ends the attempt as too late if this JVM was paused, for example at a safepoint on an overloaded virtual machine. To be called only
     * after a timeout has ended.
     */
    public void requireNoPause() {
        Duration longest = stallDetector.map(StallDetector::longestDelay).orElseGet(simulatedStall);
        if (longest.compareTo(PAUSE) >= 0) {
            throw new TooLateException("a timeout ended while the JVM was paused for " + millis(longest));
        }
    }

    /** As {@link #requireNoPause}, if a rule has ended because a request got no answer. */
    public void requireNoPauseIfUnanswered(@Nullable Throwable failure) {
        if (failure instanceof LockBackendException request && request.outcome() != Outcome.REFUSED) {
            requireNoPause();
        }
    }

    /**
     * Checks that background work, such as a renewal, was done before its deadline. If not, the attempt ends as too late on a busy
     * machine and fails on any other. Must not be used for safety, because that holds on every machine.
     *
     * @param otherwise what has happened if the deadline was missed
     */
    public void assertInTime(boolean done, String otherwise) {
        if (done) {
            return;
        }
        if (stallDetector
                .map(StallDetector::machineWasBusy)
                .orElseGet(() -> !simulatedStall.get().isZero())) {
            throw new TooLateException(
                    otherwise + stallDetector.map(stalls -> " while " + stalls).orElse(""));
        }
        throw new AssertionFailedError(otherwise);
    }

    public static String millis(Duration duration) {
        return duration.toMillis() + " ms";
    }
}
