// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.operation;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.polylock.jdbc.internal.driver.TimedConnection;
import io.polylock.spi.Deadline;
import io.polylock.spi.support.BackendThreads;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Optional;
import java.util.function.Consumer;

/** An operation with its deadline and its permit, which its caller and a worker thread share. Thread-safe. */
public final class PendingOperation<T> {

    private enum State {
        /** The worker has no connection yet, or validates one. */
        QUEUED,
        /** The statement may have been sent. */
        RUNNING,
        /** The caller gave up before anything was sent. */
        CANCELLED
    }

    private final Operation<T> operation;
    private final Deadline deadline;
    private final ConnectionPermit permit;
    private final Discards discards = new Discards();

    @GuardedBy("this")
    private State state = State.QUEUED;

    @GuardedBy("this")
    private Optional<BorrowedConnection> connection = Optional.empty();

    PendingOperation(Operation<T> operation, Deadline deadline, ConnectionPermit permit) {
        this.operation = operation;
        this.deadline = deadline;
        this.permit = permit;
    }

    /** Runs the operation once. */
    public T run(Connection jdbc) throws SQLException {
        return operation.run(new TimedConnection(jdbc, deadline));
    }

    public Deadline deadline() {
        return deadline;
    }

    public ConnectionPermit permit() {
        return permit;
    }

    Discards discards() {
        return discards;
    }

    /** To be called by the worker before it validates a connection. Returns false if the caller has given up. */
    synchronized boolean use(BorrowedConnection borrowed) {
        connection = Optional.of(borrowed);
        return state != State.CANCELLED;
    }

    /** To be called by the worker before it sends the statement. Returns false if the caller has given up. */
    synchronized boolean start() {
        if (state == State.QUEUED) {
            state = State.RUNNING;
        }
        return state == State.RUNNING;
    }

    /** To be called by the worker if the server has rejected the statement, before it tries another connection. */
    synchronized void requeue() {
        if (state == State.RUNNING) {
            state = State.QUEUED;
        }
    }

    /** To be called by the worker when it no longer uses the connection. */
    synchronized void end() {
        connection = Optional.empty();
    }

    synchronized boolean isQueued() {
        return state == State.QUEUED;
    }

    /** To be called by the caller. Returns true if nothing was sent and nothing will be. */
    synchronized boolean cancel() {
        if (state == State.QUEUED) {
            state = State.CANCELLED;
        }
        return state == State.CANCELLED;
    }

    /** To be called by the caller when the deadline has passed. Breaks the connection, so that the worker returns. */
    synchronized void abort(BackendThreads threads, Consumer<Connection> abort) {
        connection.ifPresent(borrowed -> borrowed.abortInBackground(threads, abort));
    }
}
