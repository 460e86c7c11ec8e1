// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.mysql;

import static io.polylock.servers.testing.HastyRequests.ANSWER_WITHIN;
import static io.polylock.servers.testing.HastyRequests.fresh;
import static io.polylock.servers.testing.TestRequests.contended;
import static io.polylock.servers.testing.TestRequests.failure;
import static io.polylock.servers.testing.TestRequests.token;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.zaxxer.hikari.HikariDataSource;
import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.jdbc.Internals;
import io.polylock.jdbc.JdbcLockBackend;
import io.polylock.jdbc.ReaderScenarios;
import io.polylock.servers.testing.TestRequests;
import io.polylock.spi.BatchRenewal;
import io.polylock.spi.Handover;
import io.polylock.spi.Holder;
import io.polylock.spi.Inspection;
import io.polylock.spi.LockRequest;
import io.polylock.spi.Ownership;
import io.polylock.spi.RenewResult;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The settings of a session or of the driver change no answer, and the backend leaves them as they were. */
@Tag("mysql")
class MySqlSessionsIT {

    @RegisterExtension
    static final Database DATABASE = new Database("--log-bin", "--server-id=1");

    private static final List<String> NAMES = List.of("a", "A", "a ", "\u00e1", "a'\\?", "\uD83D\uDD12".repeat(255));

    static Stream<String> sessions() {
        return Stream.of(
                "SET sql_mode = ''",
                "SET sql_mode = 'ANSI,TRADITIONAL,NO_BACKSLASH_ESCAPES'",
                "SET sql_mode = 'ANSI' /*M! , sql_mode = 'ORACLE' */",
                "SET sql_mode = '' /*M! , sql_mode = 'SIMULTANEOUS_ASSIGNMENT,EMPTY_STRING_IS_NULL' */",
                "SET time_zone = '+13:00'",
                "SET sql_safe_updates = 1",
                "SET SESSION TRANSACTION ISOLATION LEVEL SERIALIZABLE",
                "SET SESSION TRANSACTION ISOLATION LEVEL READ COMMITTED",
                "USE information_schema");
    }

    @ParameterizedTest
    @MethodSource("sessions")
    void allOperationsWorkInASession(String setting) throws SQLException {
        HikariDataSource pool = DATABASE.pool("", setting);
        String before = settings(pool);

        assertAllOperationsWork(DATABASE.backend(pool));

        assertThat(settings(pool)).isEqualTo(before);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "",
                "&useAffectedRows=true",
                "&useServerPrepStmts=false",
                "&useServerPrepStmts=false&useAffectedRows=true"
            })
    void allOperationsWorkWithAnOptionOfTheDriver(String options) {
        assertAllOperationsWork(DATABASE.backend(options));
    }

    @Test
    void aPoolWithoutAutocommitThatHidesItsDriverWorks() throws SQLException {
        HikariDataSource pool = DATABASE.closeLater(new HikariDataSource());
        pool.setJdbcUrl(DATABASE.server().url());
        pool.setAutoCommit(false);

        assertAllOperationsWork(DATABASE.backend(hidingTheDriver(pool)));
    }

    @Test
    void clientsInTwoTimeZonesExcludeEachOther() throws SQLException {
        token(DATABASE.backend(DATABASE.pool("", "SET time_zone = '-11:00'")).tryAcquire(fresh("a")));

        contended(
                DATABASE.backend(DATABASE.pool("", "SET time_zone = '+13:00'")).tryAcquire(fresh("a")));
    }

    /** In Berlin the hour from 2:00 occurs twice on that day. */
    @Test
    void theEndOfDaylightSavingTimeDoesNotMoveALease() throws SQLException {
        DATABASE.execute("""
                INSERT INTO mysql.time_zone (Time_zone_id, Use_leap_seconds) VALUES (9999, 'N');
                INSERT INTO mysql.time_zone_name VALUES ('Test/Berlin', 9999);
                INSERT INTO mysql.time_zone_transition_type VALUES (9999, 0, 7200, 1, 'CEST'), (9999, 1, 3600, 0, 'CET');
                INSERT INTO mysql.time_zone_transition VALUES (9999, 1774746000, 0), (9999, 1792890000, 1)""");
        HikariDataSource pool = DATABASE.pool("", "SET time_zone = 'Test/Berlin', timestamp = 1792890600");

        assertThat(token(DATABASE.backend(pool).tryAcquire(fresh("a")))).isEqualTo(1_792_890_600_000_000L);
    }

    @ParameterizedTest
    @CsvSource({"BEGIN, shown", "BEGIN, hidden", "SET autocommit = 0, shown", "SET autocommit = 0, hidden"})
    void aLockNeverJoinsATransactionThatTheApplicationLeftOpen(String command, String driver) throws SQLException {
        HikariDataSource pool = DATABASE.pool("", "DO 1");
        JdbcLockBackend backend = DATABASE.backend(driver.equals("hidden") ? hidingTheDriver(pool) : pool);
        Database.run(pool, command);
        ping(pool);

        token(backend.tryAcquire(fresh("a").withAnswerWithin(Database.PATIENCE)));

        assertThat(DATABASE.number("SELECT COUNT(*) FROM polylock")).isEqualTo(1);
    }

    @ParameterizedTest
    @ValueSource(strings = {"SELECT COUNT(*) FROM polylock", "INSERT INTO uncommitted VALUES (1)"})
    void aTransactionThatThePoolHasOpenedIsRolledBackAndCostsNoConnection(String statement) throws SQLException {
        DATABASE.execute("CREATE TABLE IF NOT EXISTS uncommitted (id INT)");
        HikariDataSource pool = DATABASE.closeLater(new HikariDataSource());
        pool.setJdbcUrl(DATABASE.server().url());
        pool.setMaximumPoolSize(1);
        pool.setAutoCommit(false);
        pool.setConnectionInitSql(statement);

        token(DATABASE.backend(pool).tryAcquire(fresh("a")));

        assertThat(DATABASE.row("SELECT (SELECT COUNT(*) FROM polylock), (SELECT COUNT(*) FROM uncommitted)"))
                .isEqualTo("1 0");
    }

    @Test
    void aConnectionIsKeptAfterAValidationAndAfterAnError() throws SQLException {
        HikariDataSource pool = DATABASE.pool("", "DO 1");
        JdbcLockBackend backend = DATABASE.backend(pool);
        String before = settings(pool);
        ping(pool);

        token(backend.tryAcquire(fresh("a")));
        assertThatThrownBy(() -> Database.run(pool, "SELECT * FROM absent")).isInstanceOf(SQLException.class);
        token(backend.tryAcquire(fresh("b")));

        assertThat(settings(pool)).isEqualTo(before);
    }

    @Test
    void theOwnPoolWorksWithALogOfStatementsAndReadCommittedIsRefusedThere() throws SQLException {
        DATABASE.execute("SET GLOBAL binlog_format = 'STATEMENT'");
        try {
            assertAllOperationsWork(DATABASE.backend(""));
            JdbcLockBackend backend =
                    DATABASE.backend(DATABASE.pool("", "SET SESSION TRANSACTION ISOLATION LEVEL READ COMMITTED"));

            LockBackendException failure = failure(() -> backend.tryAcquire(fresh("b")));

            assertThat(failure.outcome()).isEqualTo(Outcome.REFUSED);
            assertThat(failure).hasMessageContaining("binlog_format");
        } finally {
            DATABASE.execute("SET GLOBAL binlog_format = 'ROW'");
        }
    }

    @Test
    void eachOperationIsOneStatement() throws SQLException {
        HikariDataSource pool = DATABASE.pool("", "DO 1");
        JdbcLockBackend backend = DATABASE.backend(pool);
        LockRequest lease = fresh("a");
        long before = questions(pool);

        token(backend.tryAcquire(lease));
        backend.renew(lease);
        backend.feature(BatchRenewal.class).orElseThrow().renewAll(List.of(lease));
        contended(backend.tryAcquire(fresh("a")));
        backend.release(lease);

        assertThat(questions(pool) - before - 1).isEqualTo(5);
    }

    private static void assertAllOperationsWork(JdbcLockBackend backend) {
        new ReaderScenarios(backend, "a").everyOperationWorks();
        Inspection inspection = backend.feature(Inspection.class).orElseThrow();
        List<LockRequest> leases = NAMES.stream().map(TestRequests::fresh).toList();
        List<Long> tokens =
                leases.stream().map(lease -> token(backend.tryAcquire(lease))).toList();
        LockRequest first = leases.get(0);
        LockRequest heir = fresh("a");

        assertThat(token(backend.tryAcquire(first))).isEqualTo(tokens.get(0));
        assertThat(contended(backend.tryAcquire(heir)).freeIn().orElseThrow())
                .isBetween(Duration.ofSeconds(1), first.ttl().plusMillis(1));
        assertThat(List.of(backend.renew(heir), backend.release(heir))).containsOnly(Ownership.OTHER_OWNER);
        assertThat(backend.renew(first)).isEqualTo(Ownership.HELD);
        assertThat(backend.feature(BatchRenewal.class).orElseThrow().renewAll(leases))
                .containsOnly(new RenewResult.Answered(Ownership.HELD));
        assertThat(inspection.list(Optional.empty(), 10, ANSWER_WITHIN).holders())
                .map(Holder::name)
                .containsExactlyInAnyOrderElementsOf(NAMES);
        long handedOver = token(backend.feature(Handover.class).orElseThrow().handOver(first.owner(), heir));
        assertThat(handedOver).isGreaterThan(tokens.get(0));
        assertThat(List.of(backend.release(first), backend.release(heir), backend.release(heir)))
                .containsExactly(Ownership.OTHER_OWNER, Ownership.HELD, Ownership.ABSENT);
        assertThat(token(backend.tryAcquire(first))).isGreaterThan(handedOver);
        assertThat(inspection.revoke(first.name(), ANSWER_WITHIN).orElseThrow().ownerHint())
                .isEqualTo(first.owner().toString());
        assertThat(Internals.deleteIdleRows(backend, Duration.ZERO)).isEqualTo(1);
    }

    private static String settings(DataSource pool) throws SQLException {
        try (Connection connection = pool.getConnection()) {
            return connection.getTransactionIsolation() + " " + connection.getNetworkTimeout() + " "
                    + Database.row(
                            connection,
                            "SELECT CONNECTION_ID(), DATABASE(), @@sql_mode, @@time_zone, @@innodb_lock_wait_timeout");
        }
    }

    private static void ping(DataSource pool) throws SQLException {
        try (Connection connection = pool.getConnection()) {
            assertThat(connection.isValid(0)).isTrue();
        }
    }

    private static long questions(DataSource pool) throws SQLException {
        try (Connection connection = pool.getConnection()) {
            return Long.parseLong(Database.row(connection, "SHOW SESSION STATUS LIKE 'Questions'")
                    .replace("Questions ", ""));
        }
    }

    /** A data source that is no HikariCP pool, and whose connections cannot be unwrapped. */
    private static DataSource hidingTheDriver(DataSource pool) {
        return (DataSource) hiding(DataSource.class, pool);
    }

    private static Object hiding(Class<?> type, Object target) {
        return Proxy.newProxyInstance(
                MySqlSessionsIT.class.getClassLoader(), new Class<?>[] {type}, (proxy, method, arguments) -> {
                    try {
                        Object result =
                                method.getName().equals("isWrapperFor") ? false : method.invoke(target, arguments);
                        return result instanceof Connection ? hiding(Connection.class, result) : result;
                    } catch (InvocationTargetException e) {
                        throw Objects.requireNonNull(e.getCause());
                    }
                });
    }
}
