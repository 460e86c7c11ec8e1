// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc;

import io.polylock.internal.support.Deadline;
import io.polylock.internal.support.Retention;
import io.polylock.internal.support.SafeLog;
import io.polylock.internal.support.SignalSubscriptions.SignalMark;
import io.polylock.spi.Acquisition;
import io.polylock.spi.BackendFeature;
import io.polylock.spi.Fencing;
import io.polylock.spi.Handover;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockRequest;
import io.polylock.spi.OwnerToken;
import io.polylock.spi.Ownership;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import javax.sql.DataSource;

/**
 * Keeps locks in a table of a PostgreSQL database. A lock is a row with an owner token and an expiry time by the clock of the server.
 * Each operation is one statement. It is committed by itself and durably, on its own connection, so neither a transaction of the caller
 * nor the settings of its pool affect it. Thread-safe.
 *
 * <p>The file {@code polylock.sql} in this package creates the table. Use it unchanged in a migration, or call {@link #createTable()}.
 */
public final class JdbcLockBackend implements LockBackend {

    private final LockTable table;
    private final PostgresErrors errors;
    private final OperationExecutor executor;
    private final LeaseOperations leases;
    private final StatementQueue<Acquisition> acquireQueue;
    private final StatementQueue<ReleaseResult> releaseQueue;
    private final JdbcReleaseSignals signals;
    private final IdleRowCleanup cleanup;
    private final Runnable closeConnections;
    private final String description;
    private final Function<Retention, JdbcLockBackend> withRetention;
    private final List<BackendFeature> features = new ArrayList<>();
    private final AtomicBoolean closed = new AtomicBoolean();

    /**
     * Uses the connections of a source.
     *
     * @param server the description of the server in messages
     */
    JdbcLockBackend(ConnectionSource connections, JdbcOptions options, String server, Retention retention) {
        this.withRetention = other -> new JdbcLockBackend(connections, options, server, other);
        this.table = LockTable.of(options.table());
        this.errors = new PostgresErrors(table, server);
        ServerCapabilities capabilities = new ServerCapabilities(table, errors);
        LockSql sql = new LockSql(table);
        this.executor = new OperationExecutor(connections, errors, capabilities);
        this.signals = new JdbcReleaseSignals(connections, sql, capabilities, executor, errors);
        this.leases = new LeaseOperations(sql, capabilities, errors);
        this.acquireQueue = executor.acquireQueue(leases::acquireAll);
        this.releaseQueue = executor.releaseQueue((connection, requests, deadline) ->
                leases.releaseAll(connection, requests, signals.ownWaiterId(), deadline));
        this.cleanup = new IdleRowCleanup(sql, executor, retention);
        this.closeConnections = connections.onClose();
        this.description = server + ", table " + table;
        features.add(new FencedHandover());
        features.add(new JdbcBatchRenewal(sql, executor, capabilities, errors));
        features.add(new JdbcInspection(sql, executor, capabilities, signals::ownWaiterId));
        if (connections.canListen()) {
            features.add(signals);
        } else {
            SafeLog.log(
                    Level.INFO,
                    "waiting calls poll for their locks: the pool has one connection, so none is left for release signals");
        }
    }

    /**
     * Uses a data source of the application and the table {@code public.polylock}.
     *
     * @param dataSource usually a pool, which may have a single connection; stays open when the backend is closed
     */
    public static JdbcLockBackend of(DataSource dataSource) {
        return of(dataSource, JdbcOptions.DEFAULTS);
    }

    /**
     * Uses a data source of the application.
     *
     * @param dataSource usually a pool, which may have a single connection; stays open when the backend is closed
     * @param options the name of the table
     */
    public static JdbcLockBackend of(DataSource dataSource, JdbcOptions options) {
        Objects.requireNonNull(dataSource, "dataSource");
        Objects.requireNonNull(options, "options");
        String type = dataSource.getClass().getSimpleName();
        String server = "PostgreSQL (" + (type.isEmpty() ? "DataSource" : type) + ")";
        return new JdbcLockBackend(ConnectionSource.ofApplication(dataSource), options, server, Retention.DEFAULT);
    }

    /**
     * Returns the same backend with another retention: the time for which the row of a lock, and with it the last fencing token, is kept
     * after its last lease. The shortest retention among the clients of a table applies. Call this before the first request, and use and
     * close the returned backend instead of this one.
     *
     * @param retention 1 second to 30 days; 1 hour by default
     * @throws IllegalArgumentException if it is out of this range
     */
    public JdbcLockBackend withRetention(Duration retention) {
        return withRetention.apply(new Retention(retention));
    }

    /**
     * Creates the table if there is none. Only then it needs the right to create a table in the schema.
     *
     * @throws io.polylock.LockBackendException if the table could not be created
     */
    public void createTable() {
        new TableCreation(table, executor, errors).run();
    }

    /** Deletes the rows of locks that were unused for this time, and returns their number. */
    long deleteIdleRows(Duration retention) {
        return cleanup.run(retention);
    }

    @Override
    public Acquisition tryAcquire(LockRequest request) {

        Optional<SignalMark> before = signals.position(request.name());
        Acquisition result =
                acquireQueue.run(request, (connection, deadline) -> leases.acquire(connection, request, deadline));
        before.ifPresent(signalMark -> signals.answered(request.name(), signalMark));
        cleanup.startIfDue(request.name());
        return result;
    }

    @Override
    public Ownership renew(LockRequest request) {
        return executor.run(
                Deadline.in(request.answerWithin()),
                (connection, deadline) -> leases.renew(connection, request, deadline));
    }

    @Override
    public Ownership release(LockRequest request) {
        String ownWaiterId = signals.ownWaiterId();
        ReleaseResult result = releaseQueue.run(
                request, (connection, deadline) -> leases.release(connection, request, ownWaiterId, deadline));
        signals.released(request.name(), result);
        return result.ownership();
    }

    @Override
    public <F extends BackendFeature> Optional<F> feature(Class<F> type) {
        return BackendFeature.find(features, type);
    }

    @Override
    public void close() {
        if (closed.compareAndSet(false, true)) {
            signals.close();
            cleanup.runAtClose();
            executor.close();
            closeConnections.run();
        }
    }

    @Override
    public String toString() {
        return description;
    }

    private final class FencedHandover implements Fencing, Handover {

        @Override
        public Acquisition handOver(OwnerToken giver, LockRequest heir) {
            return executor.run(
                    Deadline.in(heir.answerWithin()),
                    (connection, deadline) -> leases.handOver(connection, giver, heir, deadline));
        }
    }
}
