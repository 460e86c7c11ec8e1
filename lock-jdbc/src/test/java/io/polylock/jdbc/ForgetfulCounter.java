// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc;

import static org.assertj.core.api.Assertions.assertThat;

import io.polylock.Lease;
import io.polylock.LeaseLostException;
import io.polylock.LockListener;
import io.polylock.LockManager;
import io.polylock.engine.internal.support.BestEffort;
import io.polylock.jdbc.internal.driver.PlainSql;
import io.polylock.servers.testing.Eventually;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Holders that count while the store forgets their lock. Each one reads the largest number and inserts the next one, so that the database
 * itself sees no conflict between two of them.
 */
public final class ForgetfulCounter {

    private static final int HOLDERS = 4;
    private static final int CALLS = 60;
    private static final String LARGEST = "SELECT coalesce(max(n), 0) FROM entries";

    private final FenceFixture db;
    private final AtomicInteger ids = new AtomicInteger();
    private final AtomicInteger confirmed = new AtomicInteger();
    private final AtomicInteger refused = new AtomicInteger();

    private ForgetfulCounter(FenceFixture db) {
        this.db = db;
    }

    /** Spreads the holders over the addresses of one database, with and without snapshots. */
    public static void assertNoUpdateIsLost(List<String> urls) throws Exception {
        try (FenceFixture db = new FenceFixture(urls.getFirst())) {
            new ForgetfulCounter(db).run(urls);
        }
    }

    private void run(List<String> urls) throws Exception {
        db.execute("DROP TABLE IF EXISTS entries");
        db.execute("CREATE TABLE entries (id int PRIMARY KEY, n int NOT NULL)");
        List<Future<Boolean>> holders = new ArrayList<>();
        for (int i = 0; i < HOLDERS; i++) {
            int holder = i;
            LockManager locks = db.manager(new LockListener() {});
            holders.add(db.inBackground(() -> {
                count(urls.get(holder % urls.size()), locks, holder);
                return true;
            }));
        }
        for (Future<Boolean> holder : holders) {
            holder.get();
        }

        // A node of a cluster may be behind.
        Eventually.until(FenceFixture.PATIENCE, () -> db.number("SELECT count(*) FROM entries") >= confirmed.get());
        long stored = db.number(LARGEST);
        System.out.println(confirmed + " confirmed, " + stored + " stored, " + refused + " refused");
        assertThat(stored).isEqualTo(confirmed.get()).isPositive();
        assertThat(db.number("SELECT count(*) FROM entries")).isEqualTo(stored);
        assertThat(refused).as("holders that were overtaken").hasPositiveValue();
    }

    private void count(String url, LockManager locks, int holder) throws SQLException, InterruptedException {
        Random random = new Random(holder);
        String isolation = holder % 2 == 0 ? "READ COMMITTED" : "REPEATABLE READ";
        try (Connection connection = DriverManager.getConnection(url)) {
            Eventually.until(FenceFixture.PATIENCE, () -> hasTables(connection));
            for (int call = 0; call < CALLS; call++) {
                Lease lease = locks.lock("a").withTtl(FenceFixture.TTL).acquire(FenceFixture.PATIENCE);
                try {
                    Fence.Action<SQLException> work = transaction -> {
                        // Behind a pooler, a setting of the session would reach other clients.
                        PlainSql.execute(transaction, "SET TRANSACTION ISOLATION LEVEL " + isolation);
                        addOne(transaction, random);
                    };
                    if (call % 2 == 0) {
                        db.fence.run(connection, FenceFixture.PATIENCE, List.of(lease), work);
                    } else {
                        runAsInnerTransaction(connection, lease, work);
                    }
                    confirmed.incrementAndGet();
                } catch (LeaseLostException | ClaimRefusedException _) {
                    refused.incrementAndGet();
                } catch (SQLException e) {
                    assertThat(e.getSQLState())
                            .as("a conflict in a cluster: %s", e)
                            .isEqualTo("40001");
                    refused.incrementAndGet();
                } finally {
                    lease.release();
                }
            }
        }
    }

    private void runAsInnerTransaction(Connection connection, Lease lease, Fence.Action<SQLException> work)
            throws SQLException {
        db.fence.claim(connection, FenceFixture.PATIENCE, List.of(lease));
        connection.setAutoCommit(false);
        try {
            work.run(connection);
            db.fence.confirmInner(connection, List.of(lease));
            connection.commit();
        } finally {
            BestEffort.quietly(connection::rollback); // Galera may answer the first one with a conflict.
            connection.rollback();
            connection.setAutoCommit(true);
        }
    }

    private void addOne(Connection transaction, Random random) throws SQLException {
        long next = PlainSql.query(transaction, LARGEST, row -> row.getLong(1)).getFirst() + 1;
        if (random.nextBoolean()) {
            var _ = db.locks.revoke("a");
        }
        // The pause varies the order of this confirmation and the next claim.
        for (int queries = random.nextInt(30); queries > 0; queries--) {
            PlainSql.execute(transaction, "SELECT 1");
        }
        PlainSql.execute(transaction, "INSERT INTO entries VALUES (" + ids.incrementAndGet() + ", " + next + ")");
    }

    private static boolean hasTables(Connection connection) {
        try {
            PlainSql.execute(connection, LARGEST);
            return true;
        } catch (SQLException _) {
            return false;
        }
    }
}
