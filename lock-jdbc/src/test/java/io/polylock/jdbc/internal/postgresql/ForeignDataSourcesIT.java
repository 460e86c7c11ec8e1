// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.postgresql;

import static io.polylock.servers.testing.HastyRequests.ANSWER_WITHIN;
import static io.polylock.servers.testing.HastyRequests.fresh;
import static io.polylock.servers.testing.TestRequests.TTL;
import static io.polylock.servers.testing.TestRequests.contended;
import static io.polylock.servers.testing.TestRequests.token;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.zaxxer.hikari.HikariConfig;
import com.zaxxer.hikari.HikariDataSource;
import io.polylock.Lease;
import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.LockManager;
import io.polylock.jdbc.Internals;
import io.polylock.jdbc.JdbcLockBackend;
import io.polylock.jdbc.internal.Product;
import io.polylock.jdbc.internal.operation.BorrowedConnection;
import io.polylock.servers.PostgresServer;
import io.polylock.servers.PostgresServerOptions;
import io.polylock.servers.testing.Eventually;
import io.polylock.spi.Acquisition;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockRequest;
import io.polylock.spi.Ownership;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CyclicBarrier;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.jdbc.datasource.TransactionAwareDataSourceProxy;
import org.springframework.transaction.support.TransactionTemplate;

/** Locks work with every setting of an application's pool, and do not change the pool. */
@Tag("gate")
class ForeignDataSourcesIT {

    private static final String NAME = "orders/42";

    private static PostgresServer server;
    private static LockBackend other;

    @BeforeAll
    static void start() {
        server = PostgresServer.start();
        JdbcLockBackend created = open(pool(config -> {}));
        created.createTable();
        other = created;
    }

    @AfterAll
    static void stop() {
        other.close();
        server.close();
    }

    @Test
    void aTransactionOfTheCallerNeitherHidesNorUndoesALock() {
        try (HikariDataSource pool = pool(config -> {});
                LockBackend backend = JdbcLockBackend.of(new TransactionAwareDataSourceProxy(pool))) {
            LockRequest request = fresh(NAME);
            new TransactionTemplate(new DataSourceTransactionManager(pool)).executeWithoutResult(transaction -> {
                assertGranted(backend.tryAcquire(request));
                contended(other.tryAcquire(fresh(NAME)));
                transaction.setRollbackOnly();
            });
            contended(other.tryAcquire(fresh(NAME)));
            assertThat(backend.release(request)).isEqualTo(Ownership.HELD);
        }
    }

    @Test
    void aLockAcquiredInAnOldTransactionHasItsFullTtl() {
        try (HikariDataSource pool = pool(config -> {});
                LockBackend backend = JdbcLockBackend.of(new TransactionAwareDataSourceProxy(pool))) {
            new TransactionTemplate(new DataSourceTransactionManager(pool)).executeWithoutResult(transaction -> {
                try (Connection connection = new TransactionAwareDataSourceProxy(pool).getConnection()) {
                    query(connection, "SELECT pg_sleep(0.3)");
                } catch (SQLException e) {
                    throw new AssertionError(e);
                }
                LockRequest request = fresh(NAME, Duration.ofMillis(250));
                assertGranted(backend.tryAcquire(request));
                assertThat(backend.renew(request.withTtl(TTL))).isEqualTo(Ownership.HELD);
                assertThat(remaining()).isGreaterThan(TTL.minusSeconds(5));
                assertThat(backend.release(request)).isEqualTo(Ownership.HELD);
            });
        }
    }

    @Test
    void aPoolWithoutAutocommitGetsItsConnectionsBackUnchanged() throws SQLException {
        try (HikariDataSource pool = pool(config -> {
                    config.setAutoCommit(false);
                    config.setMaximumPoolSize(1);
                });
                LockBackend backend = JdbcLockBackend.of(pool)) {
            LockRequest request = fresh(NAME);
            assertGranted(backend.tryAcquire(request));
            contended(other.tryAcquire(fresh(NAME)));
            try (Connection connection = pool.getConnection()) {
                assertThat(connection.getAutoCommit()).isFalse();
                assertThat(connection.getNetworkTimeout()).isZero();
            }
            assertThat(backend.release(request)).isEqualTo(Ownership.HELD);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"serializable", "repeatable read"})
    void contentionIsNoErrorUnderAnyIsolationLevel(String isolation) throws Exception {
        try (HikariDataSource pool = pool(config -> {
                    config.addDataSourceProperty("options", "-c default_transaction_isolation=" + escaped(isolation));
                    config.setMaximumPoolSize(16);
                });
                LockBackend backend = JdbcLockBackend.of(pool)) {
            for (int round = 0; round < 10; round++) {
                String name = "isolated/" + isolation + "/" + round;
                List<Acquisition> answers = atTheSameTime(16, () -> backend.tryAcquire(fresh(name)));
                assertThat(answers)
                        .filteredOn(Acquisition.Granted.class::isInstance)
                        .hasSize(1);
            }
        }
    }

    @Test
    void aSessionThatIsReadOnlyByDefaultAcquiresLocks() {
        try (HikariDataSource pool =
                        pool(config -> config.setConnectionInitSql("SET default_transaction_read_only = on"));
                LockBackend backend = JdbcLockBackend.of(pool)) {
            assertCycle(backend);
        }
    }

    @Test
    void aReadOnlyPoolAcquiresLocksAndStaysReadOnly() throws SQLException {
        try (HikariDataSource pool = pool(config -> {
                    config.setReadOnly(true);
                    config.setMaximumPoolSize(1);
                });
                LockBackend backend = JdbcLockBackend.of(pool)) {
            assertCycle(backend);
            try (Connection connection = pool.getConnection()) {
                assertThat(connection.isReadOnly()).isTrue();
            }
        }
    }

    @Test
    void searchPathAndTimeZoneHaveNoEffect() {
        try (HikariDataSource pool = pool(config -> config.addDataSourceProperty(
                        "options", "-c search_path=pg_temp,elsewhere -c TimeZone=Pacific/Kiritimati"));
                LockBackend backend = JdbcLockBackend.of(pool)) {
            LockRequest request = fresh(NAME);
            assertGranted(backend.tryAcquire(request));
            contended(other.tryAcquire(fresh(NAME)));
            assertThat(remaining()).isBetween(TTL.minusSeconds(5), TTL);
            assertThat(backend.release(request)).isEqualTo(Ownership.HELD);
        }
    }

    @Test
    void settingsOfAStatementEndWithIt() throws SQLException {
        try (HikariDataSource pool = pool(config -> {
                    config.addDataSourceProperty("options", "-c synchronous_commit=off -c lock_timeout=7000");
                    config.setMaximumPoolSize(1);
                });
                LockBackend backend = JdbcLockBackend.of(pool)) {
            assertCycle(backend);
            try (Connection connection = pool.getConnection()) {
                assertThat(query(connection, "SHOW synchronous_commit")).isEqualTo("off");
                assertThat(query(connection, "SHOW lock_timeout")).isEqualTo("7s");
            }
        }
    }

    @Test
    void aGrantIsDurableInASessionWithoutSynchronousCommit() {
        // so that only the statement itself writes the log in time
        PostgresServerOptions slowLogWriter = PostgresServerOptions.DEFAULTS.with("wal_writer_delay=10s");
        try (PostgresServer crashing = PostgresServer.start(slowLogWriter);
                HikariDataSource pool =
                        pool(crashing, config -> config.addDataSourceProperty("options", "-c synchronous_commit=off"));
                JdbcLockBackend backend = JdbcLockBackend.of(pool)) {
            backend.createTable();
            for (int round = 0; round < 3; round++) {
                LockRequest request = fresh("durable/" + round);
                assertGranted(backend.tryAcquire(request));
                crashing.kill();
                crashing.restart();
                Eventually.until(Duration.ofSeconds(20), () -> isContended(backend, request));
            }
        }
    }

    @Test
    void aWaitForTheRowDoesNotShortenTheLease() throws Exception {
        leaveExpired("rowlock");
        assertFullLeaseAfterAWaitForTheRow();
    }

    @Test
    void aWaitForTheRowDoesNotShortenTheLeaseOfALockThatThisClientReleased() throws Exception {
        LockRequest before = fresh("rowlock");
        assertGranted(other.tryAcquire(before));
        assertThat(other.release(before)).isEqualTo(Ownership.HELD);
        assertFullLeaseAfterAWaitForTheRow();
    }

    private static void assertFullLeaseAfterAWaitForTheRow() throws Exception {
        try (Connection rowLock = server.connectAsAdmin()) {
            rowLock.setAutoCommit(false);
            query(rowLock, "SELECT name FROM public.polylock WHERE name = 'rowlock' FOR UPDATE");
            LockRequest wanted = fresh("rowlock", Duration.ofSeconds(3)).withAnswerWithin(Duration.ofSeconds(20));
            CompletableFuture<Acquisition> asking = CompletableFuture.supplyAsync(() -> other.tryAcquire(wanted));
            awaitStatementWaitingForRow();
            query(rowLock, "SELECT pg_sleep(1)");
            rowLock.commit();
            assertGranted(asking.get(20, TimeUnit.SECONDS));
            assertThat(remaining("rowlock")).isGreaterThan(Duration.ofMillis(2_500));
            assertThat(other.release(wanted)).isEqualTo(Ownership.HELD);
        }
    }

    @Test
    void aRequestForALockedRowFailsInTimeAndIsNotAppliedLater() throws SQLException {
        leaveExpired("orphan");
        try (Connection rowLock = server.connectAsAdmin()) {
            rowLock.setAutoCommit(false);
            query(rowLock, "SELECT name FROM public.polylock WHERE name = 'orphan' FOR UPDATE");
            assertThatThrownBy(() -> other.tryAcquire(fresh("orphan").withAnswerWithin(Duration.ofMillis(600))))
                    .isInstanceOfSatisfying(
                            LockBackendException.class,
                            e -> assertThat(e.outcome()).isEqualTo(Outcome.NOT_APPLIED))
                    .hasMessageContaining("has the row of this lock locked by another transaction");
            assertThat(query(rowLock, "SELECT count(*) FROM pg_stat_activity WHERE wait_event_type = 'Lock'"))
                    .isEqualTo("0");
            rowLock.rollback();
        }
        LockRequest next = fresh("orphan");
        assertGranted(other.tryAcquire(next));
        assertThat(other.release(next)).isEqualTo(Ownership.HELD);
    }

    @Test
    void aStatementTimeoutFailsOneRequestOnly() throws SQLException {
        leaveExpired("slow");
        try (HikariDataSource pool = pool(config -> {
                    config.addDataSourceProperty("options", "-c statement_timeout=100");
                    config.setMaximumPoolSize(1);
                });
                LockBackend backend = JdbcLockBackend.of(pool);
                Connection rowLock = server.connectAsAdmin()) {
            rowLock.setAutoCommit(false);
            query(rowLock, "SELECT name FROM public.polylock WHERE name = 'slow' FOR UPDATE");
            assertThatThrownBy(() -> backend.tryAcquire(fresh("slow")))
                    .isInstanceOfSatisfying(
                            LockBackendException.class,
                            e -> assertThat(e.outcome()).isEqualTo(Outcome.NOT_APPLIED))
                    .hasMessageContaining("has cancelled the statement");
            rowLock.rollback();
            assertCycle(backend);
        }
    }

    @Test
    void aConnectionWithAnOpenTransactionIsNotUsed() throws SQLException {
        try (HikariDataSource pool = pool(config -> config.setMaximumPoolSize(1));
                LockBackend backend = JdbcLockBackend.of(pool)) {
            try (Connection connection = pool.getConnection()) {
                query(connection, "SELECT 1");
                try (Statement statement = connection.createStatement()) {
                    statement.execute("BEGIN");
                }
            }
            LockRequest request = fresh("raw");
            Eventually.until(Duration.ofSeconds(5), () -> {
                try {
                    return backend.tryAcquire(request) instanceof Acquisition.Granted;
                } catch (LockBackendException e) {
                    assertThat(e.outcome()).isEqualTo(Outcome.NOT_APPLIED);
                    return false;
                }
            });
            contended(other.tryAcquire(fresh("raw")));
            assertThat(backend.release(request)).isEqualTo(Ownership.HELD);
        }
    }

    @Test
    void aTransactionThatFailsAtItsBeginningIsRolledBack() throws SQLException {
        try (Connection connection = server.connectAsAdmin();
                Statement statement = connection.createStatement()) {
            statement.execute("BEGIN READ ONLY");
            query(connection, "SELECT 1");
            BorrowedConnection borrowedConnection = new BorrowedConnection(connection);
            // PostgreSQL rejects this setting after the first query of a transaction
            assertThatThrownBy(() -> PostgresSession.inTransaction(
                            borrowedConnection, EnumSet.of(RetryStrategy.READ_WRITE), () -> ""))
                    .hasMessageContaining("before any query");
            assertThat(PostgresSession.isIdle(connection)).isTrue();
        }
    }

    @Test
    void aPoolOfOneConnectionServesManyWaitingCalls() throws Exception {
        try (HikariDataSource pool = pool(config -> config.setMaximumPoolSize(1));
                LockManager manager = LockManager.of(JdbcLockBackend.of(new TransactionAwareDataSourceProxy(pool)))) {
            List<CompletableFuture<Lease>> all = new ArrayList<>();
            Lease first = manager.lock("one").tryAcquire().orElseThrow();
            for (int i = 0; i < 8; i++) {
                all.add(manager.lock("one").acquireAsync(Duration.ofSeconds(30)));
            }
            try (Connection spare = pool.getConnection()) {
                assertThat(spare.isValid(1))
                        .as("the lease and the waiting calls use no connection")
                        .isTrue();
            }
            first.close();
            for (CompletableFuture<Lease> each : all) {
                each.get(30, TimeUnit.SECONDS).close();
            }
        }
    }

    @Test
    void anExhaustedPoolIsReportedInTime() throws SQLException {
        try (HikariDataSource pool = pool(config -> config.setMaximumPoolSize(1));
                LockBackend backend = JdbcLockBackend.of(pool);
                Connection taken = pool.getConnection()) {
            assertThat(taken.isClosed()).isFalse();
            long start = System.nanoTime();
            assertThatThrownBy(() -> backend.tryAcquire(fresh(NAME).withAnswerWithin(Duration.ofMillis(300))))
                    .isInstanceOfSatisfying(
                            LockBackendException.class,
                            e -> assertThat(e.outcome()).isEqualTo(Outcome.NOT_APPLIED))
                    .hasMessageContaining("became free in time; is the pool exhausted, or too small?");
            assertThat(Duration.ofNanos(System.nanoTime() - start)).isLessThan(Duration.ofSeconds(5));
        }
    }

    private static String escaped(String value) {
        return value.replace(" ", "\\ ");
    }

    private static JdbcLockBackend open(HikariDataSource pool) {
        return Internals.onOwnPool(pool, Product.POSTGRESQL);
    }

    private static HikariDataSource pool(Consumer<HikariConfig> settings) {
        return pool(server, settings);
    }

    private static HikariDataSource pool(PostgresServer at, Consumer<HikariConfig> settings) {
        HikariConfig config = new HikariConfig();
        config.setJdbcUrl(at.url());
        config.setMaximumPoolSize(8);
        config.setMinimumIdle(0);
        settings.accept(config);
        return new HikariDataSource(config);
    }

    private static void assertGranted(Acquisition answer) {
        assertThat(token(answer)).isPositive();
    }

    private static void assertCycle(LockBackend backend) {
        LockRequest request = fresh(NAME);
        assertGranted(backend.tryAcquire(request));
        contended(other.tryAcquire(fresh(NAME)));
        assertThat(backend.renew(request)).isEqualTo(Ownership.HELD);
        assertThat(backend.release(request)).isEqualTo(Ownership.HELD);
        assertThat(backend.release(request)).isEqualTo(Ownership.ABSENT);
    }

    private static boolean isContended(LockBackend backend, LockRequest holder) {
        try {
            contended(backend.tryAcquire(fresh(holder.name().value())));
            return true;
        } catch (LockBackendException e) {
            return false;
        }
    }

    private static Duration remaining() {
        return remaining(NAME);
    }

    private static Duration remaining(String name) {
        return contended(other.tryAcquire(fresh(name))).freeIn().orElseThrow();
    }

    /** Leaves a row with an expired lease. The next acquire must lock the row, and waits if another transaction has. */
    private static void leaveExpired(String name) throws SQLException {
        assertGranted(other.tryAcquire(fresh(name)));
        try (Connection admin = server.connectAsAdmin();
                PreparedStatement age = admin.prepareStatement(
                        "UPDATE public.polylock SET expires_at = clock_timestamp() WHERE name = ?")) {
            age.setString(1, name);
            assertThat(age.executeUpdate()).isEqualTo(1);
        }
    }

    private static void awaitStatementWaitingForRow() throws SQLException {
        try (Connection admin = server.connectAsAdmin()) {
            Eventually.until(ANSWER_WITHIN.multipliedBy(5), () -> {
                try {
                    return !query(admin, "SELECT count(*) FROM pg_stat_activity WHERE wait_event_type = 'Lock'")
                            .equals("0");
                } catch (SQLException e) {
                    throw new AssertionError(e);
                }
            });
        }
    }

    private static String query(Connection connection, String query) throws SQLException {
        try (Statement statement = connection.createStatement();
                ResultSet row = statement.executeQuery(query)) {
            return row.next() ? row.getString(1) : "";
        }
    }

    private static List<Acquisition> atTheSameTime(int threads, Callable<Acquisition> what) throws Exception {
        ExecutorService executor = Executors.newFixedThreadPool(threads);
        try {
            CyclicBarrier barrier = new CyclicBarrier(threads);
            List<Future<Acquisition>> all = new ArrayList<>();
            for (int i = 0; i < threads; i++) {
                all.add(executor.submit(() -> {
                    barrier.await(20, TimeUnit.SECONDS);
                    return what.call();
                }));
            }
            List<Acquisition> answers = new ArrayList<>();
            for (Future<Acquisition> each : all) {
                answers.add(each.get(30, TimeUnit.SECONDS));
            }
            return answers;
        } finally {
            executor.shutdownNow();
        }
    }
}
