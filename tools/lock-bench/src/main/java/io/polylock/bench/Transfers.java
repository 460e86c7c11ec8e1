// SPDX-License-Identifier: Apache-2.0
package io.polylock.bench;

import com.zaxxer.hikari.HikariDataSource;
import io.polylock.Leases;
import io.polylock.LockManager;
import io.polylock.jdbc.Fence;
import io.polylock.servers.RedisServer;
import java.sql.Connection;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ThreadLocalRandom;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.SingleConnectionDataSource;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.transaction.support.TransactionTemplate;

/** Transfers between random accounts, guarded by row locks, by locks in Redis, and by those with the fence. Fails if money is lost. */
record Transfers(String databaseUrl, String redisUrl, Duration time) implements Task {

    private static final int ACCOUNTS = 1_000;
    private static final Duration WAIT = Duration.ofMinutes(1);

    private interface Transfer {
        void run(int payer, int payee) throws Exception;
    }

    static Map<Metric, Double> measure(Setup setup, Duration time) throws Exception {
        try (RedisServer redis = RedisServer.start()) {
            return setup.client().run(new Transfers(setup.store().url(), redis.url(), time));
        }
    }

    @Override
    public Map<Metric, Double> run(Client client) throws Exception {
        try (HikariDataSource pool = SqlPools.open(databaseUrl);
                LockManager locks = LockManager.open(redisUrl)) {
            JdbcTemplate sql = new JdbcTemplate(pool);
            TransactionTemplate transaction = new TransactionTemplate(new JdbcTransactionManager(pool));
            Fence fence = Fence.of(pool).withTable("polylock_bench_fence");
            try {
                fence.createTable();
                openAccounts(sql);
                double rowLocks = rate((payer, payee) ->
                        transaction.executeWithoutResult(status -> book(sql, payer, payee, " FOR UPDATE")));
                double unfenced = rate((payer, payee) -> {
                    try (Leases _ = locks.acquireAll(lockNames(payer, payee), WAIT)) {
                        transaction.executeWithoutResult(status -> book(sql, payer, payee, ""));
                    }
                });
                double fenced = rate((payer, payee) -> fence.run(
                        locks, lockNames(payer, payee), WAIT, connection -> book(on(connection), payer, payee, "")));
                if (!Objects.equals(
                        sql.queryForObject("SELECT sum(cents) FROM polylock_bench_account", Long.class), 0L)) {
                    throw new IllegalStateException("a transfer has lost an update");
                }
                return Map.of(Metric.WITH_ROW_LOCKS, rowLocks, Metric.WITH_REDIS, unfenced, Metric.WITH_FENCE, fenced);
            } finally {
                sql.execute("DROP TABLE IF EXISTS polylock_bench_account, polylock_bench_fence");
            }
        }
    }

    private static void openAccounts(JdbcTemplate sql) {
        sql.execute("CREATE TABLE polylock_bench_account (id int PRIMARY KEY, cents bigint)");
        sql.update("INSERT INTO polylock_bench_account VALUES "
                + IntStream.range(0, ACCOUNTS).mapToObj(id -> "(" + id + ", 0)").collect(Collectors.joining(", ")));
    }

    private static List<String> lockNames(int payer, int payee) {
        return List.of("accounts/" + payer, "accounts/" + payee);
    }

    private static JdbcTemplate on(Connection connection) {
        return new JdbcTemplate(new SingleConnectionDataSource(connection, /* suppressClose= */ true));
    }

    /** The payer has the smaller id. */
    private static void book(JdbcTemplate sql, int payer, int payee, String locking) {
        List<Long> cents = sql.query(
                "SELECT cents FROM polylock_bench_account WHERE id IN (?, ?) ORDER BY id" + locking,
                (row, number) -> row.getLong(1),
                payer,
                payee);
        String update = "UPDATE polylock_bench_account SET cents = ? WHERE id = ?";
        sql.update(update, cents.get(0) - 1, payer);
        sql.update(update, cents.get(1) + 1, payee);
    }

    private double rate(Transfer transfer) throws Exception {
        Timings timings = new Timings();
        Loads.Call call = start -> {
            ThreadLocalRandom random = ThreadLocalRandom.current();
            transfer.run(random.nextInt(ACCOUNTS / 2), random.nextInt(ACCOUNTS / 2, ACCOUNTS));
            timings.succeeded(start);
        };
        return timings.perSecond(Loads.repeat(time, Collections.nCopies(SqlPools.CONNECTIONS, call)));
    }
}
