// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc;

import static io.polylock.jdbc.Outages.PATIENCE;
import static io.polylock.jdbc.Outages.SHORT;
import static io.polylock.jdbc.Outages.unused;
import static io.polylock.servers.testing.TestRequests.failure;
import static io.polylock.servers.testing.TestRequests.token;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.alibaba.druid.pool.DruidPooledConnection;
import io.polylock.DistributedLock;
import io.polylock.Lease;
import io.polylock.LockBackendException;
import io.polylock.LockManager;
import io.polylock.LockTimeoutException;
import io.polylock.internal.DaemonThreads;
import io.polylock.jdbc.internal.operation.BorrowedConnection;
import io.polylock.jdbc.internal.postgresql.AllOperations;
import io.polylock.servers.testing.Eventually;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;

/**
 * Compares each pool that a backend uses with an equal pool without one. All pools share the server and its faults, and run at the same
 * time.
 */
public final class PoolComparison implements AutoCloseable {

    /** Describes what the application would notice of a session. */
    public interface SessionState {
        String of(Connection connection) throws SQLException;
    }

    private interface Step {
        void run(Pair pair) throws Exception;
    }

    private record Pair(String name, PoolLibrary.Opened with, PoolLibrary.Opened without, JdbcLockBackend backend) {}

    private final List<Pair> pairs = new ArrayList<>();
    private final Map<String, Throwable> failures = new ConcurrentSkipListMap<>();
    private final ExecutorService threads = Executors.newCachedThreadPool();
    private final SessionState sessionState;

    public PoolComparison(String url, SessionState sessionState) throws SQLException {
        this.sessionState = sessionState;
        for (PoolLibrary library : PoolLibrary.values()) {
            for (PoolLibrary.Commit commit : PoolLibrary.Commit.values()) {
                String name = (library + "_" + commit).toLowerCase(Locale.ROOT);
                PoolLibrary.Opened with = library.open(url, commit);
                JdbcLockBackend backend = JdbcLockBackend.of(with.source(), new JdbcOptions(name));
                pairs.add(new Pair(name, with, library.open(url, commit), backend));
            }
        }
    }

    public void locksWork() {
        each("start", pair -> assertThat(borrowAll(pair.with())).hasSize(PoolLibrary.SIZE));
        each("tables", pair -> pair.backend().createTable());
        each("control", pair -> assertThat(borrowAll(pair.without())).hasSize(PoolLibrary.SIZE));
        for (Pair pair : pairs) { // one after the other, because these requests have the usual timeout
            attempt("operations", pair, one -> AllOperations.assertWork(one.backend()));
        }
        each("operations", this::assertEqualPools);
    }

    /** The backend closes a connection while a thread of the application waits for one, and no other call of the pool follows. */
    public void waitingThreadsGetNewConnections() {
        each("waiting thread", pair -> {
            List<Connection> held = new ArrayList<>();
            while (held.size() < PoolLibrary.SIZE) {
                held.add(borrow(pair.with()));
            }
            BorrowedConnection ofBackend = new BorrowedConnection(held.remove(0));
            FutureTask<Connection> replacement = new FutureTask<>(() -> borrow(pair.with()));
            Thread waiting = DaemonThreads.create("application", replacement);
            waiting.start();
            Eventually.until(PATIENCE, () -> waiting.getState() == Thread.State.TIMED_WAITING);

            ofBackend.markBroken();
            ofBackend.giveBack();

            held.add(replacement.get(PATIENCE.toSeconds(), TimeUnit.SECONDS));
            held.forEach(PoolComparison::giveBack);
            assertEqualPools(pair);
        });
    }

    /** The server ends the statements, or the backend cancels them. */
    public void tablesAreLocked(Runnable lock, Runnable unlock) {
        during(
                "locked table",
                lock,
                unlock,
                pair -> failure(() -> pair.backend().tryAcquire(unused(SHORT))));
    }

    public void serverIsSilent(Runnable pause, Runnable resume) {
        during(
                "silent server",
                pause,
                resume,
                pair -> failure(() -> pair.backend().tryAcquire(unused(SHORT))));
    }

    public void serverIsReadOnly(Runnable begin, Runnable end) {
        during(
                "read-only",
                begin,
                end,
                pair -> assertThat(failure(() -> pair.backend().tryAcquire(unused(PATIENCE))))
                        .hasMessageContaining("is read-only")
                        .message()
                        .containsPattern("closed \\d+ of the pool's connections to find the primary"));
    }

    public void serverRestarts(Runnable restart) {
        restart.run();
        each("restart", pair -> {
            assertLockWorks(pair);
            borrowAll(pair.with()); // meets the broken connections
            borrowAll(pair.without());
            List<String> control = borrowAll(pair.without());
            if (control.isEmpty()) {
                assertThat(pair.name()).as("a pool that never recovers").startsWith("agroal");
                assertThat(borrowAll(pair.with())).isNotEmpty();
            } else {
                assertThat(borrowAll(pair.with())).hasSize(PoolLibrary.SIZE).isEqualTo(control);
            }
        });
    }

    /** Closes a manager that has waited for a permit, and so has a listening connection on PostgreSQL. */
    public void managersClose() {
        each("close", pair -> {
            try (LockManager manager =
                    LockManager.of(JdbcLockBackend.of(pair.with().source(), new JdbcOptions(pair.name())))) {
                DistributedLock permits = manager.lock("permits").withPermits(2);
                Lease first = permits.acquire(PATIENCE);
                assertThat(permits.acquire(PATIENCE)).isNotSameAs(first);
                assertThatThrownBy(() -> permits.acquire(SHORT)).isInstanceOf(LockTimeoutException.class);
            }
            assertEqualPools(pair);
        });
    }

    public void assertNoDifference() {
        failures.forEach((where, failure) -> new AssertionError(where, failure).printStackTrace());
        assertThat(failures.keySet()).as("%s", failures).isEmpty();
    }

    @Override
    public void close() {
        each("end", pair -> {
            pair.backend().close();
            pair.with().pool().close();
            pair.without().pool().close();
        });
        threads.shutdownNow();
    }

    private void during(String fault, Runnable begin, Runnable end, Step request) {
        begin.run();
        try {
            each(fault, request);
        } finally {
            end.run();
        }
        each(fault, pair -> {
            assertEqualPools(pair);
            assertLockWorks(pair);
        });
    }

    private static void assertLockWorks(Pair pair) {
        Eventually.until(PATIENCE, () -> {
            try {
                return token(pair.backend().tryAcquire(unused(PATIENCE))) > 0;
            } catch (LockBackendException brokenConnection) {
                return false;
            }
        });
    }

    private void assertEqualPools(Pair pair) {
        List<SQLException> errors = new ArrayList<>();
        assertThat(borrowAll(pair.with(), errors))
                .as("working connections, with the errors %s", errors)
                .hasSize(PoolLibrary.SIZE)
                .isEqualTo(borrowAll(pair.without(), errors));
    }

    private List<String> borrowAll(PoolLibrary.Opened pool) {
        return borrowAll(pool, new ArrayList<>());
    }

    /** Borrows all connections at once, and describes those that work. Adds the errors of the others to the list. */
    private List<String> borrowAll(PoolLibrary.Opened pool, List<SQLException> errors) {
        List<Connection> borrowed = new ArrayList<>();
        List<String> working = new ArrayList<>();
        while (borrowed.size() < PoolLibrary.SIZE) {
            try {
                borrowed.add(pool.source().getConnection());
            } catch (SQLException exhaustedOrBroken) {
                errors.add(exhaustedOrBroken);
                break;
            }
        }
        // Only now, because a pool replaces a connection that has failed, and would lend the new one first.
        borrowed.forEach(connection -> describe(connection, errors).ifPresent(working::add));
        borrowed.forEach(PoolComparison::giveBack);
        return working;
    }

    private static Connection borrow(PoolLibrary.Opened pool) throws SQLException {
        Connection connection = pool.source().getConnection();
        var _ = connection.getAutoCommit(); // Spring's proxy borrows at the first use
        return connection;
    }

    private static void giveBack(Connection connection) {
        try {
            connection.close();
        } catch (SQLException broken) {
            // the pool drops it
        }
    }

    private Optional<String> describe(Connection connection, List<SQLException> errors) {
        try (Statement statement = connection.createStatement()) {
            if (connection instanceof DruidPooledConnection && !connection.getAutoCommit()) {
                // Druid lends a new connection in the transaction of its validation
                connection.unwrap(Connection.class).rollback();
            }
            String session = sessionState.of(connection.unwrap(Connection.class));
            statement.execute("SELECT 1");
            String settings = connection.getAutoCommit() + " " + connection.getTransactionIsolation() + " "
                    + connection.getNetworkTimeout() + " " + connection.isReadOnly();
            if (!connection.getAutoCommit()) {
                connection.commit();
            }
            return Optional.of(settings + " " + session);
        } catch (SQLException broken) {
            errors.add(broken);
            showToPool(connection);
            return Optional.empty();
        }
    }

    private static void showToPool(Connection connection) {
        assertThatThrownBy(() -> connection.createStatement().execute("SELECT 1"))
                .isInstanceOf(SQLException.class);
    }

    private void each(String phase, Step step) {
        pairs.stream()
                .map(pair -> CompletableFuture.runAsync(() -> attempt(phase, pair, step), threads))
                .toList()
                .forEach(running -> running.orTimeout(3, TimeUnit.MINUTES).join());
    }

    /** Leaves out a pool that has failed, because each later step would wait for it. */
    private void attempt(String phase, Pair pair, Step step) {
        try {
            if (phase.equals("end") || failures.keySet().stream().noneMatch(key -> key.startsWith(pair.name() + ":"))) {
                step.run(pair);
            }
        } catch (Exception | AssertionError e) {
            failures.put(pair.name() + ": " + phase, e);
        }
    }
}
