// SPDX-License-Identifier: Apache-2.0
package io.polylock.engine.internal.acquire;

import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.engine.internal.context.EngineContext;
import io.polylock.engine.internal.support.Causes;
import io.polylock.internal.Checks;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.atomic.AtomicReference;

/**
 * Lets calls start again while the manager makes its first connection, which includes loading the classes of the store's client. That time
 * begins with the first call. It ends after {@link io.polylock.ManagerOptions#connectWithin}, or with any result but silence. A repetition
 * is a call like any other: its requests have new owner tokens, and those without an answer are undone. Thread-safe.
 */
public final class FirstConnection {

    /** The time before a repetition. */
    public static final Duration PAUSE = Duration.ofMillis(200);

    /** A blocking call. */
    public interface Call<T> {
        T run(Duration wait) throws InterruptedException;
    }

    private final EngineContext context;
    private final long longestNanos;
    private final AtomicReference<OptionalLong> startNanos = new AtomicReference<>(OptionalLong.empty());
    private volatile boolean isOver;

    public FirstConnection(EngineContext context, Duration longest) {
        this.context = context;
        this.longestNanos = Checks.saturatedNanos(longest);
    }

    /**
     * Runs a call, and repeats it while the first connection is being made. A repetition waits for one request timeout, or not at all
     * if the call has no wait.
     */
    public <T> T run(Duration wait, Call<T> call) throws InterruptedException {
        callStarted();
        Optional<LockBackendException> earlier = Optional.empty();
        for (Duration next = wait; ; next = wait.isZero() ? wait : context.answerWithin()) {
            try {
                T result = call.run(next);
                answered();
                return result;
            } catch (LockBackendException e) {
                earlier = Optional.of(failureOfCall(earlier, e));
                if (!repeats(e)) {
                    throw earlier.get();
                }
            }
            context.clock().newPause().await(PAUSE);
        }
    }

    /**
     * Selects the failure to report. If an earlier attempt had an unknown outcome, that stays true although the last one was not
     * applied.
     */
    public static LockBackendException failureOfCall(
            Optional<LockBackendException> earlier, LockBackendException last) {
        return earlier.filter(first -> first.outcome() == Outcome.UNKNOWN && last.outcome() == Outcome.NOT_APPLIED)
                .orElse(last);
    }

    public void callStarted() {
        if (!isOver) {
            startNanos.updateAndGet(start -> start.isPresent() ? start : OptionalLong.of(context.nanoTime()));
        }
    }

    public void answered() {
        if (!isOver) {
            isOver = true;
        }
    }

    /**
     * Ends the repetitions if a failure shows that the client is loaded and has met a real error. A quick failure shows that too,
     * unless its cause is the timeout of a connection attempt that began earlier.
     */
    public void requestFailed(LockBackendException failure, long tookNanos, Duration timeLimit) {
        boolean isEarly = tookNanos < timeLimit.toNanos() / 2;
        if (!isOver
                && (!mayBeSilence(failure)
                        || (isEarly && Causes.of(failure).reasons().noneMatch(FirstConnection::isTimeout)))) {
            answered();
        }
    }

    /**
     * Returns whether the call starts again: the store has only been silent so far, and another attempt fits into the time for the
     * first connection.
     */
    public boolean repeats(LockBackendException failure) {
        if (!isOver && !mayBeSilence(failure)) {
            answered();
        }
        return !isOver
                && context.nanoTime()
                                - Objects.requireNonNull(startNanos.get()).orElseThrow()
                                + PAUSE.plus(context.answerWithin()).toNanos()
                        <= longestNanos;
    }

    /** Any exception of the store's client but a timeout shows that the client has been loaded, and has met an error. */
    private static boolean mayBeSilence(LockBackendException failure) {
        return failure.outcome() != Outcome.REFUSED
                && Causes.of(failure)
                        .reasons()
                        .allMatch(reason -> reason instanceof LockBackendException || isTimeout(reason));
    }

    /** The timeouts of the JDK and of the clients have no common supertype. */
    private static boolean isTimeout(Throwable reason) {
        return reason.getClass().getName().endsWith("TimeoutException");
    }
}
