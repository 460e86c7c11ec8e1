// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.operation;

import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.engine.internal.support.AcquireLimiter;
import io.polylock.engine.internal.support.Futures;
import io.polylock.jdbc.internal.driver.SqlErrors;
import io.polylock.jdbc.internal.pool.ConnectionSource;
import io.polylock.jdbc.internal.pool.PoolState;
import io.polylock.spi.Deadline;
import io.polylock.spi.LockClock;
import io.polylock.spi.support.BackendThreads;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * Runs each operation on its own connection and within its timeout. Uses a worker thread unless the backend's own pool has an idle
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

    /**
     * An operation stops waiting for a connection or a row when one of this many parts of its time is left, so that its statement can still
     * finish.
     */
    public static final int STATEMENT_PARTS = 8;

    /**
     * The caller waits this long beyond the deadline. An answer may just have arrived, and otherwise the socket's own timeout gives a
     * more exact error.
     */
    static final Duration ANSWER_GRACE = Duration.ofMillis(50);

    /** An attempt to take a permit. */
    private interface PermitRequest {
        boolean tryAcquire() throws InterruptedException;
    }

    private final ConnectionChoice choice;
    private final ConnectionTemplate connections;
    private final RenewalPool renewals;
    private final PoolState pool;
    private final DialectSource dialects;
    private final AcquireLimiter acquireLimiter;
    private final Semaphore permits;
    private final Semaphore subscriptionPermits;
    private final AbandonedStatements abandoned;
    private final BackendThreads threads;
    private final BackgroundTasks background;

    public OperationExecutor(ConnectionSource source, DialectSource dialects) {
        this.choice = new ConnectionChoice(source, dialects);
        this.connections = new ConnectionTemplate(choice, source.threads(), dialects);
        this.renewals = new RenewalPool(source, dialects);
        this.pool = source.pool();
        this.dialects = dialects;
        this.permits = new Semaphore(pool.concurrency(), true);
        this.abandoned = new AbandonedStatements(connections, dialects, choice, source.threads());
        this.subscriptionPermits = new Semaphore(Math.max(1, pool.concurrency() / 4), true);
        this.acquireLimiter = AcquireLimiter.forPool(pool.concurrency());
        this.threads = source.threads();
        this.background = new BackgroundTasks(threads);
    }

    /** The source of connections that is in use now. */
    public ConnectionSource source() {
        return choice.current();
    }

    public BackendThreads threads() {
        return threads;
    }

    /** The number of operations that may run at a time. */
    public int concurrency() {
        return pool.concurrency();
    }

    public BackgroundTasks background() {
        return background;
    }

    /**
     * Runs an operation that acquires or inspects locks. Leaves some connections to renewals and releases. Gives up waiting for a
     * connection a little before the deadline: under overload each statement would otherwise start too late, and lose its connection.
     */
    public <T> T runOnUnreservedConnection(Deadline deadline, Operation<T> operation) {
        acquire(() ->
                acquireLimiter.tryEnter(deadline.minus(Duration.ofNanos(deadline.remainingNanos() / STATEMENT_PARTS))));
        try {
            takePermit(deadline);
        } catch (RuntimeException | Error e) {
            acquireLimiter.leave();
            throw e;
        }
        return run(deadline, operation, abandoned.permit(permits::release, acquireLimiter::leave));
    }

    /**
     * Runs a release. During a stall it may not use the reserved connections, because the many releases of failed acquire requests
     * would leave none for renewals.
     */
    public <T> T runRelease(Deadline deadline, Operation<T> operation) {
        return abandoned.stalled() > 0 ? runOnUnreservedConnection(deadline, operation) : run(deadline, operation);
    }

    /**
     * Returns the executor for a renewal: that of the {@link RenewalPool} while the application occupies its pool, and otherwise this
     * one. May wait for half of the time.
     */
    public OperationExecutor forRenewal(Deadline deadline) {
        return pool.isOccupiedByOthers(pool.concurrency() - permits.availablePermits())
                ? renewals.connect(deadline).orElse(this)
                : this;
    }

    /** Runs an operation {@linkplain #forRenewal for a renewal}. */
    public <T> T runRenewal(Deadline deadline, Operation<T> operation) {
        return forRenewal(deadline).run(deadline, operation);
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
        takePermit(deadline);
        return run(deadline, operation, abandoned.permit(() -> {}, permits::release));
    }

    private <T> T run(Deadline deadline, Operation<T> operation, ConnectionPermit permit) {
        try {
            return runWithPermit(deadline, operation, permit);
        } catch (LockBackendException e) {
            // Closing the backend also closes its own pool, which refuses the requests that still need a connection.
            throw threads.isClosed() && e.outcome() == Outcome.REFUSED ? errors().closedDuringRequest() : e;
        }
    }

    private void takePermit(Deadline deadline) {
        if (threads.isClosed()) {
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
            Optional<T> result = Thread.currentThread().isVirtual()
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

    /**
     * Reports a statement that is overdue but still waiting. The backend then checks for a stall and a new primary, as it does for an
     * abandoned one.
     */
    public void reportOverdue(long sentNanos) {
        abandoned.addOverdue(sentNanos);
    }

    /** Validates each connection before its next use, because a connection to the same server has broken. */
    public void validateConnections() {
        connections.validateConnections();
    }

    /** Closes the threads of the backend, after a short wait for the background tasks. */
    @Override
    public void close() {
        background.finish();
        threads.close();
        choice.close();
        renewals.close();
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

    /** The error for a request that has waited for a connection until its deadline. */
    public LockBackendException noPermitInTime() {
        int stalled = abandoned.stalled();
        return source().pool()
                .failure()
                .map(errors()::noConnection)
                .orElseGet(() -> stalled > 0 ? errors().stalled(stalled) : errors().poolExhausted());
    }

    private <T> T runOnWorker(PendingOperation<T> pending) {
        Supplier<T> work = () -> {
            try {
                return connections.runOnWorker(pending, result -> false);
            } finally {
                pending.permit().release();
            }
        };
        try {
            return await(pending, CompletableFuture.supplyAsync(work, threads.pool("worker")));
        } catch (RejectedExecutionException e) {
            pending.permit().release();
            throw errors().noThread(e);
        }
    }

    /**
     * Waits for the result. An interrupt ends the wait only if nothing was sent, because the caller must learn the outcome of a statement
     * that was sent.
     */
    private <T> T await(PendingOperation<T> pending, CompletableFuture<T> result) {
        Consumer<InterruptedException> cancelIfUnsent = interrupt -> {
            if (pending.cancel()) {
                throw errors().interrupted(interrupt);
            }
        };
        Deadline deadline = pending.deadline();
        Futures.awaitEnd(result, LockClock.system(), Duration.ofNanos(deadline.remainingNanos() / 2), cancelIfUnsent);
        if (!result.isDone() && pending.isQueued()) {
            // The operation has no connection after half of its time. A diagnosis lets the error at the deadline name
            // the cause.
            source().pool().startDiagnosis(deadline, threads);
        }
        Futures.awaitEnd(
                result,
                LockClock.system(),
                Duration.ofNanos(deadline.plus(ANSWER_GRACE).remainingNanos()),
                cancelIfUnsent);
        return switch (result.state()) {
            case SUCCESS -> result.resultNow();
            case FAILED -> throw pending.discards().explain(failure(result.exceptionNow()));
            case RUNNING, CANCELLED -> throw pending.discards().explain(timedOut(pending));
        };
    }

    private LockBackendException timedOut(PendingOperation<?> pending) {
        boolean isUnsent = pending.cancel();
        connections.abort(pending);
        return isUnsent ? source().pool().noConnectionInTime(errors()) : errors().noAnswer();
    }

    private LockBackendException failure(Throwable cause) {
        return cause instanceof LockBackendException failure
                ? failure
                : dialects.known()
                        .map(dialect -> dialect.statementFailed(cause))
                        .orElseGet(() -> errors().noConnection(cause));
    }

    private SqlErrors errors() {
        return dialects.errors();
    }
}
