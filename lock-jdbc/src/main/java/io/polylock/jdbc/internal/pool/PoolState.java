// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.pool;

import com.zaxxer.hikari.HikariDataSource;
import com.zaxxer.hikari.HikariPoolMXBean;
import io.polylock.LockBackendException;
import io.polylock.jdbc.internal.driver.SqlErrors;
import io.polylock.jdbc.internal.driver.UrlSyntax;
import io.polylock.spi.Deadline;
import io.polylock.spi.support.BackendThreads;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import javax.sql.DataSource;

/** The size and state of a connection pool, and why it returns no connection. HikariCP reports them, other pools do not. Thread-safe. */
public final class PoolState {

    /** The size of a pool whose settings name none; some versions report it only after the first connection. */
    private static final int HIKARI_DEFAULT = 10;

    /** A diagnosis stays valid for this time after the request that started it, for requests that end soon after. */
    private static final Duration DIAGNOSIS_PERIOD = Duration.ofSeconds(1);

    /** The maximum number of operations at a time, also for a data source that does not report its size. */
    private static final int MAXIMUM_CONCURRENT = 64;

    private static final Duration UNWRAP_TIME = Duration.ofSeconds(2);

    private final Optional<HikariDataSource> hikari;

    /** Empty for the pool of an application. */
    private final Optional<RetryingDataSource> own;

    private final List<UrlSyntax> syntaxes;
    private final AtomicBoolean diagnosing = new AtomicBoolean();
    private volatile Optional<Diagnosis> lastDiagnosis = Optional.empty();

    /** The failure of an attempt to connect. It expires, because an operator may have corrected the cause. */
    private record Diagnosis(SQLException failure, Deadline end) {}

    private PoolState(Optional<HikariDataSource> hikari, Optional<RetryingDataSource> own, List<UrlSyntax> syntaxes) {

        this.syntaxes = syntaxes;
        this.hikari = hikari;
        this.own = own;
    }

    /**
     * The state of an application's data source, which may be a pool, a wrapped pool, or no pool. A wrapper is asked on a thread of the
     * backend, as for each connection, because it may select another pool for the calling thread.
     *
     * @param syntaxes the URLs of the supported databases
     */
    public static PoolState of(DataSource connections, List<UrlSyntax> syntaxes, BackendThreads threads) {
        Optional<HikariDataSource> hikari =
                connections instanceof HikariDataSource pool ? Optional.of(pool) : poolBehind(connections, threads);
        return new PoolState(hikari, Optional.empty(), syntaxes);
    }

    private static Optional<HikariDataSource> poolBehind(DataSource wrapper, BackendThreads threads) {
        var pool = CompletableFuture.supplyAsync(() -> unwrap(wrapper, HikariDataSource.class), threads.pool("worker"));
        return threads.await(pool, UNWRAP_TIME).orElse(Optional.empty());
    }

    /** The data source of a type behind a wrapper. Empty if there is none, or if the wrapper cannot tell. */
    static <T extends DataSource> Optional<T> unwrap(DataSource wrapper, Class<T> type) {
        try {
            return wrapper.isWrapperFor(type) ? Optional.of(wrapper.unwrap(type)) : Optional.empty();
        } catch (SQLException | RuntimeException e) {
            return Optional.empty();
        }
    }

    /** The state of the pool that this backend created on a data source. */
    public static PoolState of(HikariDataSource pool, RetryingDataSource connections) {
        return new PoolState(Optional.of(pool), Optional.of(connections), List.of());
    }

    /** Whether this backend has created the pool. */
    public boolean isOwn() {
        return own.isPresent();
    }

    /** The number of operations that may run at a time. */
    public int concurrency() {
        return Math.clamp(size(), 1, MAXIMUM_CONCURRENT);
    }

    /** The maximum size of the pool, or {@link Integer#MAX_VALUE} if it is unknown. */
    int size() {
        return hikari.map(HikariDataSource::getMaximumPoolSize)
                .map(size -> size > 0 ? size : HIKARI_DEFAULT)
                .orElse(Integer.MAX_VALUE);
    }

    /** Empty for another kind of data source. */
    Optional<HikariDataSource> hikari() {
        return hikari;
    }

    /** The URL of the pool. Empty if it is unknown. Must not be logged. */
    public Optional<String> url() {
        return hikari.map(HikariDataSource::getJdbcUrl);
    }

    public boolean isClosed() {
        return hikari.filter(HikariDataSource::isClosed).isPresent();
    }

    /** Whether the pool is known to have an open connection, idle or in use. */
    public boolean hasConnection() {
        return hikariState().filter(state -> state.getTotalConnections() > 0).isPresent();
    }

    /**
     * Whether an application's pool has no connection to spare, and not only because of the backend. An idle connection is not enough
     * while threads wait, because HikariCP lets the thread that returns it wait until one of them takes it. Takes no lock.
     *
     * @param operations those of the backend that have a connection or wait for one
     */
    public boolean isOccupiedByOthers(int operations) {
        return !isOwn()
                && !isClosed()
                && hikariState()
                        .filter(state -> {
                            int active = state.getActiveConnections();
                            int waiting = state.getThreadsAwaitingConnection();
                            return (waiting > 0 || active >= size()) && active + waiting > operations;
                        })
                        .isPresent();
    }

    /** Lets the pool of this backend replace all its connections. Does nothing for other pools. */
    public void replaceConnections() {
        if (isOwn()) {
            hikariState().ifPresent(HikariPoolMXBean::softEvictConnections);
        }
    }

    /**
     * Lets HikariCP replace all its connections if it keeps a borrower waiting although it has idle ones. It is then validating a
     * connection to a silent server, and would spend 5 s on each of the others. Returns at once.
     */
    public void replaceSilentConnections(BackendThreads threads) {
        hikariState()
                .filter(state -> state.getIdleConnections() > 0 && state.getThreadsAwaitingConnection() == 0)
                .ifPresent(state -> threads.tryCleanUp("close", state::softEvictConnections));
    }

    /** Whether the pool of this backend has an idle connection that cannot keep a caller after its deadline. Always false for other pools. */
    public boolean canServeCaller() {
        return own.filter(RetryingDataSource::closesAtOnce).isPresent()
                && hikariState().filter(state -> state.getIdleConnections() > 0).isPresent();
    }

    /**
     * Whether the pool of this backend may still get a connection after a timeout. Always false for other pools.
     *
     * @param patience the time until which failed attempts to connect are repeated
     */
    public boolean isConnecting(Deadline patience) {
        return isOwn()
                && (!patience.hasPassed()
                        || failure().map(SqlErrors::isLoginTimeout).orElse(true));
    }

    /** The failure that keeps the pool from opening another connection. Empty if it is unknown, or if the pool is full. */
    public Optional<SQLException> failure() {
        return own.map(RetryingDataSource::failure).orElseGet(this::diagnosis).filter(failure -> !isFull());
    }

    /**
     * Starts an attempt to connect outside the pool, to find out why the pool returns no connection. HikariCP reports the cause only
     * after its own timeout, which is longer than a request waits. Returns at once. Does nothing for the pool that this backend created,
     * because its last failure is known.
     */
    public void startDiagnosis(Deadline deadline, BackendThreads threads) {
        if (hikari.isEmpty() || isFull() || isClosed() || isOwn() || !diagnosing.compareAndSet(false, true)) {
            return;
        }
        lastDiagnosis = Optional.empty();
        if (!threads.tryExecute("diagnosis", () -> connect(hikari.get(), deadline))) {
            diagnosing.set(false);
        }
    }

    /**
     * The error for a request that got no connection of the pool.
     *
     * @param failure hidden if it may contain a URL with a password
     */
    public LockBackendException noConnection(SqlErrors errors, Throwable failure) {
        return url().flatMap(url -> syntaxes.stream()
                        .filter(syntax -> syntax.isFor(url) && !syntax.isSafe(url))
                        .findAny())
                .map(syntax -> errors.unsafePoolUrl(syntax.subprotocols().getFirst()))
                .orElseGet(() -> errors.noConnection(failure));
    }

    /** The error for a request that got no connection of the pool in time. */
    public LockBackendException noConnectionInTime(SqlErrors errors) {
        if (isClosed()) {
            return errors.dataSourceClosed();
        }
        Optional<SQLException> failure = failure();
        if (failure.isPresent()) {
            return errors.noConnection(failure.get());
        }
        if (hikari.isEmpty()) {
            return errors.notConnected(
                    " was available in time; the pool does not report whether it is exhausted or cannot reach the server");
        }
        return isFull()
                ? errors.poolExhausted()
                : errors.notConnected(" was available in time; the server has neither accepted nor refused one");
    }

    /** Whether the pool has its maximum number of connections. Then it returns none because all are in use. */
    private boolean isFull() {
        return hikariState()
                .filter(state -> state.getTotalConnections() >= size())
                .isPresent();
    }

    /** Empty before the first connection. */
    private Optional<HikariPoolMXBean> hikariState() {
        return hikari.map(HikariDataSource::getHikariPoolMXBean);
    }

    private Optional<SQLException> diagnosis() {
        return lastDiagnosis.filter(diagnosis -> !diagnosis.end().hasPassed()).map(Diagnosis::failure);
    }

    private void connect(HikariDataSource pool, Deadline deadline) {
        try {
            DirectConnection.attempt(pool, syntaxes, deadline);
            lastDiagnosis = Optional.empty();
        } catch (SQLException e) {
            Duration lasting = DIAGNOSIS_PERIOD.plusNanos(deadline.remainingNanos());
            lastDiagnosis = Optional.of(new Diagnosis(e, Deadline.in(lasting)));
        } finally {
            diagnosing.set(false);
        }
    }
}
