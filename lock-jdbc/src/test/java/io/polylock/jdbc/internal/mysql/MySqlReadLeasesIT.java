// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.mysql;

import static io.polylock.servers.testing.HastyRequests.by;
import static io.polylock.servers.testing.TestRequests.contended;
import static io.polylock.servers.testing.TestRequests.failure;
import static io.polylock.servers.testing.TestRequests.token;
import static org.assertj.core.api.Assertions.assertThat;

import com.zaxxer.hikari.HikariDataSource;
import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.jdbc.ReaderScenarios;
import io.polylock.jdbc.internal.driver.PlainSql;
import io.polylock.jdbc.internal.driver.TimedConnection;
import io.polylock.jdbc.internal.mysql.sql.LockRow;
import io.polylock.jdbc.internal.mysql.sql.MySqlStatements;
import io.polylock.jdbc.internal.table.LockTable;
import io.polylock.servers.ServerProxy;
import io.polylock.servers.testing.Readers;
import io.polylock.spi.Deadline;
import io.polylock.spi.Inspection;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockClock;
import io.polylock.spi.LockRequest;
import io.polylock.spi.OwnerToken;
import io.polylock.spi.Ownership;
import io.polylock.spi.support.BackendThreads;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Readers on MySQL and MariaDB: their rows as literal values, their requests, and tables without their column. */
@Tag("mysql")
class MySqlReadLeasesIT {

    @RegisterExtension
    static final Database DATABASE = new Database();

    private static final String FIRST = "0123456789abcdef0123456789abcdef";
    private static final String SECOND = "fedcba9876543210fedcba9876543210";
    private static final String ROW =
            "SELECT owner, label, token, expires, has_waiters, CONCAT('[', readers, ']') FROM polylock";

    private final LockRequest first =
            by(OwnerToken.of(FIRST), "a", Duration.ofSeconds(30)).withAnswerWithin(Database.PATIENCE);
    private final LockRequest second =
            by(OwnerToken.of(SECOND), "a", Duration.ofSeconds(60)).withAnswerWithin(Database.PATIENCE);

    @Test
    void writesTheseRows() throws SQLException {
        Readers readers = withStoppedClock().readers();

        token(readers.tryAcquire(first));
        assertThat(DATABASE.row(ROW))
                .isEqualTo("01234567 shared 0 readers 1800000000000000 1800000030000000 0 [" + FIRST
                        + "=1800000030000000 ]");

        token(readers.tryAcquire(second));
        readers.renew(first.withTtl(Duration.ofSeconds(40)));
        readers.holdBackReaders(second.withTtl(Duration.ofSeconds(2)));
        assertThat(DATABASE.row(ROW))
                .isEqualTo("01234567 shared 1800000002000000 readers 1800000000000000 1800000060000001 0 [" + SECOND
                        + "=1800000060000000 " + FIRST + "=1800000040000000 ]");

        readers.release(second);
        assertThat(DATABASE.row(ROW))
                .isEqualTo("01234567 shared 1800000002000000 readers 1800000000000000 1800000040000000 0 [" + FIRST
                        + "=1800000040000000 ]");

        readers.release(first);
        assertThat(DATABASE.row(ROW)).isEqualTo("01234567 shared 1800000002000000 readers 1800000000000000 0 0 []");
    }

    @Test
    void readsTheseRows() throws SQLException {
        store("0123456789abcdef0123456789abcdef=4000000000000000 fedcba9876543210fedcba9876543210=1800000000000000");
        ReaderScenarios scenarios = withStoppedClock();

        assertThat(scenarios.label()).isEqualTo("readers (1)");
        assertThat(scenarios.readers().renew(second)).isEqualTo(Ownership.OTHER_OWNER);
        assertThat(token(scenarios.readers().tryAcquire(first))).isEqualTo(1700000000000000L);
        assertThat(scenarios.readers().release(first)).isEqualTo(Ownership.HELD);
        assertThat(DATABASE.row(ROW)).isEqualTo("aabbccdd shared 0 readers 1700000000000000 0 0 []");
    }

    /** The statement is the acquire of format version 1, which leaves the column {@code readers} as it is. */
    @Test
    void aClientOfFormat1IsExcludedUntilTheGroupEndsAndThenReplacesIt() {
        String acquire = """
                INSERT INTO polylock (name, owner, label, token, expires) VALUES ('a', '$OWNER', 'old', $NOW, $NOW + 60000000)
                ON DUPLICATE KEY UPDATE token = IF(expires <= $NOW, GREATEST(token + 1, $NOW), token),
                label = IF(expires <= $NOW, 'old', label), owner = IF(expires <= $NOW, '$OWNER', owner),
                expires = IF(expires <= $NOW OR owner = '$OWNER', GREATEST(expires + 1, $NOW + 60000000), expires)""".replace("$NOW", Database.NOW).replace("$OWNER", FIRST);
        ReaderScenarios scenarios = scenarios("");
        Readers readers = scenarios.readers();
        token(readers.tryAcquire(first));
        readers.holdBackReaders(second);
        DATABASE.execute(acquire);
        assertThat(scenarios.label()).isEqualTo("readers (1)");

        DATABASE.execute("UPDATE polylock SET expires = 0; " + acquire);

        assertThat(List.of(readers.renew(first), readers.release(first))).containsOnly(Ownership.OTHER_OWNER);
        contended(readers.tryAcquire(first));
        assertThat(scenarios.label()).isEqualTo("old");
        DATABASE.execute("UPDATE polylock SET expires = 0");
        token(readers.tryAcquire(second));
        assertThat(scenarios.label()).isEqualTo("readers (1)");
    }

    @ParameterizedTest
    @CsvSource({"DROP readers, ADD", "MODIFY readers VARBINARY(255), MODIFY"})
    void aTableWithoutTheColumnKeepsExclusiveLocksAndRefusesReadersUntilItIsAltered(String change, String remedy) {
        DATABASE.execute("ALTER TABLE polylock " + change);
        ReaderScenarios scenarios = scenarios("");
        Inspection inspection = scenarios.backend().feature(Inspection.class).orElseThrow();

        LockBackendException refusal = failure(() -> scenarios.readers().tryAcquire(first));

        String statement = "ALTER TABLE `polylock`.`polylock` " + remedy + " COLUMN readers MEDIUMBLOB";
        assertThat(refusal.outcome()).isEqualTo(Outcome.REFUSED);
        assertThat(refusal).hasMessageEndingWith("\n" + statement);
        token(scenarios.backend().tryAcquire(first));
        scenarios.readers().holdBackReaders(second);
        assertThat(scenarios.label()).isEqualTo(first.label());
        assertThat(inspection.list(Optional.empty(), 10, Database.PATIENCE).holders())
                .hasSize(1);
        assertThat(inspection.revoke(first.name(), Database.PATIENCE)).isPresent();
        DATABASE.execute(statement);
        scenarios.everyOperationWorks();
    }

    /** A statement that the driver does not keep would be prepared and closed each time. */
    @Test
    void aReadCostsTwoRoundTripsAndFourBesideAnotherReader() {
        ServerProxy proxy = DATABASE.closeLater(ServerProxy.to(DATABASE.server()));
        LockBackend backend = DATABASE.open(proxy.url() + "&polylock.pool=1");
        Readers readers = new ReaderScenarios(backend, "a").readers();
        Runnable read = () -> {
            token(readers.tryAcquire(second));
            assertThat(readers.release(second)).isEqualTo(Ownership.HELD);
        };
        Runnable write = () -> {
            token(backend.tryAcquire(second));
            assertThat(backend.release(second)).isEqualTo(Ownership.HELD);
        };

        assertRoundTrips(proxy, write, 2);
        assertRoundTrips(proxy, read, 2);
        token(readers.tryAcquire(first));
        assertRoundTrips(proxy, read, 4);
        readers.renew(first.withTtl(Duration.ofHours(1)));
        assertRoundTrips(proxy, read, 3);
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "&useAffectedRows=true"})
    void eachExclusiveRequestTellsReadersFromAWriter(String options) {
        scenarios(options).eachExclusiveRequestTellsReadersFromAWriter();
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "&useAffectedRows=true"})
    void concurrentReadersFillTheGroupExactlyAndEndedOnesDoNotCount(String options) {
        store(ReaderScenarios.entries(0, 250, 4000000000000000L) + " "
                + ReaderScenarios.entries(250, 6, 1000000000000000L));

        scenarios(options).concurrentReadersFillTheGroupExactly(DATABASE.backend(options));
    }

    @ParameterizedTest
    @ValueSource(strings = {"READ_COMMITTED", "REPEATABLE_READ", "SERIALIZABLE"})
    void requestsThatWaitedForTheRowSeeTheWriter(String isolation) throws SQLException {
        HikariDataSource pool = pool();
        pool.setTransactionIsolation("TRANSACTION_" + isolation);
        Connection writer = DATABASE.transaction("DO 1");

        new ReaderScenarios(DATABASE.backend(pool), "a")
                .requestsThatWaitedForTheRowSeeTheWriter(
                        () -> run(writer, "UPDATE polylock SET owner = 'writer', label = 'writer' WHERE name = 'a'"),
                        DATABASE::runningStatements,
                        () -> run(writer, "COMMIT"));
    }

    /** The row changes between the read and the write of a compaction. */
    @Test
    void aCompactionKeepsAReaderThatJoinsMeanwhile() throws SQLException {
        store(ReaderScenarios.entries(0, 256, 1000000000000000L));
        ReaderScenarios scenarios = new ReaderScenarios(DATABASE.backend(pool()), "a");
        MySqlStatements statements = new MySqlStatements("polylock", "TRUE");
        TimedStatements timed = new TimedStatements(
                new MySqlErrors(LockTable.of("polylock"), "test").general(),
                DATABASE.closeLater(new BackendThreads("polylock-test", LockClock.system())));
        try (Connection admin = DATABASE.server().connectAsAdmin()) {
            TimedConnection connection = new TimedConnection(admin, Deadline.in(Database.PATIENCE));
            LockRow before = timed.query(
                            connection, statements.rows(List.of("a"), LockRow.Columns.WITH_READERS), LockRow::read)
                    .get(0);
            DATABASE.execute("UPDATE polylock SET readers = '" + FIRST + "=4000000000000000 '");

            timed.update(connection, statements.forReaders().compact(before));
        }

        assertThat(scenarios.readers().renew(first)).isEqualTo(Ownership.HELD);
    }

    @Test
    void aWaitingWriterEndsAGroupWithoutMembers() {
        store(FIRST + "=1000000000000000");
        ReaderScenarios scenarios = new ReaderScenarios(DATABASE.backend(pool()), "a");

        scenarios.readers().holdBackReaders(second);

        token(scenarios.backend().tryAcquire(second));
    }

    @Test
    void aReleaseSucceedsIfItsCompactionFails() {
        ReaderScenarios scenarios = scenarios("");
        token(scenarios.readers().tryAcquire(first));
        token(scenarios.readers().tryAcquire(second));
        DATABASE.execute(
                "ALTER TABLE polylock ADD CHECK (expires >= " + DATABASE.number("SELECT expires FROM polylock") + ")");

        assertThat(scenarios.readers().release(second)).isEqualTo(Ownership.HELD);

        assertThat(scenarios.label()).isEqualTo("readers (1)");
    }

    @Test
    void aLockedRowLeavesThePoolToOtherLocks() throws SQLException {
        Connection blocker = DATABASE.transaction("DO 1");

        new ReaderScenarios(DATABASE.backend(pool()), "a")
                .aLockedRowLeavesThePoolToOtherLocks(
                        () -> run(blocker, "SELECT 1 FROM polylock WHERE name = 'a' FOR UPDATE"),
                        DATABASE::runningStatements,
                        () -> run(blocker, "COMMIT"));
    }

    @Test
    void aRepeatedReleaseEndsTheLockWithTheOtherReader() {
        ServerProxy proxy = DATABASE.closeLater(ServerProxy.to(DATABASE.server()));

        new ReaderScenarios(DATABASE.open(proxy.url()), "a")
                .aRepeatedReleaseEndsTheLockWithTheOtherReader(proxy.faults()::cutNextReply);
    }

    @Test
    void theCleanupKeepsAGroupAndItsMark() {
        scenarios("").theCleanupKeepsAGroupAndItsMark();
    }

    private static ReaderScenarios scenarios(String options) {
        return new ReaderScenarios(DATABASE.backend(options), "a");
    }

    private static ReaderScenarios withStoppedClock() throws SQLException {
        return new ReaderScenarios(DATABASE.backend(DATABASE.pool("", "SET timestamp = 1800000000")), "a");
    }

    private static HikariDataSource pool() {
        HikariDataSource pool = DATABASE.closeLater(new HikariDataSource());
        pool.setJdbcUrl(DATABASE.server().url());
        pool.setMaximumPoolSize(8);
        return pool;
    }

    private static void store(String entries) {
        DATABASE.execute(
                "INSERT INTO polylock VALUES ('a', 'aabbccdd shared 0', 'readers', 1700000000000000, 4000000000000000, 0, '"
                        + entries + " ')");
    }

    /** The first run prepares the statements. A run after a pause may also validate the connection, so the cheapest one counts. */
    private static void assertRoundTrips(ServerProxy proxy, Runnable requests, int expected) {
        IntStream counts = IntStream.range(0, 4).map(run -> {
            proxy.forgetRequests();
            requests.run();
            return proxy.requests().size();
        });
        assertThat(counts.min()).hasValue(expected);
    }

    static void run(Connection connection, String statement) {
        try {
            PlainSql.execute(connection, statement);
        } catch (SQLException e) {
            throw new AssertionError(e);
        }
    }
}
