// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.queue;

import io.polylock.LockBackendException;
import io.polylock.jdbc.internal.driver.TimedConnection;
import io.polylock.jdbc.internal.operation.Operation;
import io.polylock.jdbc.internal.operation.OperationExecutor;
import io.polylock.spi.Acquisition;
import io.polylock.spi.Deadline;
import io.polylock.spi.LockRequest;
import io.polylock.spi.support.BackendThreads;
import io.polylock.spi.support.BatchedRequest;
import io.polylock.spi.support.RequestQueue;
import java.sql.SQLException;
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
public final class SingleRowStatements<R> {

    /** A method of the {@link OperationExecutor}, such as {@link OperationExecutor#runRenewal}. */
    interface Runner {
        <T> T run(Deadline deadline, Operation<T> operation);
    }

    /** The statement for one request. */
    public interface SingleStatement<R> {
        R run(TimedConnection connection, LockRequest request) throws SQLException;
    }

    /** A request, and the end of its timeout. */
    record Call(LockRequest request, Deadline deadline) {

        String name() {
            return request.name().value();
        }

        /** The end of the wait for the row, which leaves the statement a part of the time. */
        Deadline lastStart() {
            return deadline.plus(request.answerWithin().dividedBy(-OperationExecutor.STATEMENT_PARTS));
        }
    }

    /** An asynchronous request has no thread to run its statement, so a sender of this queue runs it, as a batch of one. */
    private final RequestQueue<Call, R> repetitions;

    /** A statement for a locked row waits in the database, so all of them share one connection. */
    private final RequestQueue<Call, R> forLockedRows;

    private final Queues queues;
    private final BackendThreads threads;

    private final Runner runner;
    private final SingleStatement<R> statement;
    private final BusyRows rows;

    SingleRowStatements(Queues queues, int connections, Runner runner, SingleStatement<R> statement) {
        this.queues = queues;
        this.threads = queues.executor().threads();

        this.runner = runner;
        this.statement = statement;
        this.rows = new BusyRows(connections, queues.marks());
        this.repetitions = oneByOne(queues.pool(), connections, this::repeat);
        this.forLockedRows =
                oneByOne(queues.pool().withFailure(() -> queues.errors().rowLocked()), 1, this::repeatInTime);
    }

    private RequestQueue<Call, R> oneByOne(RequestQueue.Pool pool, int most, Consumer<BatchedRequest<Call, R>> send) {
        return new RequestQueue<>(pool, most, alone -> RequestQueue.MOST_BYTES, batch -> batch.forEach(send));
    }

    public R run(LockRequest request, Deadline deadline) {
        Optional<R> result = Optional.empty();
        while (result.isEmpty()) {
            result = runOrWait(new Call(request, deadline));
        }
        return result.get();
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
    Optional<R> runOrWait(Call call) {
        Optional<CompletableFuture<Boolean>> turn = rows.enterAlone(call.name());
        turn.ifPresent(next -> await(call, next));
        return turn.isPresent() ? Optional.empty() : Optional.of(runEntered(call));
    }

    /** As {@link #runOrWait}, but never blocks. */
    CompletableFuture<Optional<R>> submitOrWait(Call call) {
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
    R runEntered(Call call) {
        try {
            return isLocked(call)
                    ? forLockedRows.call(call, call.deadline())
                    : runner.run(call.deadline(), connection -> runMarking(connection, call));
        } finally {
            leave(call.name());
        }
    }

    /** Records what the statement finds out about its row. */
    private R runMarking(TimedConnection connection, Call call) throws SQLException {
        try {
            R result = statement.run(connection, call.request());
            // A refusal may come from a snapshot, and then shows nothing about a lock on the row.
            if (!(result instanceof Acquisition.Contended && isLocked(call))) {
                queues.marks().mark(call.name(), RowMarks.State.ORDINARY);
            }
            return result;
        } catch (SQLException e) {
            if (queues.hasWaitedForRow(e)) {
                queues.marks().mark(call.name(), RowMarks.State.LOCKED);
            }
            throw e;
        }
    }

    /** The timer resumes the waiting requests, because this thread may belong to the application. */
    private void leave(String name) {
        rows.leave(name).ifPresent(turn -> {
            if (threads.atDeadline(Deadline.in(Duration.ZERO), () -> turn.complete(true))
                    .isEmpty()) {
                turn.complete(true);
            }
        });
    }

    private void await(Call call, CompletableFuture<Boolean> turn) {
        try {
            turn.get(call.lastStart().remainingNanos(), TimeUnit.NANOSECONDS);
        } catch (InterruptedException e) {
            throw queues.errors().interrupted(e);
        } catch (TimeoutException | ExecutionException e) {
            throw noTurn(call);
        }
    }

    /** Fails the future of one request if its turn does not come in time. */
    private <T> CompletableFuture<T> untilLastStart(Call call, CompletableFuture<T> turn) {
        return threads.atDeadline(call.lastStart(), () -> turn.completeExceptionally(noTurn(call)))
                .map(timeout -> turn.whenComplete((result, thrown) -> timeout.cancel()))
                .orElseGet(() -> CompletableFuture.failedFuture(noTurn(call)));
    }

    private LockBackendException noTurn(Call call) {
        return isLocked(call) ? queues.errors().rowLocked() : queues.executor().noPermitInTime();
    }

    private boolean isLocked(Call call) {
        return queues.marks().isLocked(call.name());
    }

    /** A statement that starts too late would lose its connection. */
    private void repeatInTime(BatchedRequest<Call, R> request) {
        if (request.content().lastStart().hasPassed()) {
            request.failed(queues.errors().rowLocked());
        } else {
            repeat(request);
        }
    }

    private void repeat(BatchedRequest<Call, R> request) {
        Operation<Optional<R>> ifClaimed = connection ->
                request.claim() ? Optional.of(runMarking(connection, request.content())) : Optional.empty();
        try {
            runner.run(request.deadline(), ifClaimed).ifPresent(request::answered);
        } catch (LockBackendException e) {
            request.failed(e);
        }
    }
}
