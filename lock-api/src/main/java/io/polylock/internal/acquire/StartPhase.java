// SPDX-License-Identifier: Apache-2.0
package io.polylock.internal.acquire;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.internal.concurrent.SystemClock;
import io.polylock.internal.context.EngineContext;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockClock;
import java.lang.management.ManagementFactory;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.LongSupplier;

/**
 * Lets the first call of a JVM on a backend start again if the JVM, and not the store, has used its time. That call loads the classes of the
 * store's client, which takes many time limits on a small share of a processor. Each repetition is a call like any other: its requests have
 * new owner tokens and their own validity, and those without an answer are undone. Thread-safe.
 *
 * <p>A timer divides the time into intervals. The JVM has used an interval if it loaded classes, or if the timer was late, because a CPU
 * quota stops all threads. Neither happens in a process that only waits for a store.
 */
public final class StartPhase {

    public static final Duration LONGEST = Duration.ofMinutes(2);

    /** The time before a repetition. Without it, the repetitions for a store that refuses connections would use up the quota. */
    public static final Duration PAUSE = Duration.ofMillis(200);

    private static final Duration TICK = Duration.ofMillis(20);

    /** Most first calls end earlier, and need not load the classes of the counter. */
    private static final long COUNT_CLASSES_AFTER_NANOS = Duration.ofSeconds(1).toNanos();

    /** The used time counts as far as it exceeds this part of all time. */
    private static final int TOLERATED_PART = 5;

    /** A single interval may be a pause of the JVM. */
    private static final int LEAST_USED_INTERVALS = 2;

    private static final long LEAST_USED_NANOS = Duration.ofMillis(250).toNanos();

    /** An idle JVM needs 2 s from this amount to the least one. */
    private static final long MOST_USED_NANOS = Duration.ofMillis(650).toNanos();

    /**
     * What the phase depends on besides the clock.
     *
     * @param longest zero if no call is repeated
     * @param loadedClasses the number of classes that the JVM has loaded, or 0 if that is unknown
     * @param warm set once a call of any manager has ended on this kind of backend, which has then loaded its classes
     */
    public record Source(Duration longest, LongSupplier loadedClasses, AtomicBoolean warm) {

        private static final Map<String, AtomicBoolean> WARM_BACKENDS = new ConcurrentHashMap<>();

        /** Only the time of the system clock passes while the JVM works. */
        public static Source of(LockClock clock, LockBackend backend) {
            AtomicBoolean warm =
                    WARM_BACKENDS.computeIfAbsent(backend.getClass().getName(), name -> new AtomicBoolean());
            return new Source(clock instanceof SystemClock ? LONGEST : Duration.ZERO, Source::classesOfJvm, warm);
        }

        private static long classesOfJvm() {
            try {
                return ManagementFactory.getClassLoadingMXBean().getTotalLoadedClassCount();
            } catch (RuntimeException | LinkageError noModule) {
                return 0;
            }
        }
    }

    /** A blocking call. */
    public interface Call<T> {
        T run(Duration wait) throws InterruptedException;
    }

    private final EngineContext context;
    private final Source source;
    private volatile boolean begun;
    private volatile boolean over;

    @GuardedBy("this")
    private long startNanos;

    /** Counts from the start, as the last measurement does. */
    @GuardedBy("this")
    private long endNanos;

    @GuardedBy("this")
    private long measuredNanos;

    @GuardedBy("this")
    private long usedNanos;

    @GuardedBy("this")
    private int usedIntervals;

    @GuardedBy("this")
    private long classes = Long.MAX_VALUE;

    public StartPhase(EngineContext context, Source source) {
        this.context = context;
        this.source = source;
        this.endNanos = source.longest().toNanos();
        this.over = source.longest().isZero();
    }

    /** Runs a call and its repetitions, which wait for one time limit unless the call does not wait. */
    public <T> T run(Duration wait, Call<T> call) throws InterruptedException {
        callStarted();
        try {
            Optional<LockBackendException> earlier = Optional.empty();
            for (Duration next = wait; ; next = wait.isZero() ? wait : context.answerWithin()) {
                try {
                    return call.run(next);
                } catch (LockBackendException e) {
                    earlier = Optional.of(failureOfCall(earlier, e));
                    if (!repeats(e)) {
                        throw earlier.get();
                    }
                }
                context.clock().newPause().await(PAUSE);
            }
        } finally {
            callEnded();
        }
    }

    /** A repetition that was not applied does not make the outcome of an earlier request known. */
    public static LockBackendException failureOfCall(
            Optional<LockBackendException> earlier, LockBackendException last) {
        return earlier.filter(first -> first.outcome() == Outcome.UNKNOWN && last.outcome() == Outcome.NOT_APPLIED)
                .orElse(last);
    }

    public void callStarted() {
        if (!over && !begun) {
            begin();
        }
    }

    private synchronized void begin() {
        if (!begun && source.warm().get()) {
            over = true;
        } else if (!begun) {
            begun = true;
            startNanos = context.nanoTime();
            context.workers().after(TICK, this::tick);
        }
    }

    /** Calls that have run beside the first one may still fail for the same reason, so they get one more time limit. */
    public void callEnded() {
        if (over) {
            return;
        }
        source.warm().set(true);
        synchronized (this) {
            over = !isJvmBusy();
            endNanos = Math.min(endNanos, measuredNanos + context.answerWithin().toNanos());
        }
    }

    public boolean repeats(LockBackendException failure) {
        return !over && failure.outcome() != Outcome.REFUSED && isJvmBusy();
    }

    /** Measures first, because a thread that was stopped may continue before the timer. */
    private synchronized boolean isJvmBusy() {
        measure();
        return !over && usedIntervals >= LEAST_USED_INTERVALS && usedNanos >= LEAST_USED_NANOS;
    }

    private synchronized void tick() {
        if (!over) {
            measure();
            context.workers().after(TICK, this::tick);
        }
    }

    private synchronized void measure() {
        long interval = context.nanoTime() - startNanos - measuredNanos;
        long classesBefore = classes;
        if (measuredNanos + interval >= COUNT_CLASSES_AFTER_NANOS) {
            classes = source.loadedClasses().getAsLong();
        }
        measuredNanos = context.nanoTime() - startNanos; // The first count is slow, and belongs to no interval.
        if (measuredNanos >= endNanos) {
            over = true;
        }
        // A delay below one tick does not count, because the timers of some systems are that coarse.
        if (classes > classesBefore || interval >= 2 * TICK.toNanos()) {
            usedIntervals++;
            usedNanos += interval;
        }
        usedNanos = Math.max(0, Math.min(usedNanos - interval / TOLERATED_PART, MOST_USED_NANOS));
        usedIntervals = usedNanos == 0 ? 0 : usedIntervals;
    }
}
