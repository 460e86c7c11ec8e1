// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.mysql;

import static io.polylock.servers.testing.Eventually.until;
import static io.polylock.servers.testing.HastyRequests.fresh;
import static io.polylock.servers.testing.TestRequests.failure;
import static io.polylock.servers.testing.TestRequests.token;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import com.zaxxer.hikari.HikariDataSource;
import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.jdbc.Internals;
import io.polylock.jdbc.JdbcLockBackend;
import io.polylock.jdbc.LockedRowRequests;
import io.polylock.spi.Acquisition;
import io.polylock.spi.BatchRenewal;
import io.polylock.spi.Deadline;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockRequest;
import io.polylock.spi.Ownership;
import io.polylock.spi.RenewResult;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Statements that wait for a row or for the table. */
@Tag("mysql")
class LockedRowsIT {

    @RegisterExtension
    static final Database DATABASE = new Database();

    private static final String LOCK_ROW = "SELECT * FROM polylock WHERE name = 'a' FOR UPDATE";

    private final LockRequest lease = fresh("a");

    @ParameterizedTest
    @CsvSource({LOCK_ROW + ", 1", "LOCK TABLES polylock WRITE, 1", LOCK_ROW + ", 2"})
    void aStatementWhoseClientHasGivenUpIsNotAppliedLater(String blocker, int hosts) throws SQLException {
        String address = "127.0.0.1:" + DATABASE.server().port();
        HikariDataSource pool = DATABASE.closeLater(new HikariDataSource());
        pool.setJdbcUrl(
                DATABASE.server().url().replace(address, String.join(",", Collections.nCopies(hosts, address))));
        pool.setMaximumPoolSize(1);
        JdbcLockBackend backend = DATABASE.backend(pool);
        token(backend.tryAcquire(lease));
        backend.release(lease);
        Connection transaction = DATABASE.transaction(blocker);

        LockBackendException failure =
                failure(() -> backend.tryAcquire(fresh("a").withAnswerWithin(Duration.ofMillis(800))));

        assertThat(failure.outcome()).isIn(Outcome.NOT_APPLIED, Outcome.UNKNOWN);
        // the session of the application would wait for 50 s
        until(Database.PATIENCE, () -> DATABASE.runningStatements() == 0);
        transaction.close();
        assertThat(DATABASE.number("SELECT expires FROM polylock FOR UPDATE")).isZero();
        Database.run(pool, "DO 1");
    }

    /** Connector/J hides some timeouts while it prepares a statement. */
    @Test
    void aTimeLimitThatEndsAtAnyMomentFailsNoLaterRequest() {
        JdbcLockBackend backend = DATABASE.backend("&polylock.pool=2");
        Random random = new Random(1);

        for (Deadline end = Deadline.in(Duration.ofSeconds(8)); !end.hasPassed(); ) {
            Duration limit = Duration.ofNanos(200_000 + random.nextInt(4_000_000));
            Throwable _ = catchThrowable(() -> backend.tryAcquire(lease.withAnswerWithin(limit)));

            token(backend.tryAcquire(lease.withAnswerWithin(Database.PATIENCE)));
        }
    }

    @Test
    void theOwnPoolReportsALockedRowAsNotApplied() throws SQLException {
        JdbcLockBackend backend = DATABASE.backend("");
        token(backend.tryAcquire(lease));
        DATABASE.transaction(LOCK_ROW);

        LockBackendException failure = failure(() -> backend.renew(lease.withAnswerWithin(Database.PATIENCE)));

        assertThat(failure.outcome()).isEqualTo(Outcome.NOT_APPLIED);
        assertThat(failure).hasMessageContaining("locked by another transaction");
    }

    @Test
    void aWaitForTheRowShortensTheLeaseAndNeverExtendsIt() throws Exception {
        JdbcLockBackend backend = DATABASE.backend(DATABASE.pool("", "DO 1"));
        Connection transaction =
                DATABASE.transaction("INSERT INTO polylock (name, owner, token, expires) VALUES ('a', 'x', 1, 0)");
        CompletableFuture<Acquisition> waiting =
                CompletableFuture.supplyAsync(() -> backend.tryAcquire(lease.withAnswerWithin(Database.PATIENCE)));
        until(Database.PATIENCE, () -> DATABASE.runningStatements() == 1);
        long whileWaiting = DATABASE.number("SELECT " + Database.NOW);

        transaction.commit();

        token(waiting.get());
        assertThat(DATABASE.number("SELECT expires FROM polylock")).isLessThan(whileWaiting + lease.ttlMicros());
    }

    @Test
    void aRenewalThatStartedBeforeAReleaseDoesNotRestoreTheLease() throws SQLException {
        JdbcLockBackend backend = DATABASE.backend("");
        token(backend.tryAcquire(lease));
        JdbcLockBackend earlier = DATABASE.backend(DATABASE.pool("", "SET timestamp = UNIX_TIMESTAMP() - 1"));

        assertThat(backend.release(lease)).isEqualTo(Ownership.HELD);

        assertThat(earlier.renew(lease)).isEqualTo(Ownership.ABSENT);
    }

    @Test
    void oneLockedRowFailsOnlyItsOwnRenewal() throws SQLException {
        JdbcLockBackend backend = DATABASE.backend("");
        List<LockRequest> leases = Stream.of(lease, fresh("b"), fresh("c")).toList();
        leases.forEach(each -> token(backend.tryAcquire(each)));
        DATABASE.transaction(LOCK_ROW);

        List<RenewResult> results = batch(backend)
                .renewAll(Stream.of(lease, leases.get(1), fresh("c"), fresh("d"))
                        .map(each -> each.withTtl(Duration.ofHours(2)).withAnswerWithin(Duration.ofSeconds(8)))
                        .toList());

        assertThat(results.get(0)).isInstanceOf(RenewResult.Failed.class);
        assertThat(results.subList(1, 4))
                .map(result -> ((RenewResult.Answered) result).ownership())
                .containsExactly(Ownership.HELD, Ownership.OTHER_OWNER, Ownership.ABSENT);
        assertThat(DATABASE.row(
                        "SELECT GROUP_CONCAT(name) FROM polylock WHERE expires > " + Database.NOW + " + 3600000000"))
                .isEqualTo("b");
    }

    @Test
    void batchesInOppositeOrdersDoNotDeadlock() {
        JdbcLockBackend backend = DATABASE.backend("");
        List<LockRequest> leases = IntStream.range(0, 200)
                .mapToObj(i -> fresh("lock " + i).withAnswerWithin(Database.PATIENCE))
                .toList();
        leases.forEach(each -> token(backend.tryAcquire(each)));
        List<LockRequest> reversed = new ArrayList<>(leases);
        Collections.reverse(reversed);
        Stream.of(leases, reversed, leases.subList(50, 150), reversed.subList(0, 60))
                .map(order -> CompletableFuture.runAsync(
                        () -> IntStream.range(0, 20)
                                .forEach(round -> assertThat(batch(backend).renewAll(order))
                                        .containsOnly(new RenewResult.Answered(Ownership.HELD))),
                        task -> new Thread(task).start()))
                .toList()
                .forEach(CompletableFuture::join);

        assertThat(DATABASE.row("SHOW ENGINE INNODB STATUS")).doesNotContain("LATEST DETECTED DEADLOCK");
    }

    @Test
    void theCleanupDeletesOnlyIdleRowsAndSkipsLockedOnes() throws SQLException {
        JdbcLockBackend backend = DATABASE.backend("");
        DATABASE.execute("INSERT INTO polylock (name, owner, token, expires) VALUES "
                + IntStream.range(0, 1_200)
                        .mapToObj(i -> "('idle " + i + "', 'x', 1, " + i + "), ")
                        .collect(Collectors.joining())
                + "('a', 'x', 1, 0), ('held', 'x', 1, $NOW + 60000000), ('released', 'x', $NOW, 0), ('token ahead', 'x', $NOW * 2, 0)"
                        .replace("$NOW", Database.NOW));
        DATABASE.transaction(LOCK_ROW);

        assertThat(Internals.deleteIdleRows(backend, Duration.ofHours(1))).isEqualTo(1_200);

        assertThat(DATABASE.row("SELECT GROUP_CONCAT(name ORDER BY name) FROM polylock"))
                .isEqualTo("a,held,released,token ahead");
    }

    @Test
    void requestsForALockedRowLeaveConnectionsAndSendersToOtherLocks() throws Exception {
        lockedRows().occupyTwoConnectionsAtFirst();
    }

    @Test
    void requestsForRowsThatWereFoundLockedTakeTurnsOnOneConnection() throws Exception {
        lockedRows().occupyOneConnectionAfterAFailure();
    }

    private static LockedRowRequests lockedRows() throws SQLException {
        HikariDataSource pool = DATABASE.closeLater(new HikariDataSource());
        pool.setJdbcUrl(DATABASE.server().url());
        pool.setMaximumPoolSize(8);
        JdbcLockBackend backend = DATABASE.backend(pool);
        Connection transaction = DATABASE.transaction(
                "INSERT INTO polylock (name, owner, token, expires) VALUES ('a', 'x', 1, 0), ('b', 'x', 1, 0), ('c', 'x', 1, 0)");
        return new LockedRowRequests(
                backend,
                () -> DATABASE.number("SELECT COUNT(*) FROM information_schema.PROCESSLIST WHERE USER = 'polylock'"
                        + " AND INFO LIKE '%ON DUPLICATE%'"),
                transaction::commit);
    }

    private static BatchRenewal batch(LockBackend backend) {
        return backend.feature(BatchRenewal.class).orElseThrow();
    }
}
