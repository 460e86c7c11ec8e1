// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.queue;

import io.polylock.engine.internal.support.AcquireLimiter;
import io.polylock.jdbc.internal.driver.SqlErrors;
import io.polylock.jdbc.internal.operation.DialectSource;
import io.polylock.jdbc.internal.operation.OperationExecutor;
import io.polylock.jdbc.internal.queue.SingleRowStatements.SingleStatement;
import io.polylock.jdbc.internal.queue.StatementQueue.SharedStatement;
import io.polylock.spi.support.RequestQueue;
import java.sql.SQLException;

/** Creates the queues of a backend, and holds what they share. Thread-safe. */
public record Queues(OperationExecutor executor, DialectSource dialects, RequestQueue.Pool pool, RowMarks marks) {

    public static Queues of(OperationExecutor executor, DialectSource dialects) {
        var pool = new RequestQueue.Pool(
                executor.threads(),
                executor.concurrency(),
                () -> dialects.errors().server(),
                executor::noPermitInTime);
        return new Queues(executor, dialects, pool, new RowMarks());
    }

    public <R> StatementQueue<R> acquires(SingleStatement<R> alone, SharedStatement<R> shared) {
        return new StatementQueue<>(this, unreserved(), unreservedStatements(alone), shared);
    }

    public <R> StatementQueue<R> releases(SingleStatement<R> alone, SharedStatement<R> shared) {
        SingleRowStatements<R> singles =
                new SingleRowStatements<>(this, executor.concurrency(), executor::runRelease, alone);
        return new StatementQueue<>(this, executor.concurrency(), singles, shared);
    }

    /** Statements for requests that leave some connections to renewals and releases. */
    public <R> SingleRowStatements<R> unreservedStatements(SingleStatement<R> statement) {
        return new SingleRowStatements<>(this, unreserved(), executor::runOnUnreservedConnection, statement);
    }

    /** Statements for renewals, which wait for no other kind of request. */
    public <R> SingleRowStatements<R> renewalStatements(SingleStatement<R> statement) {
        return new SingleRowStatements<>(this, executor.concurrency(), executor::runRenewal, statement);
    }

    SqlErrors errors() {
        return dialects.errors();
    }

    boolean hasWaitedForRow(SQLException failure) {
        return dialects.known().orElseThrow().hasWaitedForRow(failure);
    }

    private int unreserved() {
        return AcquireLimiter.unreserved(executor.concurrency());
    }
}
