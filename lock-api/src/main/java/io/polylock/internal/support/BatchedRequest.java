// SPDX-License-Identifier: Apache-2.0
package io.polylock.internal.support;

import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.spi.Deadline;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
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
    private final Store store;
    private final AtomicReference<State> state = new AtomicReference<>(State.WAITING);
    private final CompletableFuture<Supplier<R>> result = new CompletableFuture<>();

    /** A timed wait for the future would create an exception at each timeout. */
    private final CountDownLatch done = new CountDownLatch(1);

    private enum State {
        WAITING,
        WRITTEN,
        WITHDRAWN
    }

    /**
     * What messages say about the store.
     *
     * @param place its address
     * @param noConnectionInTime the failure of a request whose deadline passed before it was written
     */
    public record Store(Supplier<String> place, Supplier<LockBackendException> noConnectionInTime) {}

    public BatchedRequest(C content, Deadline deadline, Store store) {
        this.content = content;
        this.deadline = deadline;
        this.store = store;
    }

    /** The deadline of a batch, which must not end before any of its requests. */
    public static Deadline latestDeadline(List<? extends BatchedRequest<?, ?>> requests) {
        Deadline latest = requests.get(0).deadline();
        for (BatchedRequest<?, ?> request : requests) {
            latest = latest.nanos() - request.deadline().nanos() > 0 ? latest : request.deadline();
        }
        return latest;
    }

    public C content() {
        return content;
    }

    public Deadline deadline() {
        return deadline;
    }

    /** Returns true if the batch may write the request: it was not withdrawn, and time is left. */
    public boolean claim() {
        if (deadline.hasPassed()) {
            withdraw(store.noConnectionInTime.get());
            return false;
        }
        return state.compareAndSet(State.WAITING, State.WRITTEN) || isWritten();
    }

    public boolean isWritten() {
        return state.get() == State.WRITTEN;
    }

    /** Sets the reply. The first result of a request counts. */
    public void answered(R reply) {
        complete(() -> reply);
    }

    /** Sets a failure whose outcome is known to be that of this request. */
    public void failed(LockBackendException failure) {
        complete(() -> {
            throw copyForCaller(failure);
        });
    }

    /** Ends the request by a failure of its batch, so that the outcome depends on whether it was written. */
    public void batchFailed(LockBackendException failure) {
        boolean isUnknown = failure.outcome() == Outcome.UNKNOWN;
        String place = store.place.get();
        withdraw(
                isUnknown
                        ? new LockBackendException(
                                Outcome.NOT_APPLIED,
                                "the connection to " + place + " was lost before the request was sent",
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
        await();
        if (!isDone()) {
            timeOut();
        }
        return result.join().get();
    }

    /** Returns the reply without waiting. A timer ends the request at its deadline, because no thread does. */
    CompletableFuture<R> replyLater(DeadlineTimer timer) {
        Future<?> timeout = timer.at(deadline, this::timeOut);
        return result.thenApply(reply -> {
            timeout.cancel(false);
            return reply.get();
        });
    }

    private void timeOut() {
        withdraw(store.noConnectionInTime.get());
        failed(isWritten() ? noAnswerInTime() : store.noConnectionInTime.get());
    }

    boolean isDone() {
        return done.getCount() == 0;
    }

    private void await() {
        boolean interrupted = false;
        while (!isDone() && !deadline.hasPassed()) {
            try {
                boolean unused = done.await(deadline.remainingNanos(), TimeUnit.NANOSECONDS);
            } catch (InterruptedException e) {
                interrupted = true;
                withdraw(new LockBackendException(
                        Outcome.NOT_APPLIED, "interrupted while waiting for a connection to " + store.place.get(), e));
            }
        }
        if (interrupted) {
            Thread.currentThread().interrupt();
        }
    }

    private void withdraw(LockBackendException reason) {
        if (state.compareAndSet(State.WAITING, State.WITHDRAWN)) {
            failed(reason);
        }
    }

    private void complete(Supplier<R> first) {
        result.complete(first);
        done.countDown();
    }

    private LockBackendException noAnswerInTime() {
        return new LockBackendException(
                Outcome.UNKNOWN, store.place.get() + " did not answer in time; whether it was applied is unknown");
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
