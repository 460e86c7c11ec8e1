// SPDX-License-Identifier: Apache-2.0
package io.polylock.redlock.internal.lease;

import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.internal.support.Futures;
import io.polylock.internal.support.RequestLimiter;
import io.polylock.spi.Acquisition;
import io.polylock.spi.LockClock;
import io.polylock.spi.LockRequest;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/**
 * Limits the attempts in flight once the nodes cannot answer all of them in time. Each node would otherwise answer other attempts, so that
 * few get a majority, and the rest would have to be released again. Thread-safe.
 *
 * <p>There is no limit at first. Each attempt that runs out of time lowers it by one, and each fast one raises it. It ends when no attempt
 * is left.
 */
public final class AttemptLimiter {

    private static final int NO_LIMIT = Integer.MAX_VALUE;
    private static final int LEAST_LIMIT = 32;

    /** An attempt is fast if it takes less than this part of its time. */
    private static final int FAST_PART = 4;

    private final LockClock clock;
    private final LockClock.Workers timer;
    private final Function<LockRequest, CompletableFuture<Acquisition>> attempt;
    private final RequestLimiter queue = new RequestLimiter(Runnable::run, this::limit);

    // changed inside the monitor
    private volatile int limit = NO_LIMIT;
    private int open;

    public AttemptLimiter(
            LockClock clock, LockClock.Workers timer, Function<LockRequest, CompletableFuture<Acquisition>> attempt) {
        this.clock = clock;
        this.timer = timer;
        this.attempt = attempt;
    }

    /** Starts an attempt when there is room. The wait for that counts towards the time limit of the request. */
    public CompletableFuture<Acquisition> submit(LockRequest request) {
        opened();
        return Futures.started(() -> limit == NO_LIMIT ? start(request) : enqueue(request))
                .whenComplete((answer, failure) -> closed());
    }

    private CompletableFuture<Acquisition> enqueue(LockRequest request) {
        long timeNanos = request.answerWithin().toNanos();
        long endNanos = clock.nanoTime() + timeNanos;
        CompletableFuture<Duration> turn = new CompletableFuture<>();
        CompletableFuture<Acquisition> answer = turn.thenCompose(left -> start(request.withAnswerWithin(left)));
        LockClock.Scheduled timeout =
                timer.after(request.answerWithin(), () -> turn.completeExceptionally(notSent(request)));
        queue.execute(request.name(), () -> !turn.isDone() && endNanos - clock.nanoTime() < timeNanos / 2, () -> {
            timeout.cancel();
            long leftNanos = endNanos - clock.nanoTime();
            if (leftNanos > 0) {
                turn.complete(Duration.ofNanos(leftNanos));
            } else {
                turn.completeExceptionally(notSent(request));
            }
            return answer;
        });
        return answer;
    }

    private CompletableFuture<Acquisition> start(LockRequest request) {
        long startNanos = clock.nanoTime();
        long timeNanos = request.answerWithin().toNanos();
        return attempt.apply(request).whenComplete((answer, failure) -> {
            long tookNanos = clock.nanoTime() - startNanos;
            if (failure != null && tookNanos > timeNanos / 2) {
                lowerLimit();
            } else if (failure == null && tookNanos < timeNanos / FAST_PART) {
                raiseLimit();
            }
        });
    }

    private int limit() {
        return limit;
    }

    private synchronized void lowerLimit() {
        limit = Math.max(LEAST_LIMIT, Math.min(limit, open) - 1);
    }

    private synchronized void raiseLimit() {
        limit = limit < open ? limit + 1 : limit;
    }

    private synchronized void opened() {
        open++;
    }

    private synchronized void closed() {
        limit = --open == 0 ? NO_LIMIT : limit;
    }

    private static LockBackendException notSent(LockRequest request) {
        return new LockBackendException(
                Outcome.NOT_APPLIED,
                "lock '" + request.name() + "': the quorum did not answer the requests before this one within "
                        + request.answerWithin());
    }
}
