// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc;

import io.polylock.internal.ModuleVersions;
import io.polylock.jdbc.internal.DatabaseSelection;
import io.polylock.jdbc.internal.SqlInspection;
import io.polylock.jdbc.internal.SqlRenewals;
import io.polylock.jdbc.internal.SqlSignals;
import io.polylock.jdbc.internal.Target;
import io.polylock.jdbc.internal.operation.OperationExecutor;
import io.polylock.jdbc.internal.queue.Queues;
import io.polylock.jdbc.internal.queue.SingleRowStatements;
import io.polylock.jdbc.internal.queue.StatementQueue;
import io.polylock.jdbc.internal.table.IdleRowCleanup;
import io.polylock.jdbc.internal.table.LockTable;
import io.polylock.jdbc.internal.table.ReleaseResult;
import io.polylock.jdbc.internal.table.TableSettings;
import io.polylock.spi.Acquisition;
import io.polylock.spi.AsyncRequests;
import io.polylock.spi.BackendFeature;
import io.polylock.spi.Deadline;
import io.polylock.spi.Fencing;
import io.polylock.spi.Handover;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockRequest;
import io.polylock.spi.OwnerToken;
import io.polylock.spi.Ownership;
import io.polylock.spi.ReadLeases;
import io.polylock.spi.support.Retention;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import javax.sql.DataSource;

/**
 * Keeps locks in a table of PostgreSQL, MySQL or MariaDB. A lock is a row with an owner token and an expiry time by the clock of the
 * server. Each operation is one statement. It is committed by itself, on a connection of the backend, so neither a transaction of the
 * caller nor the settings of its pool affect it. Thread-safe.
 *
 * <p>The files {@code polylock.sql} (PostgreSQL) and {@code polylock-mysql.sql} in this package create the table. Use one unchanged in a
 * migration, or call {@link #createTable()}.
 */
public final class JdbcLockBackend implements LockBackend {

    private static final Duration DETECTION_TIME_LIMIT = Duration.ofSeconds(10);

    private final TableSettings settings;
    private final Target target;
    private final DatabaseSelection database;
    private final OperationExecutor executor;
    private final StatementQueue<Acquisition> acquires;
    private final StatementQueue<ReleaseResult> releases;

    private final IdleRowCleanup cleanup;
    private final SqlRenewals renewals;
    private final List<BackendFeature> features = new ArrayList<>();
    private final AtomicBoolean closed = new AtomicBoolean();

    JdbcLockBackend(TableSettings settings, Target target) {
        this.settings = settings;
        this.target = target;
        this.database = new DatabaseSelection(target, settings);
        this.executor = database.executor();
        Queues queues = Queues.of(executor, database);
        this.acquires = queues.acquires(
                (connection, request) -> database.leasesOf(request).acquire(connection, request),
                (connection, batch) -> database.get().acquireAll().run(connection, batch));
        this.releases = queues.releases(
                (connection, request) -> database.leasesOf(request).release(connection, request),
                (connection, batch) -> database.get().releaseAll().run(connection, batch));
        // has a queue of its own, because the readers of a busy lock would keep it waiting
        SingleRowStatements<Boolean> holdBacks = queues.unreservedStatements((connection, request) -> {
            database.get().readers().holdBack(connection, request);
            return true;
        });
        this.cleanup = new IdleRowCleanup(() -> database.get().deletion(), executor, settings.retention());
        this.renewals = new SqlRenewals(database, queues);
        features.add(renewals);
        features.add(new Features());
        features.add(ReadLeases.of(this, request -> holdBacks.run(request, Deadline.in(request.answerWithin()))));
        features.add(new SqlInspection(executor, () -> database.get().holders()));
        if (target.connections().canListen()) {
            features.add(new SqlSignals(database));
        }
    }

    /**
     * Uses a data source of the application and the table {@code polylock}: on PostgreSQL in the schema {@code public}, on MySQL and
     * MariaDB in the database of the connection. Does not connect. {@link #of(DataSource, JdbcOptions)} says what applies to a list of
     * hosts.
     *
     * @param dataSource usually a pool; stays open when the backend is closed. On PostgreSQL, a pool other than HikariCP needs at
     *     least two connections
     */
    public static JdbcLockBackend of(DataSource dataSource) {
        return of(dataSource, JdbcOptions.DEFAULTS);
    }

    /**
     * Uses a data source of the application. Does not connect. For a HikariCP pool with a list of hosts, the backend opens as many
     * connections of its own with the same login, because only these show which host is the primary. With one host, it opens up to
     * two for renewals while the application occupies the pool. On any other data source with a list of hosts, each request is refused,
     * because a lock could have two holders: open the manager with the URL, or see {@link #withSharedPool()}.
     *
     * @param dataSource usually a pool; stays open when the backend is closed. On PostgreSQL, a pool other than HikariCP needs at
     *     least two connections
     * @param options the name of the table
     */
    public static JdbcLockBackend of(DataSource dataSource, JdbcOptions options) {
        ModuleVersions.requireEqual(JdbcLockBackend.class);
        LibraryVersions.require(Optional.empty());
        Objects.requireNonNull(dataSource, "dataSource");
        LockTable table =
                LockTable.of(Objects.requireNonNull(options, "options").table());
        return new JdbcLockBackend(TableSettings.of(table), Target.ofApplication(dataSource));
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
        return new JdbcLockBackend(settings.withRetention(new Retention(retention)), target.forAnotherBackend());
    }

    /**
     * Returns the same backend with another time between two reads of the locks for which calls wait. It applies to MySQL and MariaDB,
     * which cannot notify a client of a release. Call this before the first request, and use and close the returned backend instead of
     * this one.
     *
     * @param interval 5 ms to 5 s; 50 ms by default
     * @throws IllegalArgumentException if it is out of this range
     */
    public JdbcLockBackend withPollInterval(Duration interval) {
        return new JdbcLockBackend(settings.withPollInterval(interval), target.forAnotherBackend());
    }

    /**
     * Returns the same backend, which runs all statements on the data source, even if that is a HikariCP pool or has a list of hosts. It
     * then needs no pool of its own, but renews no lease while the application holds all connections. It checks no hosts, so a lock can
     * have two holders unless only one host can ever commit. Call this before the first request, and use and close the returned backend
     * instead of this one.
     */
    public JdbcLockBackend withSharedPool() {
        return new JdbcLockBackend(settings, target.forAnotherBackend().shared());
    }

    /**
     * Creates the table if there is none. Only then it needs the privilege to create a table.
     *
     * @throws io.polylock.LockBackendException if the table could not be created
     */
    public void createTable() {
        database.await(Deadline.in(DETECTION_TIME_LIMIT)).tableCreation().run();
    }

    /** Deletes the rows of locks that were unused for this time, and returns their number. */
    long deleteIdleRows(Duration retention) {
        return cleanup.run(retention);
    }

    @Override
    public Acquisition tryAcquire(LockRequest request) {
        UnaryOperator<Acquisition> answered = acquiring(request);
        return answered.apply(acquires.run(request));
    }

    @Override
    public Ownership renew(LockRequest request) {
        return renewals.renew(request);
    }

    @Override
    public Ownership release(LockRequest request) {
        return released(request, releases.run(request));
    }

    @Override
    public <F extends BackendFeature> Optional<F> feature(Class<F> type) {
        return BackendFeature.find(features, type);
    }

    @Override
    public void close() {
        if (closed.compareAndSet(false, true)) {
            database.close();
            cleanup.runAtClose();
            executor.close();
            target.connections().onClose().run();
        }
    }

    @Override
    public String toString() {
        return database.toString();
    }

    /** To be called before an acquire request is sent. The result takes its answer. */
    private UnaryOperator<Acquisition> acquiring(LockRequest request) {
        Optional<Consumer<Acquisition>> signals =
                database.parts().map(parts -> parts.signals().acquiring(request));
        return answer -> {
            signals.ifPresent(waiting -> waiting.accept(answer));
            cleanup.startIfDue(request.name());
            return answer;
        };
    }

    private Ownership released(LockRequest request, ReleaseResult result) {
        database.get().signals().released(request, result);
        return result.ownership();
    }

    private final class Features implements Fencing, Handover, AsyncRequests {

        @Override
        public LockBackend backend() {
            return JdbcLockBackend.this;
        }

        @Override
        public CompletionStage<Acquisition> tryAcquire(LockRequest request) {
            UnaryOperator<Acquisition> answered = acquiring(request);
            return acquires.submit(request).thenApply(answered);
        }

        @Override
        public CompletionStage<Ownership> release(LockRequest request) {
            return releases.submit(request).thenApply(result -> released(request, result));
        }

        @Override
        public Acquisition handOver(OwnerToken giver, LockRequest heir) {
            return executor.run(
                    Deadline.in(heir.answerWithin()),
                    connection -> database.get().writers().handOver(connection, giver, heir));
        }
    }
}
