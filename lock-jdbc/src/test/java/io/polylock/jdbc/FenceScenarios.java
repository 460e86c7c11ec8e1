// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc;

import static io.polylock.jdbc.ClaimRefusedException.Reason.OUTDATED_LEASE;
import static io.polylock.jdbc.ClaimRefusedException.Reason.STALE_SNAPSHOT;
import static io.polylock.jdbc.FenceFixture.PATIENCE;
import static io.polylock.jdbc.FenceFixture.increment;
import static io.polylock.jdbc.FenceFixture.number;
import static java.sql.Connection.TRANSACTION_READ_COMMITTED;
import static java.sql.Connection.TRANSACTION_REPEATABLE_READ;
import static java.sql.Connection.TRANSACTION_SERIALIZABLE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import com.zaxxer.hikari.HikariDataSource;
import io.polylock.Lease;
import io.polylock.LeaseLostException;
import io.polylock.Leases;
import io.polylock.LockBackendException;
import io.polylock.LockEvent;
import io.polylock.LockListener;
import io.polylock.LockManager;
import io.polylock.LockMode;
import io.polylock.LockTimeoutException;
import io.polylock.servers.testing.Eventually;
import java.sql.Connection;
import java.sql.DriverManager;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.jdbi.v3.core.Handle;
import org.jdbi.v3.core.Jdbi;
import org.junit.jupiter.api.DynamicTest;

/** The rules of the fence, which hold on each database. */
final class FenceScenarios {

    private static final String ROWS = "SELECT count(*) FROM polylock_fence";
    private static final String COUNTER = "SELECT n FROM counter";

    private FenceScenarios() {}

    private interface Scenario {
        void run(FenceFixture db) throws Exception;
    }

    static Stream<DynamicTest> on(String url) {
        return Stream.of(
                test(url, "an older lease is refused, the same one is not", FenceScenarios::tokens),
                test(url, "a snapshot that lacks a commit is refused", FenceScenarios::snapshots),
                test(url, "a claim waits for the commit of the last holder, and sees it", FenceScenarios::lateCommit),
                test(url, "a lease that ends during the wait is refused", FenceScenarios::endDuringWait),
                test(url, "the wait is bounded, and other names do not wait", FenceScenarios::boundedWait),
                test(url, "many names are claimed in their order and kept apart", FenceScenarios::manyNames),
                test(url, "a claim covers other connections until its session ends", FenceScenarios::innerTransactions),
                test(url, "readers and permits claim nothing", FenceScenarios::sharedLeases),
                test(url, "the statements are counted", FenceScenarios::statements),
                test(url, "a wrong setup names its remedy", FenceScenarios::setup),
                test(url, "the cleanup deletes only idle rows that are not locked", FenceScenarios::cleanup),
                test(url, "the call of Jdbi commits before the release", FenceScenarios::jdbiCall),
                test(url, "no update is lost under random faults of the lock", FenceScenarios::randomFaults));
    }

    private static DynamicTest test(String url, String rule, Scenario scenario) {
        return DynamicTest.dynamicTest(rule, () -> {
            try (FenceFixture db = new FenceFixture(url)) {
                scenario.run(db);
            }
        });
    }

    static void assertRefused(ClaimRefusedException.Reason reason, ThrowingCallable claim) {
        assertThatExceptionOfType(ClaimRefusedException.class)
                .isThrownBy(claim)
                .withMessageContaining("retry")
                .extracting(ClaimRefusedException::reason)
                .isEqualTo(reason);
    }

    private static void tokens(FenceFixture db) throws Exception {
        Lease older = db.lease("a");
        db.claim(db.claim(db.begin(), older), older).commit();
        Lease newer = db.successorOf(older);
        db.claim(db.begin(), newer).commit();

        assertThat(older.isHeld()).isTrue();
        Handle late = db.begin();
        assertRefused(OUTDATED_LEASE, () -> db.claim(late, older));
        assertRefused(OUTDATED_LEASE, () -> db.fence.claimFirst(late.getConnection(), PATIENCE, List.of(older)));
        late.commit(); // Even that does not lower the token.
        assertThat(db.number("SELECT token FROM polylock_fence"))
                .isEqualTo(newer.fencingToken().orElseThrow());
    }

    /** The first round creates the row after the snapshot. In the second one, the same lease commits again. */
    private static void snapshots(FenceFixture db) throws Exception {
        Lease previous = db.lease("a");
        List<Handle> stale = new ArrayList<>();
        Handle withoutSnapshot = db.begin(TRANSACTION_READ_COMMITTED);
        for (int round = 0; round < 2; round++) {
            stale.add(db.begin(TRANSACTION_REPEATABLE_READ));
            number(stale.get(round), COUNTER);
            number(withoutSnapshot, COUNTER);
            db.claim(db.begin(), previous).commit();
        }
        previous.release();
        Lease lease = db.lease("a");

        for (Handle transaction : stale) {
            assertRefused(STALE_SNAPSHOT, () -> db.claim(transaction, lease));
            transaction.rollback();
        }
        db.claim(withoutSnapshot, lease).commit();
        for (int isolation : List.of(TRANSACTION_REPEATABLE_READ, TRANSACTION_SERIALIZABLE)) {
            Handle current = db.begin(isolation);
            number(current, COUNTER);
            db.claim(db.claim(current, lease), lease).commit();
        }
    }

    private static void lateCommit(FenceFixture db) throws Exception {
        Lease previous = db.lease("b");
        Handle open = db.claim(db.begin(), previous);
        increment(open);
        previous.release();
        List<Lease> leases = List.of(db.lease("b"), db.lease("a"));
        Handle next = db.begin(db.isPostgres() ? TRANSACTION_READ_COMMITTED : TRANSACTION_REPEATABLE_READ);

        Future<Long> seen = db.inBackground(() -> {
            db.fence.claimFirst(next.getConnection(), PATIENCE, leases);
            return number(next, COUNTER);
        });
        Eventually.until(PATIENCE, () -> db.waitingStatements() == 1);
        open.commit();

        assertThat(seen.get()).isEqualTo(1);
    }

    private static void endDuringWait(FenceFixture db) throws Exception {
        Lease lease = db.lease("a");
        Handle open = db.claim(db.begin(), lease);
        Handle next = db.begin();

        Future<Handle> claim = db.inBackground(() -> db.claim(next, lease));
        Eventually.until(PATIENCE, () -> db.waitingStatements() == 1);
        lease.release();
        open.commit();

        assertThatExceptionOfType(ExecutionException.class)
                .isThrownBy(claim::get)
                .withCauseInstanceOf(ClaimRefusedException.class)
                .withMessageContaining("has ended");
    }

    private static void boundedWait(FenceFixture db) throws Exception {
        Lease stored = db.lease("b");
        db.claim(db.begin(), stored, db.lease("a")).commit();
        Lease created = db.lease("d");
        db.claim(db.begin(TRANSACTION_REPEATABLE_READ), stored, created);

        for (Lease busy : List.of(stored, created)) {
            Handle next = db.begin();
            Future<?> claim = db.inBackground(() -> {
                db.fence.claimFirst(next.getConnection(), Duration.ZERO, List.of(busy));
                return next;
            });
            // Without a limit of its own, PostgreSQL would wait for ever and MySQL for 50 s.
            assertThat(claim)
                    .failsWithin(PATIENCE)
                    .withThrowableOfType(ExecutionException.class)
                    .withCauseInstanceOf(LockTimeoutException.class)
                    .withMessageContaining("idle_in_transaction_session_timeout");
            next.rollback();
        }
        db.locks.revoke("a");
        db.claim(db.begin(TRANSACTION_REPEATABLE_READ), db.lease("a"), db.lease("c"), db.lease("e"));
    }

    private static void manyNames(FenceFixture db) throws Exception {
        List<String> names = Stream.concat(
                        IntStream.range(0, 1100).mapToObj(i -> "n/" + i),
                        Stream.of("a", "A", "a ", "á", "?'\\%s", "\uD83D\uDD12".repeat(255)))
                .toList();
        Handle blocker = db.claim(db.begin(), db.lease("n/2x"));
        try (Leases leases = db.locks.acquireAll(names, PATIENCE)) {
            db.claim(db.begin(TRANSACTION_REPEATABLE_READ), leases.all().toArray(Lease[]::new))
                    .commit();
        }
        blocker.rollback();
        assertThat(db.number(ROWS)).isEqualTo(names.size());

        Lease first = db.lease("a");
        Lease second = db.lease("b");
        Handle holder = db.claim(db.begin(), first);
        Handle next = db.begin();
        Future<Handle> claim = db.inBackground(() -> db.claim(next, second, first));
        Eventually.until(PATIENCE, () -> db.waitingStatements() == 1);
        db.claim(holder, second).commit(); // In the other order, this would be a deadlock.
        claim.get().commit();
    }

    private static void innerTransactions(FenceFixture db) throws Exception {
        Connection inner = db.begin(TRANSACTION_REPEATABLE_READ).getConnection();
        Claim claim;
        try (Connection outer = DriverManager.getConnection(db.url)) {
            outer.setAutoCommit(false);
            claim = db.fence.claim(outer, PATIENCE, List.of(db.lease("a")));
            assertThat(claim.covers(inner)).isTrue();
        }
        Eventually.until(PATIENCE, () -> !claim.covers(inner));
    }

    private static void sharedLeases(FenceFixture db) throws Exception {
        try (Lease reader = db.locks.lock("a").withMode(LockMode.READ).acquire(PATIENCE);
                Lease permit = db.locks.lock("b").withPermits(2).acquire(PATIENCE);
                Lease otherPermit = db.locks.lock("b").withPermits(2).acquire(PATIENCE)) {
            db.claim(db.begin(), reader, permit, otherPermit).commit();
        }
        assertThat(db.number(ROWS)).isZero();
    }

    private static void statements(FenceFixture db) throws Exception {
        List<Lease> leases = List.of(db.lease("a"), db.lease("b"));
        AtomicInteger statements = new AtomicInteger();
        Connection connection = FenceFixture.counting(db.begin().getConnection(), statements);

        db.fence.claimFirst(connection, PATIENCE, leases);
        assertThat(statements.getAndSet(0)).isEqualTo(db.isPostgres() ? 1 : 2);
        db.fence.claim(connection, PATIENCE, leases);
        assertThat(statements).hasValue(db.isPostgres() ? 1 : 5);
    }

    private static void setup(FenceFixture db) throws Exception {
        Lease lease = db.lease("a");
        try (Connection autoCommit = db.pool.getConnection()) {
            assertThatIllegalStateException()
                    .isThrownBy(() -> db.fence.claim(autoCommit, PATIENCE, List.of(lease)))
                    .withMessageContaining("autocommit");
        }
        db.execute("DROP TABLE polylock_fence");
        Handle transaction = db.begin();
        assertThatExceptionOfType(LockBackendException.class)
                .isThrownBy(() -> db.claim(transaction, lease))
                .withMessageContaining(db.isPostgres() ? "polylock-fence.sql" : "polylock-fence-mysql.sql");
        transaction.rollback();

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
        assertThat(db.number(ROWS)).isZero();
    }

    private static void cleanup(FenceFixture db) throws Exception {
        try (Leases leases = db.locks.acquireAll(
                IntStream.range(0, 1100).mapToObj(i -> "n/" + i).toList(), PATIENCE)) {
            db.claim(db.begin(), leases.all().toArray(Lease[]::new)).commit();
        }
        try (Lease longer = db.locks.lock("n/2").withTtl(Duration.ofHours(5)).acquire(PATIENCE)) {
            db.claim(db.begin(), longer).commit();
        }
        db.claim(db.begin(), db.lease("n/2")).commit(); // A shorter lease does not shorten the time.
        passTwoHours(db);
        Lease busy = db.lease("n/1");
        Handle open = db.claim(db.begin(), busy);

        cleanUp(db);

        open.commit();
        assertThat(db.number(ROWS))
                .as("the locked row, that of the long lease, and the new one")
                .isEqualTo(3);
    }

    static void passTwoHours(FenceFixture db) {
        db.execute("UPDATE polylock_fence SET keep_until = keep_until - "
                + (db.isPostgres() ? "interval '2 hours'" : "7200"));
    }

    /** The first claim of a fence starts its cleanup. */
    static void cleanUp(FenceFixture db) throws InterruptedException {
        Handle transaction = db.begin();
        try (Lease lease = db.lease("cleanup")) {
            Fence.of(db.pool).claim(transaction.getConnection(), PATIENCE, List.of(lease));
        }
        transaction.commit();
        awaitCleanup();
    }

    static void awaitCleanup() {
        Eventually.until(
                PATIENCE,
                () -> Thread.getAllStackTraces().keySet().stream()
                        .noneMatch(thread -> thread.getName().equals("polylock-fence-cleanup")));
    }

    private static void jdbiCall(FenceFixture db) throws Exception {
        FencedTransactions transactions = FencedTransactions.of(db.jdbi);
        Jdbi outside = Jdbi.create(db.pool);
        List<Boolean> lockedAtCommit = new ArrayList<>();
        String result = transactions.call(db.locks.lock("a"), PATIENCE, handle -> {
            handle.afterCommit(() -> lockedAtCommit.add(db.locks.holder("a").isPresent()));
            db.jdbi.useHandle(FenceFixture::increment); // as an on-demand DAO
            outside.useHandle(other -> assertThat(number(other, COUNTER)).isZero());
            return "result";
        });
        assertThat(result).isEqualTo("result");
        assertThat(lockedAtCommit).containsExactly(true);
        assertThat(db.number(ROWS)).isEqualTo(1);

        assertThatExceptionOfType(ArithmeticException.class)
                .isThrownBy(() -> transactions.run(db.locks.lock("a"), PATIENCE, handle -> {
                    increment(handle);
                    throw new ArithmeticException();
                }));
        CountDownLatch lost = new CountDownLatch(1);
        LockManager watched = db.manager(new LockListener() {
            @Override
            public void lost(LockEvent.Lost event) {
                lost.countDown();
            }
        });
        assertThatExceptionOfType(LeaseLostException.class)
                .isThrownBy(() ->
                        transactions.run(watched.lock("a").withTtl(Duration.ofSeconds(6)), PATIENCE, handle -> {
                            increment(handle);
                            db.locks.revoke("a");
                            assertThat(lost.await(PATIENCE.toSeconds(), TimeUnit.SECONDS))
                                    .isTrue();
                        }));
        assertThatIllegalStateException()
                .isThrownBy(() -> db.jdbi.useTransaction(
                        outer -> transactions.run(db.locks.lock("a"), PATIENCE, FenceFixture::increment)))
                .withMessageContaining("in a transaction already");
        db.execute("UPDATE polylock_fence SET token = 9007199254740991");
        assertRefused(OUTDATED_LEASE, () -> transactions.run(db.locks.lock("a"), PATIENCE, FenceFixture::increment));
        assertThat(db.number(COUNTER)).isEqualTo(1);
        assertThat(db.locks.holder("a")).isEmpty();
    }

    /** One thread interleaves the steps of four transactions whose leases all count as held, so that each seed has one history. */
    private static void randomFaults(FenceFixture db) throws Exception {
        Random random = new Random(63);
        List<Lease> leases = new ArrayList<>(List.of(db.lease("a")));
        List<Handle> handles = IntStream.range(0, 4)
                .mapToObj(i -> db.begin(i == 0 ? TRANSACTION_READ_COMMITTED : TRANSACTION_REPEATABLE_READ))
                .toList();
        int confirmed = 0;
        List<ClaimRefusedException.Reason> refused = new ArrayList<>();
        for (int step = 0; step < 400; step++) {
            Handle transaction = handles.get(random.nextInt(handles.size()));
            int action = random.nextInt(10);
            if (action == 0) {
                leases.add(db.successorOf(leases.get(leases.size() - 1)));
            } else if (action < 4) {
                number(transaction, COUNTER);
            } else {
                try {
                    increment(db.claim(transaction, leases.get(Math.max(0, leases.size() - 1 - random.nextInt(2)))));
                    transaction.commit().begin();
                    confirmed++;
                } catch (ClaimRefusedException e) {
                    transaction.rollback().begin();
                    refused.add(e.reason());
                }
            }
        }
        assertThat(db.number(COUNTER)).isEqualTo(confirmed).isGreaterThan(50);
        assertThat(refused).contains(OUTDATED_LEASE, STALE_SNAPSHOT);
    }
}
