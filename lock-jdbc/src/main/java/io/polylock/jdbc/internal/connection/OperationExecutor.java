// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.connection;

import io.polylock.LockBackendException;
import io.polylock.internal.support.AcquireLimiter;
import io.polylock.internal.support.DaemonThreads;
import io.polylock.internal.support.SafeLog;
import io.polylock.spi.Deadline;
import io.polylock.spi.LockClock;
import io.polylock.spi.support.BackendThreads;
import io.polylock.spi.support.RequestQueue;
import java.lang.System.Logger.Level;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;

/**
 * Runs each operation on its own connection and within its time limit. Uses a worker thread unless the backend's own pool has an idle
 * connection without TLS, because another {@code DataSource} may return the connection of the caller's transaction, and {@code getConnection()} may
 * block past the deadline and ignore interrupts. The own pool needs no worker thread, which would delay each operation by two thread
 * switches. Thread-safe.
 *
 * <p>At most as many operations run at a time as the pool has connections, and never more than 64. Some permits are reserved for renewals
 * and releases, and subscriptions use at most a quarter, or one. An abandoned statement counts until the server has ended it ({@link
 * AbandonedStatements}), so that sessions do not pile up there. An abandoned acquire request counts only against further ones, because
 * renewals need the pool while a replica lags.
 */
public final class OperationExecutor implements AutoCloseable {

    /** The part of its time that an operation keeps for its statement. */
    private static final int STATEMENT_PARTS = 8;

    private static final int BACKGROUND_THREADS = 2;
    private static final long BACKGROUND_CLOSE_MILLIS = 500;

    /** Time after the deadline for an answer that has just arrived, and for the timeout of the socket, which reports more. */
    static final Duration ANSWER_GRACE = Duration.ofMillis(50);

    /** A task in which at most one statement changes something. It may run again after an error that changed nothing. */
    public interface Operation<T> {
        T run(Connection connection, Deadline deadline) throws SQLException;
    }

    /** An attempt to take a permit. */
    private interface PermitRequest {
        boolean tryAcquire() throws InterruptedException;
    }

    private final ConnectionTemplate connections;
    private final PoolState pool;
    private final Dialect dialect;
    private final AcquireLimiter acquireLimiter;
    private final Semaphore permits;
    private final Semaphore subscriptionPermits;
    private final AbandonedStatements abandoned;
    private final int concurrent;
    private final RowTurns.Shared queues;
    private final RowMarks marks = new RowMarks();
    private final ExecutorService workers;
    private final BackendThreads threads = new BackendThreads("polylock-jdbc", LockClock.system());
    private final ThreadPoolExecutor background;
    private volatile boolean closed;

    public OperationExecutor(ConnectionSource source, Dialect dialect) {
        this.connections = new ConnectionTemplate(source, dialect);
        this.pool = source.pool();
        this.dialect = dialect;
        this.concurrent = pool.concurrency();
        this.permits = new Semaphore(concurrent, true);
        this.abandoned = new AbandonedStatements(connections, dialect, source);
        this.subscriptionPermits = new Semaphore(Math.max(1, concurrent / 4), true);
        this.acquireLimiter = AcquireLimiter.forPool(concurrent);
        this.workers = DaemonThreads.onDemand("polylock-jdbc");
        this.queues = new RowTurns.Shared(
                threads,
                new RequestQueue.Pool(threads, concurrent, () -> errors().server(), this::noPermitInTime),
                this::noPermitInTime);
        this.background = new ThreadPoolExecutor(
                BACKGROUND_THREADS,
                BACKGROUND_THREADS,
                1,
                TimeUnit.SECONDS,
                new LinkedBlockingQueue<>(),
                task -> DaemonThreads.create("polylock-jdbc-background", task));
        background.allowCoreThreadTimeOut(true);
    }

    public <R> StatementQueue<R> acquireQueue(StatementQueue.SharedStatement<R> statement) {
        return new StatementQueue<>(
                AcquireLimiter.unreserved(concurrent),
                queues,
                marks,
                dialect,
                this::runOnUnreservedConnection,
                statement);
    }

    public <R> StatementQueue<R> releaseQueue(StatementQueue.SharedStatement<R> statement) {
        return new StatementQueue<>(concurrent, queues, marks, dialect, this::runRelease, statement);
    }

    /** Turns for requests that share no statement, and leave some connections to renewals and releases. */
    public <R> RowTurns<R> unreservedTurns() {
        return new RowTurns<>(
                AcquireLimiter.unreserved(concurrent), queues, marks, dialect, this::runOnUnreservedConnection);
    }

    /** Turns for renewals, which wait for no other kind of request. */
    public <R> RowTurns<R> renewalTurns() {
        return new RowTurns<>(concurrent, queues, marks, dialect, this::run);
    }

    /**
     * Runs an operation that acquires or inspects locks. Leaves some connections to renewals and releases. Gives up waiting for a
     * connection a little before the deadline: under overload each statement would otherwise start too late, and lose its connection.
     */
    public <T> T runOnUnreservedConnection(Deadline deadline, Operation<T> operation) {
        acquire(() ->
                acquireLimiter.tryEnter(deadline.minus(Duration.ofNanos(deadline.remainingNanos() / STATEMENT_PARTS))));
        return run(deadline, operation, () -> {
            try {
                takePermit(deadline);
            } catch (RuntimeException | Error e) {
                acquireLimiter.leave();
                throw e;
            }
            return abandoned.permit(permits::release, acquireLimiter::leave);
        });
    }

    /** While commits wait for a replica, the undos of failed requests would occupy the permits that keep the leases alive. */
    private <T> T runRelease(Deadline deadline, Operation<T> operation) {
        return abandoned.stalled() > 0 ? runOnUnreservedConnection(deadline, operation) : run(deadline, operation);
    }

    /** Runs an operation that begins or ends a subscription. These use at most a quarter of the connections. */
    public <T> T runSubscription(Deadline deadline, Operation<T> operation) {
        acquire(() -> subscriptionPermits.tryAcquire(deadline.remainingNanos(), TimeUnit.NANOSECONDS));
        try {
            return runOnUnreservedConnection(deadline, operation);
        } finally {
            subscriptionPermits.release();
        }
    }

    /** Runs an operation and waits for its result until the deadline. */
    public <T> T run(Deadline deadline, Operation<T> operation) {
        return run(deadline, operation, () -> {
            takePermit(deadline);
            return abandoned.permit(() -> {}, permits::release);
        });
    }

    private <T> T run(Deadline deadline, Operation<T> operation, Supplier<ConnectionPermit> permit) {
        try {
            return runWithPermit(deadline, operation, permit.get());
        } catch (LockBackendException e) {
            // Closing the backend also closes its own pool, which refuses the requests that still need a connection.
            throw closed && e.outcome() == LockBackendException.Outcome.REFUSED ? errors().closedDuringRequest() : e;
        }
    }

    private void takePermit(Deadline deadline) {
        if (closed) {
            throw errors().backendClosed();
        }
        if (deadline.hasPassed()) {
            throw errors().deadlinePassed();
        }
        // the first form takes a free permit even on an interrupted thread, which may have a lease to release
        acquire(() -> permits.tryAcquire() || permits.tryAcquire(deadline.remainingNanos(), TimeUnit.NANOSECONDS));
    }

    private <T> T runWithPermit(Deadline deadline, Operation<T> operation, ConnectionPermit permit) {
        boolean needsWorker = false;
        try {
            // not on a virtual thread, because an interrupt would close the connection and hide the outcome
            Optional<T> result = isVirtual(Thread.currentThread())
                    ? Optional.empty()
                    : connections.runOnCaller(new PendingOperation<>(operation, deadline, permit));
            needsWorker = result.isEmpty();
            if (!needsWorker) {
                return result.get();
            }
        } finally {
            if (!needsWorker) {
                permit.release();
            }
        }
        return runOnWorker(new PendingOperation<>(operation, deadline, permit));
    }

    /** Looks for a new primary as after an abandoned statement, although this one still waits for its answer. */
    public void reportOverdue(long sentNanos) {
        if (abandoned.stalled() == 0) {
            abandoned.add(
                    new AbandonedStatements.Statement(OptionalLong.empty(), sentNanos, System.nanoTime()), () -> {});
        }
    }

    /** Validates each connection before its next use, because a connection to the same server has broken. */
    public void validateConnections() {
        connections.validateConnections();
    }

    /** Runs a task on a background thread. A failure is only logged. Returns false if the task will not run. */
    public boolean runInBackground(Runnable task) {
        try {
            background.execute(() -> {
                try {
                    task.run();
                } catch (RuntimeException e) {
                    SafeLog.log(Level.DEBUG, "a background task failed", e);
                }
            });
            return true;
        } catch (RejectedExecutionException | OutOfMemoryError e) {
            SafeLog.log(Level.DEBUG, "a background task did not run", e);
            return false;
        }
    }

    /** Waits for the background tasks for a short time, because one of them may notify a waiting client of a release. */
    @Override
    public void close() {
        background.shutdown();
        try {
            if (!background.awaitTermination(BACKGROUND_CLOSE_MILLIS, TimeUnit.MILLISECONDS)) {
                SafeLog.log(Level.DEBUG, "background tasks did not end before the backend was closed");
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        closed = true;
        abandoned.close();
        background.shutdownNow();
        workers.shutdown();
        threads.close();
    }

    private void acquire(PermitRequest request) {
        try {
            if (!request.tryAcquire()) {
                throw noPermitInTime();
            }
        } catch (InterruptedException e) {
            throw errors().interrupted(e);
        }
    }

    private LockBackendException noPermitInTime() {
        int stalled = abandoned.stalled();
        return pool.failure()
                .map(errors()::noConnection)
                .orElseGet(() -> stalled > 0 ? errors().stalled(stalled) : errors().poolExhausted());
    }

    /** Recognizes virtual threads by their thread group, because Java 17 has no method for it. */
    private static boolean isVirtual(Thread thread) {
        ThreadGroup group = thread.getThreadGroup();
        return group != null && group.getName().equals("VirtualThreads");
    }

    private <T> T runOnWorker(PendingOperation<T> pending) {
        try {
            workers.execute(() -> {
                try {
                    pending.result().complete(connections.runOnWorker(pending, result -> false));
                } catch (RuntimeException | Error e) {
                    pending.result().completeExceptionally(e);
                } finally {
                    pending.permit().release();
                }
            });
        } catch (RejectedExecutionException | OutOfMemoryError e) {
            pending.permit().release();
            throw errors().noConnection(new SQLException("no thread was available", e));
        }
        return await(pending);
    }

    /**
     * Waits for the result. An interrupt ends the wait only if nothing was sent, because the caller must learn the outcome of a statement
     * that was sent.
     */
    private <T> T await(PendingOperation<T> pending) {
        boolean interrupted = false;
        try {
            // at half time the cause is looked for, so that it is known at the deadline
            long nanos = pending.deadline().remainingNanos() / 2;
            boolean halfTime = true;
            while (true) {
                try {
                    return pending.result().get(nanos, TimeUnit.NANOSECONDS);
                } catch (InterruptedException e) {
                    if (!interrupted && pending.cancel()) {
                        throw errors().interrupted(e);
                    }
                    interrupted = true;
                } catch (TimeoutException e) {
                    if (!halfTime) {
                        throw pending.discards().explain(timedOut(pending));
                    }
                    halfTime = false;
                    if (pending.isQueued()) {
                        pool.startDiagnosis(pending.deadline());
                    }
                } catch (ExecutionException e) {
                    throw pending.discards().explain(failure(e));
                }
                nanos = pending.deadline().plus(ANSWER_GRACE).remainingNanos();
            }
        } finally {
            if (interrupted) {
                Thread.currentThread().interrupt();
            }
        }
    }

    private LockBackendException timedOut(PendingOperation<?> pending) {
        boolean isUnsent = pending.cancel();
        pending.abort(dialect);
        return isUnsent ? pool.noConnectionInTime(errors()) : errors().noAnswer();
    }

    private LockBackendException failure(ExecutionException e) {
        Throwable cause = e.getCause() == null ? e : e.getCause();
        return cause instanceof LockBackendException failure ? failure : dialect.statementFailed(cause);
    }

    private ConnectionErrors errors() {
        return dialect.errors();
    }
}
