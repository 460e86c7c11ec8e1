// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.queue;

import io.polylock.LockBackendException;
import io.polylock.jdbc.internal.driver.ConnectionErrors;
import io.polylock.jdbc.internal.operation.Operation;
import io.polylock.jdbc.internal.operation.OperationExecutor;
import io.polylock.spi.Deadline;
import io.polylock.spi.LockRequest;
import io.polylock.spi.support.BackendThreads;
import io.polylock.spi.support.BatchedRequest;
import io.polylock.spi.support.RequestQueue;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;

/**
 * Runs requests in statements of their own. They wait for a {@linkplain BusyRows busy row} without a connection, so that a row in demand or
 * a locked one leaves the pool to other locks. Thread-safe.
 *
 * @param <R> the result of a request
 */
public final class RowTurns<R> {

    private static final int STATEMENT_PARTS = 8;

    /** {@link OperationExecutor#run} or {@link OperationExecutor#runOnUnreservedConnection}. */
    interface Runner {
        <T> T run(Deadline deadline, Operation<T> operation);
    }

    /** A request, and the operation that runs it alone. */
    record Call<R>(LockRequest request, Deadline deadline, Operation<R> alone) {

        String name() {
            return request.name().value();
        }

        /** The end of the wait for the row, which leaves the statement a part of the time. */
        Deadline lastStart() {
            return deadline.plus(request.answerWithin().dividedBy(-STATEMENT_PARTS));
        }
    }

    /** Requests that have no thread of their own. Each fills a batch. */
    private final RequestQueue<Call<R>, R> repetitions;

    /** Requests for locked rows take turns on one connection. */
    private final RequestQueue<Call<R>, R> forLockedRows;

    private final Queues queues;

    private final Runner runner;
    private final BusyRows rows;

    RowTurns(Queues queues, int connections, Runner runner) {
        this.queues = queues;

        this.runner = runner;
        this.rows = new BusyRows(connections, queues.marks());
        this.repetitions = oneByOne(queues.pool(), connections, this::repeat);
        this.forLockedRows = oneByOne(queues.pool().withFailure(() -> errors().rowLocked()), 1, this::repeatInTime);
    }

    private RequestQueue<Call<R>, R> oneByOne(
            RequestQueue.Pool pool, int most, Consumer<BatchedRequest<Call<R>, R>> send) {
        return new RequestQueue<>(pool, most, alone -> RequestQueue.MOST_BYTES, batch -> batch.forEach(send));
    }

    /** Runs an operation on the row of a request. */
    public R run(LockRequest request, Deadline deadline, Operation<R> operation) {
        Call<R> call = call(request, deadline, operation);
        Optional<R> result = Optional.empty();
        while (result.isEmpty()) {
            result = runOrWait(call);
        }
        return result.get();
    }

    Call<R> call(LockRequest request, Deadline deadline, Operation<R> alone) {
        return new Call<>(
                request, deadline, queues.marks().marking(request.name().value(), alone));
    }

    BusyRows rows() {
        return rows;
    }

    /** Runs a statement for rows that it has entered, and leaves them. */
    <T> T runAndLeave(Set<String> names, Deadline deadline, Operation<T> operation) {
        try {
            return runner.run(deadline, operation);
        } finally {
            names.forEach(this::leave);
        }
    }

    /** Runs a request if its row has room. Otherwise waits until a statement leaves the row, and returns empty. */
    Optional<R> runOrWait(Call<R> call) {
        Optional<CompletableFuture<Boolean>> turn = rows.enterAlone(call.name());
        turn.ifPresent(next -> await(call, next));
        return turn.isPresent() ? Optional.empty() : Optional.of(runEntered(call));
    }

    /** As {@link #runOrWait}, but never blocks. */
    CompletableFuture<Optional<R>> submitOrWait(Call<R> call) {
        Optional<CompletableFuture<Boolean>> turn = rows.enterAlone(call.name());
        if (turn.isPresent()) {
            return untilLastStart(call, turn.get().thenApply(isFree -> Optional.empty()));
        }
        return (isLocked(call) ? forLockedRows : repetitions)
                .submit(call, call.deadline())
                .whenComplete((result, thrown) -> leave(call.name()))
                .thenApply(Optional::of);
    }

    /** Runs a request that has entered its row. */
    R runEntered(Call<R> call) {
        try {
            return isLocked(call)
                    ? forLockedRows.call(call, call.deadline())
                    : runner.run(call.deadline(), call.alone());
        } finally {
            leave(call.name());
        }
    }

    /** The timer resumes the waiting requests, because this thread may belong to the application. */
    private void leave(String name) {
        rows.leave(name).ifPresent(turn -> {
            if (threads()
                    .atDeadline(threads().deadlineIn(Duration.ZERO), () -> turn.complete(true))
                    .isEmpty()) {
                turn.complete(true);
            }
        });
    }

    private void await(Call<R> call, CompletableFuture<Boolean> turn) {
        try {
            turn.get(call.lastStart().remainingNanos(), TimeUnit.NANOSECONDS);
        } catch (InterruptedException e) {
            throw errors().interrupted(e);
        } catch (TimeoutException | ExecutionException e) {
            throw noTurn(call);
        }
    }

    /** Fails the future of one request if its turn does not come in time. */
    private <T> CompletableFuture<T> untilLastStart(Call<R> call, CompletableFuture<T> turn) {
        return threads()
                .atDeadline(call.lastStart(), () -> turn.completeExceptionally(noTurn(call)))
                .map(timeout -> turn.whenComplete((result, thrown) -> timeout.cancel()))
                .orElseGet(() -> CompletableFuture.failedFuture(noTurn(call)));
    }

    private LockBackendException noTurn(Call<R> call) {
        return isLocked(call) ? errors().rowLocked() : queues.executor().noPermitInTime();
    }

    private boolean isLocked(Call<R> call) {
        return queues.marks().isLocked(call.name());
    }

    private BackendThreads threads() {
        return queues.executor().threads();
    }

    /** A statement that starts too late would lose its connection. */
    private void repeatInTime(BatchedRequest<Call<R>, R> request) {
        if (request.content().lastStart().hasPassed()) {
            request.failed(errors().rowLocked());
        } else {
            repeat(request);
        }
    }

    private void repeat(BatchedRequest<Call<R>, R> request) {
        Operation<Optional<R>> ifClaimed = connection ->
                request.claim() ? Optional.of(request.content().alone().run(connection)) : Optional.empty();
        try {
            runner.run(request.deadline(), ifClaimed).ifPresent(request::answered);
        } catch (LockBackendException e) {
            request.failed(e);
        }
    }

    private ConnectionErrors errors() {
        return queues.executor().errors();
    }
}
