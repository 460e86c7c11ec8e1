// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.operation;

import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.internal.support.BestEffort;
import io.polylock.internal.support.ExpiringFlag;
import io.polylock.jdbc.internal.driver.LentConnection;
import io.polylock.jdbc.internal.driver.NotSentException;
import io.polylock.jdbc.internal.driver.SqlErrors;
import io.polylock.jdbc.internal.driver.TimedConnection;
import io.polylock.jdbc.internal.hosts.LentHosts;
import io.polylock.jdbc.internal.hosts.Node;
import io.polylock.jdbc.internal.pool.ConnectionSource;
import io.polylock.jdbc.internal.pool.PoolState;
import io.polylock.jdbc.internal.pool.SparePool;
import io.polylock.spi.Deadline;
import io.polylock.spi.LockClock.Scheduled;
import io.polylock.spi.support.BackendThreads;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.SQLTransientConnectionException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Predicate;

/**
 * Borrows a connection for an operation, validates it, runs the operation, repeats it if that can help, and returns the connection
 * unchanged. Thread-safe.
 *
 * <ol>
 *   <li>A connection that is broken or in a transaction is closed, and another one is borrowed. One operation closes at most
 *       one more of these than an application's pool has, and never more than 17 in a transaction or 65 broken ones.
 *   <li>After a connection broke, the others are validated before use for 10 s, which costs one more round trip.
 *   <li>If an idle connection of the backend's own pool does not answer within 1 s, for example because a firewall has dropped it, all
 *       connections are replaced and the operation continues. An application's HikariCP pool replaces its connections too.
 *   <li>A connection to a read-only server is closed. The backend's own pool replaces the others, as it does after a statement got no
 *       answer for 1 s. In an application's pool only a {@link PrimarySearch} closes them, and those to a former primary ({@link LentHosts}).
 *       If it finds nothing, a {@link SparePool} may take over.
 * </ol>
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
    private static final int MAXIMUM_BORROW_MILLIS =
            ConnectionSource.POOL_TIMEOUT_MILLIS + ConnectionSource.VALIDATION_TIMEOUT_MILLIS;

    private static final Duration SECOND_LOOK = Duration.ofMillis(200);
    private static final Duration LONG_WAIT = Duration.ofMillis(ConnectionSource.VALIDATION_TIMEOUT_MILLIS);

    /** Lower than the limit for broken connections, because the application could still use these. */
    private static final int MOST_OPEN_TRANSACTIONS = 16;

    private final ConnectionSource source;
    private final PoolState pool;
    private final BackendThreads threads;
    private final DialectSource dialects;
    private final ExpiringFlag validating = new ExpiringFlag();
    private final PrimarySearch primarySearch = new PrimarySearch();

    private final LentHosts lentHosts = new LentHosts();
    private final SparePool sparePool;
    private volatile boolean hasStartedOnReplica;
    private volatile Optional<ConnectionTemplate> onSparePool = Optional.empty();

    ConnectionTemplate(ConnectionSource source, DialectSource dialects) {
        this.source = source;
        this.pool = source.pool();
        this.threads = source.threads();
        this.dialects = dialects;
        this.sparePool = new SparePool(source);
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
            // the timeout of the socket limits each wait for data, and an operation may need several
            Optional<Scheduled> timeout =
                    threads.atDeadline(pending.deadline().plus(OperationExecutor.ANSWER_GRACE), () -> abort(pending));
            try {
                result = use(borrowed, pending);
            } finally {
                timeout.ifPresent(Scheduled::cancel);
            }
        } catch (RuntimeException e) {
            pending.end();
            borrowed.giveBack();
            throw e;
        } catch (Error e) {
            borrowed.markBroken();
            pending.end();
            giveBackElsewhere(borrowed);
            throw e;
        }
        pending.end(); // before the connection is returned, because the timer must not break it for its next user
        borrowed.giveBack();
        return result;
    }

    /** Uses another thread, because the stack of this one may be too short after a stack overflow. */
    private void giveBackElsewhere(BorrowedConnection borrowed) {
        try {
            LentConnection.inBackground(threads, borrowed::giveBack);
        } catch (StackOverflowError noThread) {
            borrowed.giveBack();
        }
    }

    /**
     * Runs an operation on a thread that may block for as long as the pool takes to return a connection.
     *
     * @param closesConnection tells by the result whether the connection must not be used again
     */
    <T> T runOnWorker(PendingOperation<T> pending, Predicate<T> closesConnection) {
        Optional<Deadline> search = Optional.empty();
        while (onSparePool.isEmpty()) {
            BorrowedConnection borrowed = borrow(pending.deadline());
            try {
                Optional<T> result = use(borrowed, pending);
                if (result.isPresent()) {
                    if (closesConnection.test(result.get())) {
                        borrowed.markBroken();
                    }
                    search.ifPresent(ended -> primarySearch.found());
                    return result.get();
                }
            } catch (LockBackendException e) {
                if (pool.isOwn() || !borrowed.isOutdated() || e.outcome() != Outcome.NOT_APPLIED) {
                    throw e;
                }
                pending.requeue();
                if (movesToSparePool(pending.deadline())) {
                    borrowed.keepOutdated();
                    break;
                }
                search = search.or(() -> primarySearch.start(pending.deadline()));
                if (search.isEmpty()) {
                    borrowed.keepOutdated();
                    throw e;
                }
                boolean sawNewConnection = pending.discards().add(Discards.Reason.READ_ONLY) > pool.concurrency();
                if (sawNewConnection || search.get().hasPassed()) {
                    if (sawNewConnection || primarySearch.isRepeated()) {
                        trySparePool();
                    }
                    throw e;
                }
            } finally {
                pending.end();
                borrowed.giveBack();
            }
        }
        return onSparePool.orElseThrow().runOnWorker(pending, closesConnection);
    }

    /** A pool that starts on a replica is no outage, so its first requests wait for the spare pool instead of failing. */
    private boolean movesToSparePool(Deadline deadline) {
        if (!lentHosts.hasSeenPrimary() && !sparePool.hasTried()) {
            hasStartedOnReplica = true;
            trySparePool();
        }
        if (hasStartedOnReplica) {
            sparePool.awaitFirstAttempt(deadline.minus(Duration.ofNanos(deadline.remainingNanos() / 8)));
        }
        return onSparePool.isPresent();
    }

    private void trySparePool() {
        sparePool.tryOpen(
                this::isOnPrimary, spare -> onSparePool = Optional.of(new ConnectionTemplate(spare, dialects)));
    }

    private boolean isOnPrimary(Connection connection) throws SQLException {
        Node node = dialects.of(connection).node(connection, threads.clock());
        return node.role() == Node.Role.PRIMARY
                && lentHosts.accepts(LentConnection.host(connection).orElseThrow(), () -> node);
    }

    void close() {
        sparePool.close();
    }

    /** Breaks the connection of an operation whose deadline has passed, so that its thread returns. */
    void abort(PendingOperation<?> pending) {
        pending.abort(threads, connection -> dialects.known()
                .ifPresentOrElse(dialect -> dialect.abort(connection), () -> LentConnection.abort(connection)));
    }

    /** Validates each connection before use for the next 10 s. */
    void validateConnections() {
        validating.setFor(VALIDATION_PERIOD);
    }

    private Optional<BorrowedConnection> borrowIdle(Deadline deadline) {
        if (!pool.canServeCaller() || deadline.remainingMillis() < MAXIMUM_BORROW_MILLIS) {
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
            if (pool.isClosed()) {
                throw errors().dataSourceClosed();
            }
            try {
                return borrowOnce();
            } catch (SQLTransientConnectionException e) {
                if (deadline.hasPassed() || !pool.isConnecting(patience)) {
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
        Deadline validation = Deadline.in(Duration.ofMillis(ConnectionSource.VALIDATION_TIMEOUT_MILLIS));
        AtomicBoolean returned = new AtomicBoolean();
        Optional<Scheduled> watch = pool.isOwn()
                ? Optional.empty()
                : threads.atDeadline(validation, () -> replaceSilentConnectionsUnless(returned));
        try {
            return new BorrowedConnection(source.forOperations().getConnection());
        } catch (SQLTransientConnectionException e) {
            if (validation.hasPassed()) {
                pool.replaceConnections();
            }
            throw e;
        } finally {
            returned.set(true);
            watch.ifPresent(Scheduled::cancel);
        }
    }

    /** Looks a second time, because after a pause of the JVM the timer may run before a healthy pool has returned. */
    private void replaceSilentConnectionsUnless(AtomicBoolean returned) {
        threads.after(SECOND_LOOK, () -> {
            if (!returned.get()) {
                pool.replaceSilentConnections(threads);
            }
        });
    }

    private LockBackendException noConnection(Exception failure) {

        return pool.isClosed()
                ? errors().dataSourceClosed()
                : pool.noConnection(
                        errors(), pool.failure().<Exception>map(known -> known).orElse(failure));
    }

    /** Returns empty, and has sent nothing, if the connection is broken or in a transaction, so that another one is needed. */
    private <T> Optional<T> use(BorrowedConnection borrowed, PendingOperation<T> pending) {
        if (!pending.use(borrowed) || pending.deadline().hasPassed()) {
            throw errors().deadlinePassed();
        }
        try {
            return isUsable(borrowed, pending) ? Optional.of(execute(borrowed, pending)) : Optional.empty();
        } catch (LockBackendException e) {
            throw e;
        } catch (RuntimeException | Error e) {
            // the driver may have read only part of the answer, for example after a stack overflow
            borrowed.abandonStatement(pending.permit());
            throw e;
        }
    }

    private boolean isUsable(BorrowedConnection borrowed, PendingOperation<?> pending) {
        try {

            Dialect dialect = dialects.of(borrowed.connection());
            if (!borrowed.makeIdle(dialect)) {
                int most = Math.min(MOST_OPEN_TRANSACTIONS, pool.concurrency());
                if (closesTooMany(pending, Discards.Reason.IN_TRANSACTION, most)) {
                    throw errors().onlyOpenTransactions(most + 1);
                }
                return false;
            }
            borrowed.prepare(pending.deadline());
            if (!validating.isSet() || borrowed.isAlive(dialect, pending.deadline())) {
                if (isOnRightHost(borrowed, dialect, pending.deadline())) {
                    return true;
                }
                borrowed.markOutdated();
                throw errors().formerPrimary();
            }
            if (closesTooMany(pending, Discards.Reason.BROKEN, pool.concurrency())) {
                throw errors().notConnected(" worked");
            }
            return false;
        } catch (SQLException e) {
            if (!SqlErrors.isUnsafeSetup(e)) {
                borrowed.markBroken();
                validateConnections();
            }
            throw errors().noConnection(e);
        }
    }

    /** The own pool needs no check, because it chooses the host of each connection. */
    private boolean isOnRightHost(BorrowedConnection borrowed, Dialect dialect, Deadline deadline) throws SQLException {
        Connection connection = borrowed.connection();
        Optional<String> host = pool.isOwn() ? Optional.empty() : LentConnection.host(connection);
        return host.isEmpty()
                || lentHosts.accepts(host.get(), () -> {
                    Node node = dialect.node(connection, threads.clock());
                    new TimedConnection(connection, deadline).limitWait();
                    return node;
                });
    }

    private boolean closesTooMany(PendingOperation<?> pending, Discards.Reason reason, int most) {
        return !pool.isOwn() && pending.discards().add(reason) > most;
    }

    private <T> T execute(BorrowedConnection borrowed, PendingOperation<T> pending) {
        if (pending.deadline().hasPassed() || !pending.start()) {
            throw errors().deadlinePassed();
        }
        Dialect dialect = dialects.known().orElseThrow();
        long sentNanos = threads.clock().nanoTime();
        try {
            return dialect.execute(borrowed, pending);
        } catch (SQLException e) {
            LockBackendException failure = dialect.statementFailed(e);
            if (failure.outcome() == Outcome.UNKNOWN) {
                borrowed.abandonStatement(pending.permit());
                validateConnections();
                if (threads.clock().nanoTime() - sentNanos >= LONG_WAIT.toNanos()) {
                    source.onNoAnswer().accept(sentNanos);
                    pool.replaceConnections();
                }
                if (e instanceof NotSentException) {
                    throw errors().noConnection(e);
                }
            } else if (borrowed.isOutdated()) {
                lentHosts.distrust(); // the hosts must learn of a demotion before the connection is closed
                BestEffort.quietly(() -> isOnRightHost(borrowed, dialect, pending.deadline()));
                pool.replaceConnections();
                validateConnections();
            }
            throw failure;
        }
    }

    private SqlErrors errors() {
        return dialects.errors();
    }
}
