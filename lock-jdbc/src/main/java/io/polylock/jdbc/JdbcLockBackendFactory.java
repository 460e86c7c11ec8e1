// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc;

import com.zaxxer.hikari.HikariDataSource;
import io.polylock.internal.support.Retention;
import io.polylock.spi.BackendUrl;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockBackendFactory;
import java.util.Set;
import javax.sql.DataSource;

/**
 * Opens URLs of the form {@code jdbc:postgresql://host:port/database?options}. Thread-safe.
 *
 * <p>The options are those of the PostgreSQL driver, and these:
 *
 * <ul>
 *   <li>{@code polylock.table}: the table, {@code public.polylock} by default
 *   <li>{@code polylock.pool}: the maximum number of connections, 8 by default
 *   <li>{@code polylock.createTable}: whether the table is created if there is none, {@code false} by default
 *   <li>{@code polylock.retention}: the milliseconds for which the row of an unused lock is kept, an hour by default
 * </ul>
 *
 * <p>User and password may be options, or precede the host: {@code user:password@host}.
 */
public final class JdbcLockBackendFactory implements LockBackendFactory {

    /** For {@link java.util.ServiceLoader}. */
    public JdbcLockBackendFactory() {}

    @Override
    public Set<String> schemes() {
        return Set.of("jdbc");
    }

    @Override
    public LockBackend open(BackendUrl url) {
        JdbcUrl jdbcUrl = JdbcUrl.of(url);
        JdbcOptions options = jdbcUrl.options();
        Retention retention = jdbcUrl.retention();
        boolean createsTable = jdbcUrl.createsTable();
        DataSource connections = jdbcUrl.connections();
        RetryingDataSource retrying = new RetryingDataSource(connections);
        HikariDataSource pool = new HikariDataSource(jdbcUrl.pool(retrying));
        retrying.retryWhile(() -> !pool.isClosed() && pool.getHikariPoolMXBean().getThreadsAwaitingConnection() > 0);
        ConnectionSource source = ConnectionSource.ofBackend(pool, connections, retrying::failure);
        JdbcLockBackend backend = new JdbcLockBackend(source, options, jdbcUrl.server(), retention);
        if (createsTable) {
            createTable(backend);
        }
        return backend;
    }

    private static void createTable(JdbcLockBackend backend) {
        boolean created = false;
        try {
            backend.createTable();
            created = true;
        } finally {
            if (!created) {
                backend.close();
            }
        }
    }
}
