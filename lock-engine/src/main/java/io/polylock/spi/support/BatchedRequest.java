// SPDX-License-Identifier: Apache-2.0
package io.polylock.spi.support;

import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.engine.internal.support.Futures;
import io.polylock.engine.internal.support.QueueOrder.Age;
import io.polylock.spi.Deadline;
import io.polylock.spi.LockClock;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;

/**
 * A request that travels with others, with its own deadline and result. Either a batch claims it and writes it, or it is withdrawn and
 * never written. Thread-safe.
 *
 * @param <C> the content of the request
 * @param <R> its reply
 */
public final class BatchedRequest<C, R> {

    private final C content;
    private final Deadline deadline;
    private final RequestQueue.Pool pool;
    private final long startNanos;
    private final AtomicReference<State> state = new AtomicReference<>(State.WAITING);
    private final CompletableFuture<Supplier<R>> result = new CompletableFuture<>();

    /** The size on the connection. The queue sets it before it adds the request. */
    int bytes;

    private enum State {
        WAITING,
        WRITTEN,
        WITHDRAWN
    }

    BatchedRequest(C content, Deadline deadline, RequestQueue.Pool pool) {
        this.content = content;
        this.deadline = deadline;
        this.pool = pool;
        this.startNanos = pool.threads.clock().nanoTime();
    }

    /** Returns the deadline of a batch, which must not end before any of its requests. */
    public static Deadline latestDeadline(List<? extends BatchedRequest<?, ?>> requests) {
        Deadline latest = requests.getFirst().deadline();
        for (BatchedRequest<?, ?> request : requests) {
            latest = latest.nanos() - request.deadline().nanos() > 0 ? latest : request.deadline();
        }
        return latest;
    }

    /** Returns what the caller has asked for. */
    public C content() {
        return content;
    }

    /** Returns the time at which the caller gives up. */
    public Deadline deadline() {
        return deadline;
    }

    /** Returns true if the batch may write the request: it was not withdrawn, and time is left. */
    public boolean claim() {
        if (remaining().isZero()) {
            withdraw(pool.notSentInTime.get());
            return false;
        }
        return state.compareAndSet(State.WAITING, State.WRITTEN) || isWritten();
    }

    /** Returns true if a batch has claimed the request. */
    public boolean isWritten() {
        return state.get() == State.WRITTEN;
    }

    /** Sets the reply. The first result of a request counts. */
    public void answered(R reply) {
        result.complete(() -> reply);
    }

    /** Sets a failure whose outcome is known to be that of this request. */
    public void failed(LockBackendException failure) {
        result.complete(() -> {
            throw copyForCaller(failure);
        });
    }

    /** Ends the request by a failure of its batch, so that the outcome depends on whether it was written. */
    public void batchFailed(LockBackendException failure) {
        boolean isUnknown = failure.outcome() == Outcome.UNKNOWN;
        String serverName = pool.serverName.get();
        withdraw(
                isUnknown
                        ? new LockBackendException(
                                Outcome.NOT_APPLIED,
                                "the connection to " + serverName + " was lost before the request was sent",
                                failure)
                        : failure);
        if (isWritten()) {
            failed(
                    isUnknown
                            ? failure
                            : new LockBackendException(
                                    Outcome.UNKNOWN,
                                    failure.getMessage() + "; whether the request was applied is unknown",
                                    failure));
        }
    }

    /**
     * Waits for the reply until the deadline. An interrupt withdraws a request that was not written. A written one is awaited, as on a
     * connection of its own. The interrupt stays set.
     *
     * @throws LockBackendException if the request has failed
     */
    public R reply() {
        if (!isDone()) {
            Futures.awaitEnd(result, pool.threads.clock(), remaining(), this::withdrawAfter);
        }
        if (!isDone()) {
            timeOut();
        }
        return result.join().get();
    }

    /** Returns the reply without waiting. A timer ends the request at its deadline, because no thread does. */
    CompletableFuture<R> replyLater() {
        Optional<LockClock.Scheduled> timeout =
                pool.threads.isClosed() ? Optional.empty() : pool.threads.atDeadline(deadline, this::timeOut);
        if (timeout.isEmpty()) {
            withdraw(pool.noThread(new RejectedExecutionException("the timer is closed or has no thread")));
        }
        return result.thenApply(reply -> {
            timeout.ifPresent(LockClock.Scheduled::cancel);
            return reply.get();
        });
    }

    private void timeOut() {
        withdraw(pool.notSentInTime.get());
        failed(isWritten() ? noAnswerInTime() : pool.notSentInTime.get());
    }

    Age age() {
        return Age.of(remaining().toNanos(), deadline.nanos() - startNanos);
    }

    boolean isDone() {
        return result.isDone();
    }

    private Duration remaining() {
        return pool.threads.remaining(deadline);
    }

    private void withdrawAfter(InterruptedException interrupt) {
        withdraw(new LockBackendException(
                Outcome.NOT_APPLIED,
                "interrupted while waiting for a connection to " + pool.serverName.get(),
                interrupt));
    }

    private void withdraw(LockBackendException reason) {
        if (state.compareAndSet(State.WAITING, State.WITHDRAWN)) {
            failed(reason);
        }
    }

    private LockBackendException noAnswerInTime() {
        return new LockBackendException(
                Outcome.UNKNOWN, pool.serverName.get() + " did not answer in time; whether it was applied is unknown");
    }

    /** The original has the stack trace of the sender, and may be shared by all requests of a batch. */
    private static LockBackendException copyForCaller(LockBackendException failure) {
        String message = String.valueOf(failure.getMessage());
        Throwable cause = failure.getCause();
        return cause == null
                ? new LockBackendException(failure.outcome(), message)
                : new LockBackendException(failure.outcome(), message, cause);
    }
}
