// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.queue;

import io.polylock.internal.support.AcquireLimiter;
import io.polylock.jdbc.internal.operation.DialectSource;
import io.polylock.jdbc.internal.operation.OperationExecutor;
import io.polylock.spi.support.RequestQueue;
import java.util.function.IntSupplier;

/**
 * Creates the queues of a backend, and holds what they share. Thread-safe.
 *
 * @param connections the number of operations that may run at a time
 * @param mostShared the largest number of requests in one statement
 */
public record Queues(
        OperationExecutor executor, int connections, RequestQueue.Pool pool, RowMarks marks, IntSupplier mostShared) {

    public static Queues of(
            OperationExecutor executor, int connections, DialectSource dialects, IntSupplier mostShared) {
        var pool = new RequestQueue.Pool(
                executor.threads(), connections, () -> executor.errors().server(), executor::noPermitInTime);
        return new Queues(executor, connections, pool, new RowMarks(dialects), mostShared);
    }

    public <R> StatementQueue<R> acquires(StatementQueue.SharedStatement<R> statement) {
        return new StatementQueue<>(this, AcquireLimiter.unreserved(connections), unreservedTurns(), statement);
    }

    public <R> StatementQueue<R> releases(StatementQueue.SharedStatement<R> statement) {
        return new StatementQueue<>(
                this, connections, new RowTurns<>(this, connections, executor::runRelease), statement);
    }

    /** Turns for requests that leave some connections to renewals and releases. */
    public <R> RowTurns<R> unreservedTurns() {
        return new RowTurns<>(this, AcquireLimiter.unreserved(connections), executor::runOnUnreservedConnection);
    }

    /** Turns for renewals, which wait for no other kind of request. */
    public <R> RowTurns<R> renewalTurns() {
        return new RowTurns<>(this, connections, executor::run);
    }
}
