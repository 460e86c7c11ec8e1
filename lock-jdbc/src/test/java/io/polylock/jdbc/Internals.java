// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc;

import com.zaxxer.hikari.HikariDataSource;
import io.polylock.jdbc.internal.Product;
import io.polylock.jdbc.internal.Target;
import io.polylock.jdbc.internal.pool.ConnectionSource;
import io.polylock.jdbc.internal.pool.PoolState;
import io.polylock.jdbc.internal.pool.RetryingDataSource;
import io.polylock.jdbc.internal.table.LockTable;
import io.polylock.jdbc.internal.table.TableSettings;
import io.polylock.spi.LockClock;
import io.polylock.spi.support.BackendThreads;
import java.time.Duration;
import java.util.Optional;

/** Gives the tests of each database the parts of the backend that are not public. */
public final class Internals {

    private Internals() {}

    public static long deleteIdleRows(JdbcLockBackend backend, Duration retention) {
        return backend.deleteIdleRows(retention);
    }

    /** Treats a pool as one that the backend has created. */
    public static ConnectionSource asOwn(HikariDataSource pool) {
        var neverUsed = new RetryingDataSource(pool::getConnection, opened -> opened, LockClock.system());
        return new ConnectionSource(
                new BackendThreads("polylock-jdbc", LockClock.system()),
                pool,
                PoolState.of(pool, neverUsed),
                pool,
                sent -> {},
                Optional.empty(),
                pool::close);
    }

    /** A backend that treats a pool as one that it has created. */
    public static JdbcLockBackend onOwnPool(HikariDataSource pool, Product product) {
        ConnectionSource connections = asOwn(pool);
        return new JdbcLockBackend(
                TableSettings.of(LockTable.of("polylock")),
                new Target(connections, Optional.of(product), title -> title));
    }
}
