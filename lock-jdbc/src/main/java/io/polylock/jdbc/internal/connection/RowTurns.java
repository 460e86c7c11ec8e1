// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.connection;

import io.polylock.LockBackendException;
import io.polylock.spi.Deadline;
import io.polylock.spi.LockRequest;
import io.polylock.spi.support.BackendThreads;
import io.polylock.spi.support.BatchedRequest;
import io.polylock.spi.support.RequestQueue;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;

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
        <T> T run(Deadline deadline, OperationExecutor.Operation<T> operation);
    }

    /** What all queues of a backend share. */
    record Shared(BackendThreads threads, RequestQueue.Pool pool, Supplier<LockBackendException> noConnectionInTime) {}

    /** A request, and the operation that runs it alone. */
    record Call<R>(LockRequest request, Deadline deadline, OperationExecutor.Operation<R> alone) {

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

    private final BusyRows rows;
    private final RowMarks marks;
    private final Shared shared;
    private final Dialect dialect;
    private final Runner runner;

    RowTurns(int connections, Shared shared, RowMarks marks, Dialect dialect, Runner runner) {
        this.shared = shared;
        this.marks = marks;
        this.dialect = dialect;
        this.runner = runner;
        this.repetitions = new RequestQueue<>(
                shared.pool(), connections, alone -> RequestQueue.MOST_BYTES, batch -> batch.forEach(this::repeat));
        this.forLockedRows = new RequestQueue<>(
                shared.pool().withFailure(() -> errors().rowLocked()),
                1,
                alone -> RequestQueue.MOST_BYTES,
                batch -> batch.forEach(this::repeatInTime));
        this.rows = new BusyRows(connections, marks);
    }

    /** Runs an operation on the row of a request, within the time limit of that request. */
    public R run(LockRequest request, OperationExecutor.Operation<R> operation) {
        Call<R> call = call(request, operation);
        Optional<R> result = Optional.empty();
        while (result.isEmpty()) {
            result = runOrWait(call);
        }
        return result.get();
    }

    Call<R> call(LockRequest request, OperationExecutor.Operation<R> alone) {
        return new Call<>(
                request,
                Deadline.in(request.answerWithin()),
                marks.marking(request.name().value(), alone, dialect::hasWaitedForRow));
    }

    BusyRows rows() {
        return rows;
    }

    Runner runner() {
        return runner;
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
            return untilLastStart(call, turn.get())
                    .thenCompose(isInTime -> isInTime
                            ? CompletableFuture.completedFuture(Optional.empty())
                            : CompletableFuture.failedFuture(noTurn(call)));
        }
        return (marks.isLocked(call.name()) ? forLockedRows : repetitions)
                .submit(call, call.deadline())
                .whenComplete((result, thrown) -> leave(call.name()))
                .thenApply(Optional::of);
    }

    /** Runs a request that has entered its row. */
    R runEntered(Call<R> call) {
        try {
            return marks.isLocked(call.name())
                    ? forLockedRows.call(call, call.deadline())
                    : runner.run(call.deadline(), call.alone());
        } finally {
            leave(call.name());
        }
    }

    /** The timer resumes the waiting requests, because this thread may belong to the application. */
    void leave(String name) {
        rows.leave(name).ifPresent(turn -> {
            if (shared.threads()
                    .atDeadline(Deadline.in(Duration.ZERO), () -> turn.complete(true))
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

    /** Completes with false if the turn does not come in time. */
    private CompletableFuture<Boolean> untilLastStart(Call<R> call, CompletableFuture<Boolean> turn) {
        CompletableFuture<Boolean> own = turn.copy();
        return shared.threads()
                .atDeadline(call.lastStart(), () -> own.complete(false))
                .map(timeout -> own.whenComplete((isInTime, thrown) -> timeout.cancel()))
                .orElseGet(() -> CompletableFuture.completedFuture(false));
    }

    private LockBackendException noTurn(Call<R> call) {
        return marks.isLocked(call.name())
                ? errors().rowLocked()
                : shared.noConnectionInTime().get();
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
        try {
            Optional<R> result = runner.run(
                    request.deadline(),
                    (connection, deadline) -> request.claim()
                            ? Optional.of(request.content().alone().run(connection, deadline))
                            : Optional.empty());
            result.ifPresent(request::answered);
        } catch (LockBackendException e) {
            request.failed(e);
        }
    }

    private ConnectionErrors errors() {
        return dialect.errors();
    }
}
