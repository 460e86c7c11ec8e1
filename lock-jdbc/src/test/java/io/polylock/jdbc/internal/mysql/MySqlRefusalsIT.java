// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.mysql;

import static io.polylock.servers.testing.HastyRequests.fresh;
import static io.polylock.servers.testing.TestRequests.failure;
import static io.polylock.servers.testing.TestRequests.token;
import static org.assertj.core.api.Assertions.assertThat;

import com.zaxxer.hikari.HikariDataSource;
import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.jdbc.Internals;
import io.polylock.jdbc.JdbcLockBackend;
import io.polylock.jdbc.ReaderScenarios;
import io.polylock.servers.testing.Readers;
import io.polylock.spi.BatchRenewal;
import io.polylock.spi.Inspection;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockRequest;
import io.polylock.spi.Ownership;
import io.polylock.spi.RenewResult;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

/** Tables, users and servers that cannot keep locks, and the recovery after their correction. */
@Tag("mysql")
class MySqlRefusalsIT {

    @RegisterExtension
    static final Database DATABASE = new Database();

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            DROP TABLE polylock                                                    | has no table
            ALTER TABLE polylock MODIFY name VARCHAR(255) COLLATE utf8mb4_bin      | lacks the column name varbinary(1020)
            ALTER TABLE polylock DROP expires                                      | lacks the column expires bigint
            ALTER TABLE polylock MODIFY expires INT NOT NULL                       | lacks the column expires bigint
            ALTER TABLE polylock DROP PRIMARY KEY, ENGINE = MyISAM                 | lacks the engine InnoDB
            ALTER TABLE polylock DROP PRIMARY KEY, ADD PRIMARY KEY (name(100))     | has the unique key on name 100
            ALTER TABLE polylock ADD UNIQUE (token)                                | has the unique key on token
            ALTER TABLE polylock ADD id INT AUTO_INCREMENT, ADD KEY (id)           | auto_increment
            CREATE TRIGGER audit BEFORE UPDATE ON polylock FOR EACH ROW SET @a = 1 | has the trigger audit
            """)
    void aWrongTableIsRefusedWithTheReasonAndItsRemedyWorks(String change, String reason) {
        DATABASE.execute(change);
        JdbcLockBackend backend = DATABASE.open(DATABASE.server().url());

        String message =
                String.valueOf(assertFails(backend, Outcome.REFUSED, reason).getMessage());

        DATABASE.execute("DROP TABLE IF EXISTS polylock; " + message.substring(message.indexOf('\n')));
        token(backend.tryAcquire(fresh("a")));
    }

    @Test
    void aTriggerThatIsAddedLaterGivesNoWrongAnswer() {
        JdbcLockBackend backend = DATABASE.backend("");
        LockRequest lease = fresh("a");
        token(backend.tryAcquire(lease));
        DATABASE.execute("CREATE TRIGGER audit BEFORE UPDATE ON polylock FOR EACH ROW SET @a = 1");

        assertThat(failure(() -> backend.release(lease)).outcome()).isEqualTo(Outcome.UNKNOWN);
        assertFails(backend, Outcome.REFUSED, "has the trigger audit");
    }

    @Test
    void aGeneratedKeyThatIsAddedLaterIsNoFencingToken() {
        JdbcLockBackend backend = DATABASE.backend("");
        DATABASE.execute("ALTER TABLE polylock ADD id INT AUTO_INCREMENT, ADD KEY (id)");

        assertFails(backend, Outcome.UNKNOWN, "AUTO_INCREMENT");
        assertFails(backend, Outcome.REFUSED, "auto_increment");
    }

    @Test
    void aUserNeedsOnlyFourRightsAndTheTableMayBeInAnotherDatabase() {
        DATABASE.execute(
                "CREATE DATABASE ops; CREATE USER plain@'127.0.0.1' IDENTIFIED BY 'hush'; GRANT SELECT ON polylock.* TO plain@'127.0.0.1'");
        String url = DATABASE.server().urlWithPassword("hush").replace("user=guarded", "user=plain")
                + "&polylock.table=ops.order";
        JdbcLockBackend backend = DATABASE.open(url);
        assertThat(failure(backend::createTable).outcome()).isEqualTo(Outcome.REFUSED);

        DATABASE.open(DATABASE.server().adminUrl() + "&polylock.table=ops.order&polylock.createTable=true");
        DATABASE.execute("GRANT SELECT ON ops.`order` TO plain@'127.0.0.1'");
        assertFails(backend, Outcome.REFUSED, "SELECT, INSERT, UPDATE and DELETE on `ops`.`order`");

        DATABASE.execute("GRANT INSERT, UPDATE, DELETE ON ops.`order` TO plain@'127.0.0.1'");
        backend.createTable();
        LockRequest lease = fresh("a");
        token(backend.tryAcquire(lease));
        assertThat(backend.release(lease)).isEqualTo(Ownership.HELD);
        new ReaderScenarios(backend, "a").everyOperationWorks();
        assertThat(Internals.deleteIdleRows(backend, Duration.ZERO)).isEqualTo(1);
    }

    /** A session keeps the privileges on its database that it had at its start. */
    @Test
    void aRunningBackendGetsRightsThatWereGrantedAfterItHadConnected() {
        DATABASE.execute(
                "CREATE USER late@'127.0.0.1' IDENTIFIED BY 'hush'; GRANT SELECT ON polylock.* TO late@'127.0.0.1'");
        JdbcLockBackend backend =
                DATABASE.open(DATABASE.server().urlWithPassword("hush").replace("user=guarded", "user=late"));
        assertFails(backend, Outcome.REFUSED, "does not grant");

        DATABASE.execute("GRANT INSERT, UPDATE, DELETE ON polylock.* TO late@'127.0.0.1'");

        token(backend.tryAcquire(fresh("a").withAnswerWithin(Database.PATIENCE)));
    }

    @Test
    void aWrongPasswordIsRefusedByUrlAndThroughEachKindOfDataSource() {
        String url = DATABASE.server().urlWithPassword("hush");
        HikariDataSource pool = DATABASE.closeLater(new HikariDataSource());
        pool.setJdbcUrl(url);
        pool.setInitializationFailTimeout(-1);

        for (JdbcLockBackend backend : List.of(
                DATABASE.open(url),
                DATABASE.closeLater(JdbcLockBackend.of(pool)),
                DATABASE.closeLater(JdbcLockBackend.of(new DriverManagerDataSource(url))))) {
            LockBackendException failure =
                    failure(() -> backend.tryAcquire(fresh("a").withAnswerWithin(Duration.ofSeconds(4))));
            assertThat(failure.outcome()).isEqualTo(Outcome.REFUSED);
            assertThat(failure).hasMessageContaining("user name or password").hasMessageNotContaining("hush");
        }
    }

    @Test
    void aReadOnlyServerGrantsAndRenewsNothingEvenForAnAdministrator() {
        for (String url : List.of(DATABASE.server().url(), DATABASE.server().adminUrl())) {
            DATABASE.execute("SET GLOBAL read_only = OFF; DELETE FROM polylock");
            JdbcLockBackend backend = DATABASE.open(url);
            LockRequest lease = fresh("a").withAnswerWithin(Database.PATIENCE);
            token(backend.tryAcquire(lease));
            Readers readers = new Readers(backend);
            DATABASE.execute("SET GLOBAL read_only = ON");

            assertFails(backend, Outcome.NOT_APPLIED, "is read-only");
            for (Runnable request : List.<Runnable>of(
                    () -> backend.renew(lease),
                    () -> backend.release(lease),
                    () -> backend.renew(fresh("absent")),
                    () -> readers.tryAcquire(lease),
                    () -> readers.renew(lease),
                    () -> readers.release(lease),
                    () -> readers.holdBackReaders(lease),
                    () -> backend.feature(Inspection.class).orElseThrow().inspect(lease.name(), Database.PATIENCE))) {
                assertThat(failure(request)).hasMessageContaining("is read-only");
            }
            assertThat(backend.feature(BatchRenewal.class).orElseThrow().renewAll(List.of(lease)))
                    .hasOnlyElementsOfType(RenewResult.Failed.class);
        }
    }

    @Test
    void aConnectionToAReadOnlyServerIsDropped() throws SQLException {
        JdbcLockBackend backend = DATABASE.backend(DATABASE.pool("", "SET SESSION TRANSACTION READ ONLY"));

        token(backend.tryAcquire(fresh("a").withAnswerWithin(Database.PATIENCE)));
    }

    @Test
    void theSecondHostServesIfTheFirstIsDown() {
        String url = DATABASE.server().url().replace("//", "//127.0.0.1:1,");

        token(DATABASE.open(url + "&failOverReadOnly=false")
                .tryAcquire(fresh("a").withAnswerWithin(Database.PATIENCE)));
    }

    private static LockBackendException assertFails(LockBackend backend, Outcome outcome, String reason) {
        LockBackendException failure =
                failure(() -> backend.tryAcquire(fresh("a").withAnswerWithin(Database.PATIENCE)));
        assertThat(failure).hasMessageContaining(reason);
        assertThat(failure.outcome()).isEqualTo(outcome);
        return failure;
    }
}
