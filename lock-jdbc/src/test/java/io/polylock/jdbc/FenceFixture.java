// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc;

import static org.assertj.core.api.Assertions.assertThat;

import com.zaxxer.hikari.HikariDataSource;
import io.polylock.Lease;
import io.polylock.LockListener;
import io.polylock.LockManager;
import io.polylock.engine.internal.support.BestEffort;
import io.polylock.jdbc.internal.driver.PlainSql;
import io.polylock.jdbc.internal.driver.SqlAction;
import io.polylock.jdbc.internal.fence.FenceName;
import io.polylock.servers.testing.TestManagers;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicLong;
import org.jdbi.v3.core.Handle;
import org.jdbi.v3.core.Jdbi;

/** A database with an empty fence and a counter of zero, and locks in memory. */
final class FenceFixture implements AutoCloseable {

    static final Duration PATIENCE = Duration.ofSeconds(30);

    /** So long that no renewal tells a holder of its loss. */
    static final Duration TTL = Duration.ofMinutes(10);

    final String url;
    final HikariDataSource pool;
    final Jdbi jdbi;
    final Fence fence;
    final AtomicLong nanoTime = new AtomicLong();
    private final String store = "memory:" + UUID.randomUUID();

    private final ExecutorService threads = Executors.newCachedThreadPool();
    private final Deque<Runnable> closers = new ArrayDeque<>();

    final LockManager locks = manager(new LockListener() {});

    FenceFixture(String url) {
        this.url = url;
        pool = pool(url);
        jdbi = Jdbi.create(pool);
        execute("DROP TABLE IF EXISTS polylock_fence");
        execute("DROP TABLE IF EXISTS counter");
        execute("CREATE TABLE counter (n bigint NOT NULL)");
        execute("INSERT INTO counter VALUES (0)");
        fence = new Fence(pool::getConnection, FenceName.DEFAULT, nanoTime::get);
        fence.createTable();
    }

    HikariDataSource pool(String jdbcUrl) {
        HikariDataSource created = new HikariDataSource();
        created.setJdbcUrl(jdbcUrl);
        created.setMinimumIdle(0);
        closers.push(created::close);
        return created;
    }

    LockManager manager(LockListener listener) {
        LockManager manager = LockManager.open(store, TestManagers.OPTIONS.withListener(listener));
        closers.push(manager::close);
        return manager;
    }

    boolean isPostgres() {
        return url.startsWith("jdbc:postgresql");
    }

    void execute(String sql) {
        jdbi.useHandle(handle -> handle.execute(sql));
    }

    long number(String query) {
        return jdbi.withHandle(handle -> number(handle, query));
    }

    static long number(Handle handle, String query) {
        return handle.createQuery(query).mapTo(long.class).one();
    }

    static void increment(Handle handle) {
        handle.execute("UPDATE counter SET n = ?", number(handle, "SELECT n FROM counter") + 1);
    }

    long counter() {
        return number("SELECT n FROM counter");
    }

    long rows() {
        return number("SELECT count(*) FROM polylock_fence");
    }

    static long read(Connection connection) throws SQLException {
        return PlainSql.query(connection, "SELECT n FROM counter", row -> row.getLong(1))
                .getFirst();
    }

    static void write(Connection connection, long value) throws SQLException {
        PlainSql.execute(connection, "UPDATE counter SET n = " + value);
    }

    static void addOne(Connection connection) throws SQLException {
        write(connection, read(connection) + 1);
    }

    /** The store forgets the lock, and the next holder adds one without a delay. */
    void overtake(String name) throws SQLException, InterruptedException {
        LockManager other = manager(new LockListener() {});
        assertThat(other.revoke(name)).isPresent();
        fence.run(other.lock(name).withTtl(TTL), Duration.ZERO, FenceFixture::addOne);
    }

    /** Both the database and the fence take their rows for two hours older. */
    void passTwoHours() {
        execute("UPDATE polylock_fence SET keep_until = keep_until - "
                + (isPostgres() ? "interval '2 hours'" : "7200"));
        nanoTime.addAndGet(Duration.ofHours(2).toNanos());
    }

    Lease lease(String name) throws InterruptedException {
        Lease lease = locks.lock(name).withTtl(TTL).acquire(PATIENCE);
        closers.push(lease::release);
        return lease;
    }

    /** The store forgets the holder, which does not notice that, and grants the lock again. */
    Lease successorOf(Lease holder) throws InterruptedException {
        LockManager other = manager(new LockListener() {});
        assertThat(other.revoke(holder.lockName())).isPresent();
        Lease lease = other.lock(holder.lockName()).withTtl(TTL).acquire(PATIENCE);
        closers.push(lease::release);
        return lease;
    }

    /** Returns a connection in autocommit mode. */
    Connection connect(int isolation) throws SQLException {
        Connection connection = pool.getConnection();
        closers.push(() -> BestEffort.quietly(connection::close));
        connection.setTransactionIsolation(isolation);
        return connection;
    }

    Connection begin(int isolation) throws SQLException {
        Connection connection = connect(isolation);
        connection.setAutoCommit(false);
        return connection;
    }

    void claim(Lease... leases) throws SQLException {
        try (Connection connection = pool.getConnection()) {
            fence.claim(connection, PATIENCE, List.of(leases));
        }
    }

    /** Returns a transaction that has added one and confirmed, and so holds the rows. */
    Connection aboutToCommit(Lease... leases) throws SQLException {
        claim(leases);
        Connection connection = begin(Connection.TRANSACTION_READ_COMMITTED);
        addOne(connection);
        fence.confirm(connection, List.of(leases));
        return connection;
    }

    <T> Future<T> inBackground(Callable<T> task) {
        return threads.submit(task);
    }

    long waitingStatements() {
        return number(
                isPostgres()
                        ? "SELECT count(*) FROM pg_locks WHERE NOT granted"
                        : "SELECT count(*) FROM information_schema.PROCESSLIST WHERE INFO LIKE '%INSERT INTO `polylock_fence`%'"
                                + " AND ID <> CONNECTION_ID()");
    }

    /** Runs the step before each call of a method whose name ends with the text. */
    static Connection before(String ending, SqlAction step, Connection connection) {
        return (Connection) Proxy.newProxyInstance(
                FenceFixture.class.getClassLoader(), new Class<?>[] {Connection.class}, (_, method, arguments) -> {
                    if (method.getName().endsWith(ending)) {
                        step.run();
                    }
                    try {
                        return method.invoke(connection, arguments);
                    } catch (InvocationTargetException e) {
                        throw e.getCause();
                    }
                });
    }

    @Override
    public void close() {
        threads.shutdownNow();
        closers.forEach(Runnable::run);
    }
}
