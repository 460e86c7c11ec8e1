// SPDX-License-Identifier: Apache-2.0
package io.polylock.bench;

import com.zaxxer.hikari.HikariDataSource;
import io.polylock.spi.OwnerToken;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;

/**
 * The fewest statements for a lock in a database, as a baseline. For uncontended locks only.
 *
 * @param upsert the statement that acquires a lock in the table {@code bench_bare}; takes the name and the owner
 */
record BareSqlClient(HikariDataSource pool, String upsert) implements LockClient {

    static LockClient onPostgres(String url) {
        return new BareSqlClient(SqlPools.open(url), """
                INSERT INTO bench_bare VALUES (?, ?, clock_timestamp() + interval '30 s')
                ON CONFLICT (name) DO UPDATE SET owner = excluded.owner, expires_at = excluded.expires_at
                WHERE bench_bare.expires_at < clock_timestamp()
                """);
    }

    static LockClient onMySql(String url) {
        return new BareSqlClient(SqlPools.open(url), """
                INSERT INTO bench_bare VALUES (?, ?, UTC_TIMESTAMP(6) + INTERVAL 30 SECOND)
                ON DUPLICATE KEY UPDATE owner = IF(expires_at < UTC_TIMESTAMP(6), VALUES(owner), owner),
                expires_at = IF(expires_at < UTC_TIMESTAMP(6), VALUES(expires_at), expires_at)
                """);
    }

    @Override
    public HeldLock acquire(String name) throws SQLException {
        String owner = OwnerToken.random().value();
        change(upsert, name, owner);
        return () -> change("DELETE FROM bench_bare WHERE name = ? AND owner = ?", name, owner);
    }

    private void change(String sql, String name, String owner) throws SQLException {
        try (Connection connection = pool.getConnection();
                PreparedStatement statement = connection.prepareStatement(sql)) {
            statement.setString(1, name);
            statement.setString(2, owner);
            if (statement.executeUpdate() == 0) {
                throw new IllegalStateException(name + " has another owner");
            }
        }
    }

    @Override
    public void close() {
        pool.close();
    }
}
