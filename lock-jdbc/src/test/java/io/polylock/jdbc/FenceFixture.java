// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc;

import static org.assertj.core.api.Assertions.assertThat;

import com.zaxxer.hikari.HikariDataSource;
import io.polylock.Lease;
import io.polylock.LockListener;
import io.polylock.LockManager;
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
import java.util.concurrent.atomic.AtomicInteger;
import org.jdbi.v3.core.Handle;
import org.jdbi.v3.core.Jdbi;

/** A database with an empty fence and a counter of zero, and locks in memory. */
final class FenceFixture implements AutoCloseable {

    static final Duration PATIENCE = Duration.ofSeconds(30);

    final String url;
    final HikariDataSource pool;
    final Jdbi jdbi;
    final Fence fence;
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
        Fence.of(pool).createTable();
        // A data source without a database, so that no cleanup runs unless a test starts one.
        HikariDataSource closed = new HikariDataSource();
        closed.close();
        fence = Fence.of(closed);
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

    Lease lease(String name) throws InterruptedException {
        Lease lease = locks.lock(name).withTtl(Duration.ofMinutes(10)).acquire(PATIENCE);
        closers.push(lease::release);
        return lease;
    }

    /** The store forgets the holder, which does not notice that, and grants the lock again. */
    Lease successorOf(Lease holder) throws InterruptedException {
        LockManager other = manager(new LockListener() {});
        assertThat(other.revoke(holder.lockName())).isPresent();
        Lease lease =
                other.lock(holder.lockName()).withTtl(Duration.ofMinutes(10)).acquire(PATIENCE);
        closers.push(lease::release);
        return lease;
    }

    /** Returns an open transaction. */
    Handle begin(int isolation) {
        Handle handle = jdbi.open();
        handle.setTransactionIsolationLevel(isolation);
        closers.push(() -> {
            handle.rollback();
            handle.close();
        });
        return handle.begin();
    }

    Handle begin() {
        return begin(Connection.TRANSACTION_READ_COMMITTED);
    }

    /** Returns the transaction, which holds the rows now. */
    Handle claim(Handle transaction, Lease... leases) {
        fence.claim(transaction.getConnection(), PATIENCE, List.of(leases));
        return transaction;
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

    static Connection counting(Connection connection, AtomicInteger statements) {
        return (Connection) Proxy.newProxyInstance(
                FenceFixture.class.getClassLoader(), new Class<?>[] {Connection.class}, (proxy, method, arguments) -> {
                    if (method.getName().endsWith("Statement")) {
                        statements.incrementAndGet();
                    }
                    try {
                        return method.invoke(connection, arguments);
                    } catch (InvocationTargetException e) {
                        throw (SQLException) e.getCause();
                    }
                });
    }

    @Override
    public void close() {
        threads.shutdownNow();
        closers.forEach(Runnable::run);
    }
}
