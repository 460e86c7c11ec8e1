// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc;

import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.internal.support.DaemonThreads;
import io.polylock.internal.support.Deadline;
import java.sql.SQLException;
import java.sql.SQLTransientConnectionException;
import java.time.Duration;
import java.util.EnumSet;
import java.util.Optional;
import java.util.Set;
import org.jdbi.v3.core.JdbiException;

/**
 * Borrows a connection for an operation, validates it, runs the operation, repeats it if that can help, and returns the connection
 * unchanged. Thread-safe.
 */
final class ConnectionTemplate {

    /**
     * After one connection breaks, the others are probably broken too, for example after a restart of the server. For this time each is
     * validated before use. After that the pool has replaced them.
     */
    private static final Duration VALIDATION_PERIOD = Duration.ofSeconds(10);

    /** Failed attempts to connect are repeated for this time, for example while the server restarts. */
    private static final Duration CONNECT_PATIENCE = Duration.ofSeconds(2);

    /** The time that the pool of this backend may take to lend an idle connection, because it may have to validate it. */
    private static final int MAXIMUM_BORROW_MILLIS = JdbcUrl.POOL_TIMEOUT_MILLIS + JdbcUrl.VALIDATION_TIMEOUT_MILLIS;

    private final ConnectionSource source;
    private final PostgresErrors errors;
    private final ServerCapabilities capabilities;
    private final ExpiringFlag validating = new ExpiringFlag(VALIDATION_PERIOD);
    private final OperationWatchdog watchdog = new OperationWatchdog();
    private volatile boolean isPostgres;

    ConnectionTemplate(ConnectionSource source, PostgresErrors errors, ServerCapabilities capabilities) {
        this.source = source;
        this.errors = errors;
        this.capabilities = capabilities;
    }

    /**
     * Runs an operation on the thread of its caller, if the pool of this backend has an idle connection. Returns empty, and has sent
     * nothing, if the thread might block past the deadline.
     */
    <T> Optional<T> runOnCaller(PendingOperation<T> pending) {
        Optional<BorrowedConnection> idle = borrowIdle(pending.deadline());
        if (idle.isEmpty()) {
            return Optional.empty();
        }
        BorrowedConnection borrowed = idle.get();
        Optional<T> result;
        try {
            watchdog.started(pending);
            result = use(borrowed, pending);
        } catch (RuntimeException e) {
            end(pending);
            borrowed.giveBack();
            throw e;
        } catch (Error e) {
            borrowed.markBroken();
            end(pending);
            giveBackElsewhere(borrowed);
            throw e;
        }
        end(pending);
        borrowed.giveBack();
        return result;
    }

    /** To be called before the connection is returned, because the watchdog must not break it for its next user. */
    private void end(PendingOperation<?> pending) {
        pending.end();
        watchdog.ended(pending);
    }

    /** Uses another thread, because the stack of this one may be too short after a stack overflow. */
    private static void giveBackElsewhere(BorrowedConnection borrowed) {
        try {
            DaemonThreads.create("polylock-jdbc-close", borrowed::giveBack).start();
        } catch (OutOfMemoryError | StackOverflowError noThread) {
            borrowed.giveBack();
        }
    }

    /** Runs an operation on a thread that may block for as long as the pool takes to return a connection. */
    <T> T runOnWorker(PendingOperation<T> pending) {
        while (true) {
            BorrowedConnection borrowed = borrow(pending.deadline());
            try {
                Optional<T> result = use(borrowed, pending);
                if (result.isPresent()) {
                    return result.get();
                }
            } finally {
                pending.end();
                borrowed.giveBack();
            }
        }
    }

    /** Validates each connection before use for the next 10 s. */
    void validateConnections() {
        validating.set();
    }

    private Optional<BorrowedConnection> borrowIdle(Deadline deadline) {
        if (!source.pool().hasIdleConnection() || deadline.remainingMillis() < MAXIMUM_BORROW_MILLIS) {
            return Optional.empty();
        }
        try {
            return Optional.of(borrowOnce());
        } catch (SQLException e) {
            return Optional.empty(); // the worker thread reports the cause
        }
    }

    private BorrowedConnection borrow(Deadline deadline) {
        Deadline patience = deadline.within(CONNECT_PATIENCE);
        while (true) {
            if (source.pool().isClosed()) {
                throw errors.dataSourceClosed();
            }
            try {
                return borrowOnce();
            } catch (SQLTransientConnectionException e) {
                if (deadline.hasPassed() || !source.pool().isConnecting(patience)) {
                    throw noConnection(e);
                }
            } catch (SQLException | RuntimeException e) {
                throw noConnection(e);
            }
        }
    }

    /**
     * The pool of this backend fails as late as its validation only if an idle connection did not answer. A firewall has then probably
     * dropped the others too, and validating each would take longer than a request may.
     */
    private BorrowedConnection borrowOnce() throws SQLException {
        Deadline validation = Deadline.in(Duration.ofMillis(JdbcUrl.VALIDATION_TIMEOUT_MILLIS));
        try {
            return new BorrowedConnection(source.forOperations().getConnection());
        } catch (SQLTransientConnectionException e) {
            if (validation.hasPassed()) {
                source.pool().replaceConnections();
            }
            throw e;
        }
    }

    private LockBackendException noConnection(Exception failure) {
        PoolState pool = source.pool();
        return pool.isClosed()
                ? errors.dataSourceClosed()
                : pool.noConnection(
                        errors, pool.failure().<Exception>map(known -> known).orElse(failure));
    }

    /** Returns empty, and has sent nothing, if the connection is broken or in a transaction, so that another one is needed. */
    private <T> Optional<T> use(BorrowedConnection borrowed, PendingOperation<T> pending) {
        if (!pending.start(borrowed) || pending.deadline().hasPassed()) {
            throw errors.deadlinePassed();
        }
        try {
            return isUsable(borrowed, pending.deadline()) ? Optional.of(execute(borrowed, pending)) : Optional.empty();
        } catch (LockBackendException e) {
            throw e;
        } catch (RuntimeException | Error e) {
            // the driver may have read only part of the answer, for example after a stack overflow
            borrowed.abandonStatement(pending.permit());
            throw e;
        }
    }

    private boolean isUsable(BorrowedConnection borrowed, Deadline deadline) {
        try {
            requirePostgres(borrowed);
            if (!borrowed.isIdle()) {
                return false;
            }
            borrowed.prepare(deadline);
            if (!validating.isSet()) {
                return true;
            }
            if (!borrowed.isAlive()) {
                return false;
            }
            BorrowedConnection.limitWait(borrowed.connection(), deadline);
            return true;
        } catch (SQLException e) {
            borrowed.markBroken();
            throw errors.noConnection(e);
        }
    }

    private void requirePostgres(BorrowedConnection borrowed) throws SQLException {
        if (!isPostgres) {
            String product = borrowed.product();
            if (!product.equals(BorrowedConnection.POSTGRESQL)) {
                throw errors.otherDatabase(product);
            }
            isPostgres = true;
        }
    }

    /** Runs an operation as one statement. If the server rolled it back, repeats it in a transaction that avoids the error. */
    private <T> T execute(BorrowedConnection borrowed, PendingOperation<T> pending) {
        Set<RetryStrategy> strategies = EnumSet.noneOf(RetryStrategy.class);
        while (true) {
            try {
                return strategies.isEmpty()
                        ? pending.operation().run(borrowed.connection(), pending.deadline())
                        : borrowed.inTransaction(
                                strategies, () -> pending.operation().run(borrowed.connection(), pending.deadline()));
            } catch (SQLException | JdbiException e) {
                if (PostgresErrors.reportedError(e).isEmpty()) {
                    borrowed.abandonStatement(pending.permit());
                    validateConnections();
                    throw errors.statementFailed(e);
                }
                Optional<RetryStrategy> strategy = RetryStrategy.after(e);
                if (pending.deadline().hasPassed()
                        || strategy.isEmpty()
                        || !strategies.add(strategy.get())
                        || !canHelp(strategy.get(), borrowed, pending)) {
                    throw refused(e);
                }
            }
        }
    }

    private boolean canHelp(RetryStrategy strategy, BorrowedConnection borrowed, PendingOperation<?> pending) {
        if (strategy == RetryStrategy.WITHOUT_NOTIFICATION) {
            capabilities.markNotificationQueueFull();
        }
        try {
            BorrowedConnection.limitWait(borrowed.connection(), pending.deadline());
            if (strategy == RetryStrategy.READ_WRITE && borrowed.isOnReadOnlyServer()) {
                borrowed.markBroken(); // after a failover, only a new connection finds the new primary
                source.pool().replaceConnections();
                validateConnections(); // the pool may lend the closed connection once more
                return false;
            }
            return true;
        } catch (SQLException e) {
            borrowed.abandonStatement(pending.permit());
            return false;
        }
    }

    /** A refusal may have its cause in the table or in the rights of the user, so they are read again. */
    private LockBackendException refused(Exception failure) {
        LockBackendException refusal = errors.statementFailed(failure);
        if (refusal.outcome() == Outcome.REFUSED) {
            capabilities.forget();
        }
        return refusal;
    }
}
