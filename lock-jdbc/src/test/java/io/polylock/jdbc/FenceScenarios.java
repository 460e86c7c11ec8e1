// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc;

import static io.polylock.jdbc.FenceFixture.PATIENCE;
import static io.polylock.jdbc.FenceFixture.TTL;
import static io.polylock.jdbc.FenceFixture.addOne;
import static io.polylock.jdbc.FenceFixture.increment;
import static io.polylock.jdbc.FenceFixture.read;
import static io.polylock.jdbc.FenceFixture.write;
import static java.sql.Connection.TRANSACTION_READ_COMMITTED;
import static java.sql.Connection.TRANSACTION_REPEATABLE_READ;
import static java.sql.Connection.TRANSACTION_SERIALIZABLE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatException;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.zaxxer.hikari.HikariDataSource;
import io.polylock.Lease;
import io.polylock.LeaseLostException;
import io.polylock.Leases;
import io.polylock.LockBackendException;
import io.polylock.LockMode;
import io.polylock.LockTimeoutException;
import io.polylock.jdbc.internal.driver.PlainSql;
import io.polylock.servers.testing.Eventually;
import java.io.IOException;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.jdbi.v3.core.Jdbi;
import org.junit.jupiter.api.DynamicTest;
import org.springframework.jdbc.datasource.SingleConnectionDataSource;

/** The rules of the fence, which hold on each database. */
final class FenceScenarios {

    private static final List<Integer> ISOLATIONS = List.of(TRANSACTION_READ_COMMITTED, TRANSACTION_REPEATABLE_READ);

    private FenceScenarios() {}

    private interface Scenario {
        void run(FenceFixture db) throws Exception;
    }

    static Stream<DynamicTest> on(String url) {
        return Stream.of(
                test(url, "an older lease cannot claim, the same one can", FenceScenarios::tokens),
                test(url, "a holder that has only read delays nobody, and is refused", FenceScenarios::hungHolder),
                test(url, "a confirmation needs a claim and a lease", FenceScenarios::confirmation),
                test(url, "a claim waits for a confirmed commit, and sees it", FenceScenarios::lateCommit),
                test(url, "a lease that ends during the wait is refused", FenceScenarios::endDuringWait),
                test(url, "the wait is bounded, and other names do not wait", FenceScenarios::boundedWait),
                test(url, "many names are kept apart, and the lost one is named", FenceScenarios::manyNames),
                test(url, "an inner transaction does not refuse the outer one", FenceScenarios::innerTransactions),
                test(url, "readers and permits claim nothing", FenceScenarios::sharedLeases),
                test(url, "a call sends two statements", FenceScenarios::statements),
                test(url, "a wrong setup names its remedy", FenceScenarios::setup),
                test(url, "the cleanup deletes only idle rows that are not locked", FenceScenarios::cleanup),
                test(url, "a long job commits although its row was deleted", FenceScenarios::longJob),
                test(url, "one call commits before the release", FenceScenarios::oneCall),
                test(url, "no failure hides that of the work, or a commit", FenceScenarios::failures),
                test(url, "read-only work needs no confirmation, an earlier write does", FenceScenarios::readOnlyWork),
                test(url, "a single connection is enough", FenceScenarios::singleConnection),
                test(url, "the call of Jdbi commits before the release", FenceScenarios::jdbiCall),
                DynamicTest.dynamicTest(
                        "no update is lost while the store forgets its locks",
                        () -> ForgetfulCounter.assertNoUpdateIsLost(List.of(url))));
    }

    private static DynamicTest test(String url, String rule, Scenario scenario) {
        return DynamicTest.dynamicTest(rule, () -> {
            try (FenceFixture db = new FenceFixture(url)) {
                scenario.run(db);
            }
        });
    }

    private static void assertLost(String lock, ThrowingCallable call) {
        assertThatExceptionOfType(LeaseLostException.class)
                .isThrownBy(call)
                .extracting(LeaseLostException::lockName)
                .isEqualTo(lock);
    }

    private static void tokens(FenceFixture db) throws Exception {
        Lease older = db.lease("a");
        db.claim(older);
        db.claim(older);
        Lease newer = db.successorOf(older);
        db.claim(newer);

        assertThat(older.isHeld()).isTrue();
        assertThatExceptionOfType(ClaimRefusedException.class)
                .isThrownBy(() -> db.claim(older))
                .withMessageContaining("larger one");
        assertThat(db.number("SELECT token FROM polylock_fence"))
                .isEqualTo(newer.fencingToken().orElseThrow());
    }

    /** The holder inserts, because PostgreSQL itself would refuse a stale update. */
    private static void hungHolder(FenceFixture db) throws Exception {
        for (int isolation : ISOLATIONS) {
            Connection connection = db.connect(isolation);
            Lease lease = db.lease("a");

            assertLost(
                    "a",
                    () -> db.fence.run(connection, PATIENCE, List.of(lease), transaction -> {
                        long seen = read(transaction);
                        db.overtake("a");
                        PlainSql.execute(transaction, "INSERT INTO counter VALUES (" + (seen + 1) + ")");
                    }));

            assertThat(lease.isHeld()).isTrue();
            assertThat(connection.getAutoCommit()).isTrue();
        }
        assertThat(db.number("SELECT sum(n) FROM counter")).isEqualTo(2);
    }

    private static void confirmation(FenceFixture db) throws Exception {
        Connection transaction = db.begin(TRANSACTION_READ_COMMITTED);
        Lease first = db.lease("a");
        assertLost("a", () -> db.fence.confirm(transaction, List.of(first)));
        transaction.rollback();

        db.claim(first);
        Lease unclaimed = db.successorOf(first);
        assertLost("a", () -> db.fence.confirm(transaction, List.of(unclaimed)));
        transaction.rollback();

        first.release();
        assertLost("a", () -> db.fence.confirm(transaction, List.of(first)));
    }

    /** With snapshot isolation, that commit makes the first attempt of the claim fail. */
    private static void lateCommit(FenceFixture db) throws Exception {
        for (int isolation : ISOLATIONS) {
            long before = db.counter();
            Lease previous = db.lease("a");
            Connection open = db.aboutToCommit(previous);
            Lease lease = db.successorOf(previous);
            Connection next = db.connect(isolation);

            Future<Long> seen =
                    db.inBackground(() -> db.fence.call(next, PATIENCE, List.of(lease), FenceFixture::read));
            Eventually.until(PATIENCE, () -> db.waitingStatements() == 1);
            open.commit();

            assertThat(seen).succeedsWithin(PATIENCE).isEqualTo(before + 1);
            lease.release();
        }
    }

    private static void endDuringWait(FenceFixture db) throws Exception {
        Lease previous = db.lease("a");
        Connection open = db.aboutToCommit(previous);
        Lease lease = db.successorOf(previous);

        Future<?> claim = db.inBackground(() -> {
            db.claim(lease);
            return true;
        });
        Eventually.until(PATIENCE, () -> db.waitingStatements() == 1);
        lease.release();
        open.commit();

        assertThatExceptionOfType(ExecutionException.class)
                .isThrownBy(claim::get)
                .withCauseInstanceOf(ClaimRefusedException.class)
                .withMessageContaining("has ended");
    }

    private static void boundedWait(FenceFixture db) throws Exception {
        Lease paused = db.lease("b");
        db.aboutToCommit(paused);
        paused.release();

        Future<?> call = db.inBackground(() -> db.fence.call(db.locks.lock("b"), Duration.ZERO, FenceFixture::read));

        // Without a limit of its own, PostgreSQL would wait for ever and MySQL for 50 s.
        assertThat(call)
                .failsWithin(PATIENCE)
                .withThrowableOfType(ExecutionException.class)
                .withCauseInstanceOf(LockTimeoutException.class)
                .withMessageContaining("idle_in_transaction_session_timeout");
        assertThat(db.fence.call(db.locks, List.of("a", "c"), PATIENCE, FenceFixture::read))
                .isZero();
    }

    private static void manyNames(FenceFixture db) throws Exception {
        List<String> names = Stream.concat(
                        IntStream.range(0, 1100).mapToObj(i -> "n/" + i),
                        Stream.of("a", "A", "a ", "á", "?'\\%s", "\uD83D\uDD12".repeat(255)))
                .toList();
        Connection blocker = db.aboutToCommit(db.lease("n/2x"));
        db.fence.run(db.locks, names, PATIENCE, FenceFixture::read);
        blocker.rollback();
        assertThat(db.rows()).isEqualTo(names.size() + 1);

        Connection connection = db.connect(TRANSACTION_READ_COMMITTED);
        List<Lease> leases =
                db.locks.acquireAll(names, PATIENCE, lock -> lock.withTtl(TTL)).all();
        assertLost("n/999", () -> db.fence.run(connection, PATIENCE, leases, _ -> db.overtake("n/999")));
    }

    private static void innerTransactions(FenceFixture db) throws Exception {
        Lease lease = db.lease("a");
        Connection inner = db.begin(TRANSACTION_REPEATABLE_READ);
        db.fence.run(db.connect(TRANSACTION_REPEATABLE_READ), PATIENCE, List.of(lease), outer -> {
            addOne(outer);
            db.claim(lease);
            db.fence.confirmInner(inner, List.of(lease));
            inner.commit();
        });
        assertThat(db.counter()).isOne();

        db.overtake("a");
        assertLost("a", () -> db.fence.confirmInner(inner, List.of(lease)));
    }

    private static void sharedLeases(FenceFixture db) throws Exception {
        try (Lease reader = db.locks.lock("a").withMode(LockMode.READ).acquire(PATIENCE);
                Lease permit = db.locks.lock("b").withPermits(2).acquire(PATIENCE);
                Lease otherPermit = db.locks.lock("b").withPermits(2).acquire(PATIENCE)) {
            db.aboutToCommit(reader, permit, otherPermit).commit();
        }
        assertThat(db.rows()).isZero();
    }

    private static void statements(FenceFixture db) throws Exception {
        db.fence.run(db.locks, List.of("a", "b"), PATIENCE, FenceFixture::read);
        AtomicInteger statements = new AtomicInteger();
        Connection connection =
                FenceFixture.before("Statement", statements::incrementAndGet, db.connect(TRANSACTION_SERIALIZABLE));

        db.fence.run(connection, PATIENCE, List.of(db.lease("a"), db.lease("b")), _ -> {});

        assertThat(statements).hasValue(2);
    }

    private static void setup(FenceFixture db) throws Exception {
        List<Lease> leases = List.of(db.lease("a"));
        assertThatIllegalStateException()
                .isThrownBy(() -> db.fence.claim(db.begin(TRANSACTION_READ_COMMITTED), PATIENCE, leases))
                .withMessageContaining("turn on autocommit");
        assertThatIllegalStateException()
                .isThrownBy(() -> db.fence.confirm(db.connect(TRANSACTION_READ_COMMITTED), leases))
                .withMessageContaining("in autocommit mode");
        db.execute("DROP TABLE polylock_fence");
        assertThatExceptionOfType(LockBackendException.class)
                .isThrownBy(() -> db.claim(leases.getFirst()))
                .withMessageContaining("database polylock")
                .withMessageContaining(db.isPostgres() ? "polylock-fence.sql" : "polylock-fence-mysql.sql");

        HikariDataSource withoutAutoCommit = db.pool(db.url);
        withoutAutoCommit.setAutoCommit(false);
        List<Future<?>> creations = new ArrayList<>();
        for (int i = 0; i < 6; i++) {
            creations.add(db.inBackground(() -> {
                Fence.of(withoutAutoCommit).createTable();
                return true;
            }));
        }
        assertThat(creations).allSatisfy(creation -> assertThat(creation).succeedsWithin(PATIENCE));
        assertThat(db.rows()).isZero();
    }

    private static void cleanup(FenceFixture db) throws Exception {
        try (Leases leases = db.locks.acquireAll(
                IntStream.range(0, 1100).mapToObj(i -> "n/" + i).toList(), PATIENCE)) {
            db.claim(leases.all().toArray(Lease[]::new));
        }
        try (Lease longer = db.locks.lock("n/2").withTtl(Duration.ofHours(5)).acquire(PATIENCE)) {
            db.claim(longer);
        }
        db.claim(db.lease("n/2")); // A shorter lease does not shorten the time.
        Lease busy = db.lease("n/1");
        db.claim(busy);
        db.passTwoHours();
        Connection open = db.aboutToCommit(busy);

        Fence started = Fence.of(db.pool);
        started.run(db.locks.lock("new"), PATIENCE, FenceFixture::read);
        assertThat(db.rows()).as("after one batch").isEqualTo(602);
        for (int batch = 0; batch < 2; batch++) {
            started.run(db.locks.lock("new"), PATIENCE, FenceFixture::read);
        }

        open.commit();
        assertThat(db.rows())
                .as("the locked row, that of the long lease, and the new one")
                .isEqualTo(3);
    }

    private static void longJob(FenceFixture db) throws Exception {
        for (int isolation : ISOLATIONS) {
            Lease lease = db.lease("job");
            Connection connection = db.connect(isolation);
            for (int item = 0; item < 110; item++) {
                db.fence.run(connection, PATIENCE, List.of(lease), FenceFixture::read);
            }
            db.fence.run(connection, PATIENCE, List.of(lease), transaction -> {
                addOne(transaction);
                deleteRowOfJob(db);
            });
            assertLost(
                    "job",
                    () -> db.fence.run(connection, PATIENCE, List.of(lease), transaction -> {
                        read(transaction);
                        deleteRowOfJob(db);
                        db.overtake("job");
                    }));
        }
        assertThat(db.counter()).isEqualTo(4);
    }

    private static void deleteRowOfJob(FenceFixture db) throws SQLException, InterruptedException {
        db.passTwoHours();
        Fence.of(db.pool).run(db.locks.lock("other"), PATIENCE, _ -> {});
        assertThat(db.rows()).isOne();
    }

    private static void oneCall(FenceFixture db) throws Exception {
        List<Boolean> lockedAtCommit = new ArrayList<>();
        Fence fence = Fence.on(() -> FenceFixture.before(
                "commit", () -> lockedAtCommit.add(db.locks.revoke("b").isPresent()), db.pool.getConnection()));

        long result = fence.call(db.locks, List.of("a", "b"), PATIENCE, connection -> {
            addOne(connection);
            assertThat(db.counter()).isZero();
            return read(connection);
        });

        assertThat(result).isOne().isEqualTo(db.counter());
        assertThat(lockedAtCommit).containsExactly(true);
        assertThat(db.locks.holder("a")).isEmpty();
        assertThat(db.pool.getHikariPoolMXBean().getActiveConnections()).isZero();
    }

    private static void failures(FenceFixture db) throws Exception {
        IOException ofWork = new IOException();
        SQLException ofDriver = new SQLException();
        Fence withoutRollback = Fence.on(() -> FenceFixture.before(
                "rollback",
                () -> {
                    throw ofDriver;
                },
                db.pool.getConnection()));
        assertThatThrownBy(() -> withoutRollback.run(db.locks.lock("a"), PATIENCE, connection -> {
                    addOne(connection);
                    throw ofWork;
                }))
                .isSameAs(ofWork)
                .hasSuppressedException(ofDriver);
        assertThat(db.counter()).isZero();

        AtomicInteger rollbacks = new AtomicInteger();
        Connection abortedByCluster = FenceFixture.before(
                "rollback",
                () -> {
                    if (rollbacks.incrementAndGet() == 1) {
                        throw ofDriver;
                    }
                },
                db.connect(TRANSACTION_READ_COMMITTED));
        assertThatThrownBy(() -> db.fence.run(abortedByCluster, PATIENCE, List.of(), _ -> {
                    throw ofWork;
                }))
                .isSameAs(ofWork);
        assertThat(abortedByCluster.getAutoCommit()).isTrue();

        Fence brokenAfterCommit = Fence.on(() -> FenceFixture.before(
                "setAutoCommit",
                () -> {
                    if (db.counter() > 0) {
                        throw ofDriver;
                    }
                },
                db.pool.getConnection()));
        brokenAfterCommit.run(db.locks.lock("a"), PATIENCE, FenceFixture::addOne);
        assertThat(db.counter()).isOne();
    }

    private static void singleConnection(FenceFixture db) throws Exception {
        var only = new SingleConnectionDataSource(db.connect(TRANSACTION_REPEATABLE_READ), /* suppressClose= */ true);
        FencedTransactions transactions = FencedTransactions.of(Jdbi.create(only));
        transactions.createTable();

        transactions.run(db.locks.lock("a"), PATIENCE, FenceFixture::increment);
        Fence.of(only).run(db.locks.lock("a"), PATIENCE, FenceFixture::addOne);

        assertThat(db.counter()).isEqualTo(2);
    }

    private static void jdbiCall(FenceFixture db) throws Exception {
        FencedTransactions transactions = FencedTransactions.of(db.jdbi);
        transactions.createTable();
        assertThat(db.pool.getHikariPoolMXBean().getActiveConnections()).isZero();
        List<Boolean> lockedAtCommit = new ArrayList<>();
        String result = transactions.call(db.locks.lock("a"), PATIENCE, handle -> {
            handle.afterCommit(() -> lockedAtCommit.add(db.locks.holder("a").isPresent()));
            db.jdbi.useHandle(FenceFixture::increment); // as an on-demand DAO
            assertThat(read(db.connect(TRANSACTION_READ_COMMITTED))).isZero();
            return "result";
        });
        assertThat(result).isEqualTo("result");
        assertThat(lockedAtCommit).containsExactly(true);

        assertThatExceptionOfType(ArithmeticException.class)
                .isThrownBy(() -> transactions.run(db.locks.lock("a"), PATIENCE, handle -> {
                    increment(handle);
                    throw new ArithmeticException();
                }));
        assertLost(
                "a",
                () -> transactions.run(db.locks.lock("a").withTtl(TTL), PATIENCE, handle -> {
                    db.overtake("a");
                    write(handle.getConnection(), 100);
                }));
        assertThatIllegalStateException()
                .isThrownBy(() -> db.jdbi.useTransaction(
                        _ -> transactions.run(db.locks.lock("a"), PATIENCE, FenceFixture::increment)))
                .withMessageContaining("in a transaction already");
        assertThat(db.counter()).isEqualTo(2);
        assertThat(db.locks.holder("a")).isEmpty();
    }

    private static void readOnlyWork(FenceFixture db) throws Exception {
        long count = db.fence.call(db.locks.lock("a"), PATIENCE, connection -> {
            connection.setReadOnly(true);
            return FenceFixture.read(connection);
        });
        assertThat(count).isZero();

        assertThatException()
                .isThrownBy(() -> db.fence.run(db.locks.lock("a").withTtl(FenceFixture.TTL), PATIENCE, connection -> {
                    db.overtake("a");
                    FenceFixture.write(connection, 100);
                    if (db.isPostgres()) {
                        PlainSql.execute(connection, "SET TRANSACTION READ ONLY");
                    } else {
                        connection.setReadOnly(true);
                    }
                }));
        assertThat(db.counter()).isOne();
    }
}
