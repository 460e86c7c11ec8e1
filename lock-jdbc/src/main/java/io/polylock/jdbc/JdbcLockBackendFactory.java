// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc;

import io.polylock.jdbc.internal.Product;
import io.polylock.jdbc.internal.Target;
import io.polylock.jdbc.internal.pool.ConnectionSource;
import io.polylock.jdbc.internal.table.DatabaseUrl;
import io.polylock.jdbc.internal.table.TableSettings;
import io.polylock.spi.BackendUrl;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockBackendFactory;
import java.util.Optional;
import java.util.Set;

/**
 * Opens URLs of the form {@code jdbc:postgresql://host:port/database?options}, and the same with {@code jdbc:mysql:} and
 * {@code jdbc:mariadb:}. These two need their driver on the class path. Thread-safe.
 *
 * <p>The options are those of the driver, and these:
 *
 * <ul>
 *   <li>{@code polylock.table}: the table, as in {@link JdbcOptions}
 *   <li>{@code polylock.pool}: the maximum number of connections, 8 by default
 *   <li>{@code polylock.createTable}: whether the table is created if there is none, {@code false} by default
 *   <li>{@code polylock.retention}: the milliseconds for which the row of an unused lock is kept, an hour by default
 *   <li>{@code polylock.pollInterval}: on MySQL and MariaDB, the milliseconds between two reads of the locks for which calls wait, 50
 *       by default
 * </ul>
 *
 * <p>User and password may be options, or precede the host: {@code user:password@host}.
 */
public final class JdbcLockBackendFactory implements LockBackendFactory {

    /** For {@link java.util.ServiceLoader}. */
    public JdbcLockBackendFactory() {}

    @Override
    public Set<String> schemes() {
        return Set.of("jdbc", "jdbc:postgresql", "jdbc:postgres", "jdbc:mysql", "jdbc:mariadb");
    }

    @Override
    public LockBackend open(BackendUrl url) {
        Product product = Product.ofUrl("jdbc:" + url.rest())
                .orElseThrow(
                        () -> new IllegalArgumentException(
                                "a jdbc URL must begin with jdbc:postgresql:, jdbc:mysql: or jdbc:mariadb:; another database needs a backend of its own"));
        LibraryVersions.require(Optional.of(product));
        DatabaseUrl parsed = product.parse(url);
        TableSettings urlSettings = parsed.common().settings();
        boolean createsTable = parsed.common().createsTable();
        ConnectionSource connections = ConnectionSource.openPool(parsed.pool());
        JdbcLockBackend backend = new JdbcLockBackend(
                urlSettings, new Target(connections, Optional.of(product), title -> parsed.server()));
        if (createsTable) {
            createTable(backend);
        }
        return backend;
    }

    private static void createTable(JdbcLockBackend backend) {
        try {
            backend.createTable();
        } catch (RuntimeException | Error e) {
            backend.close();
            throw e;
        }
    }
}
