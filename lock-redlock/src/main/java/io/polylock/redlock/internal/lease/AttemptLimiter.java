// SPDX-License-Identifier: Apache-2.0
package io.polylock.redlock.internal.lease;

import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.engine.internal.support.AnswerTimes;
import io.polylock.engine.internal.support.Futures;
import io.polylock.engine.internal.support.QueueOrder.Age;
import io.polylock.engine.internal.support.RequestLimiter;
import io.polylock.spi.Acquisition;
import io.polylock.spi.LockClock;
import io.polylock.spi.LockRequest;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Function;

/**
 * Limits the attempts in flight once the nodes cannot answer all of them in time. Each node would otherwise answer other attempts, so that
 * few get a majority, and the rest would have to be released again. Thread-safe.
 *
 * <p>There is no limit at first. Each attempt that runs out of time sets it below the number in flight, and each fast one raises it by
 * one. It ends when no attempt is left.
 */
public final class AttemptLimiter {

    private static final int NO_LIMIT = Integer.MAX_VALUE;
    private static final int LEAST_LIMIT = 32;

    private final LockClock clock;
    private final LockClock.Workers workers;
    private final Function<LockRequest, CompletableFuture<Acquisition>> attempt;
    private final RequestLimiter queue;

    /** For each waiting attempt, the action that fails it. */
    private final Set<Runnable> waiting = ConcurrentHashMap.newKeySet();

    private volatile boolean isClosed;

    // changed inside the monitor
    private volatile int limit = NO_LIMIT;
    private int open;
    private final AnswerTimes times = new AnswerTimes();

    public AttemptLimiter(
            LockClock clock, LockClock.Workers workers, Function<LockRequest, CompletableFuture<Acquisition>> attempt) {
        this.clock = clock;
        this.workers = workers;
        this.queue = new RequestLimiter(workers.lane("attempt", 1), () -> limit);
        this.attempt = attempt;
    }

    /** Starts an attempt when there is room. The wait for that counts towards the timeout of the request. */
    public CompletableFuture<Acquisition> submit(LockRequest request) {
        opened();
        return Futures.started(() -> limit == NO_LIMIT ? start(request) : enqueue(request))
                .whenComplete((_, _) -> closed());
    }

    /** Fails the attempts that have not started. */
    public void close() {
        isClosed = true;
        waiting.forEach(Runnable::run);
    }

    private CompletableFuture<Acquisition> enqueue(LockRequest request) {
        long timeNanos = request.answerWithin().toNanos();
        long endNanos = clock.nanoTime() + timeNanos;
        CompletableFuture<Long> turn = new CompletableFuture<>();
        Runnable giveUp = () -> turn.complete(0L);
        LockClock.Scheduled timeout = workers.after(request.answerWithin(), giveUp);
        waiting.add(giveUp);
        CompletableFuture<Acquisition> answer = turn.thenCompose(leftNanos -> {
            waiting.remove(giveUp);
            timeout.cancel();
            return leftNanos > 0 && !isClosed
                    ? start(request.withAnswerWithin(Duration.ofNanos(leftNanos)))
                    : CompletableFuture.failedFuture(notSent(request));
        });
        try {
            queue.execute(request.name(), () -> Age.of(endNanos - clock.nanoTime(), timeNanos), () -> {
                turn.complete(endNanos - clock.nanoTime());
                return answer;
            });
        } catch (RejectedExecutionException | OutOfMemoryError noThread) {
            giveUp.run();
        }
        if (isClosed) {
            giveUp.run();
        }
        return answer;
    }

    private CompletableFuture<Acquisition> start(LockRequest request) {
        long startNanos = clock.nanoTime();
        long timeNanos = request.answerWithin().toNanos();
        return attempt.apply(request).whenComplete((_, failure) -> {
            long tookNanos = clock.nanoTime() - startNanos;
            if (failure != null && tookNanos > timeNanos / 2) {
                lowerLimit();
                queue.taskExpired();
            } else if (failure == null) {
                raiseLimit(tookNanos, timeNanos);
            }
        });
    }

    private synchronized void lowerLimit() {
        limit = Math.max(LEAST_LIMIT, Math.min(limit, open) - 1);
    }

    private synchronized void raiseLimit(long tookNanos, long timeNanos) {
        limit = times.showRoom(tookNanos, timeNanos) && limit < open ? limit + 1 : limit;
    }

    private synchronized void opened() {
        open++;
    }

    private synchronized void closed() {
        if (--open == 0) {
            limit = NO_LIMIT;
            times.forget();
        }
    }

    private static LockBackendException notSent(LockRequest request) {
        return new LockBackendException(
                Outcome.NOT_APPLIED,
                "lock '" + request.name() + "': the quorum was busy with other requests, so this one was not sent");
    }
}
