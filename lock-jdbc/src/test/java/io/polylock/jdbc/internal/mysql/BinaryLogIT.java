// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.mysql;

import static io.polylock.servers.testing.TestRequests.failure;
import static io.polylock.servers.testing.TestRequests.fresh;
import static io.polylock.servers.testing.TestRequests.token;
import static org.assertj.core.api.Assertions.assertThat;

import com.zaxxer.hikari.HikariDataSource;
import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.jdbc.JdbcLockBackend;
import io.polylock.spi.LockBackend;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Tables and sessions whose writes reach no replica. */
@Tag("mysql")
class BinaryLogIT {

    @RegisterExtension
    static final Database DATABASE = new Database("log-bin=log", "server-id=1", "binlog-ignore-db=scratch");

    @Test
    void aDatabaseThatTheLogLeavesOutIsRefused() {
        DATABASE.execute("CREATE DATABASE scratch; " + MySqlTable.creation("scratch.polylock"));
        String url = DATABASE.server().adminUrl();

        assertRefused(DATABASE.open(url + "&polylock.table=scratch.polylock"), "binlog-ignore-db");
        assertThat(token(DATABASE.open(url).tryAcquire(fresh("job")))).isPositive();
    }

    @Test
    void aSessionWithoutTheLogIsRefused() {
        HikariDataSource pool = DATABASE.closeLater(new HikariDataSource());
        pool.setJdbcUrl(DATABASE.server().adminUrl());
        pool.setConnectionInitSql("SET sql_log_bin = 0");

        assertRefused(DATABASE.closeLater(JdbcLockBackend.of(pool)), "sql_log_bin");
    }

    @Test
    void aUserWhoCannotSeeTheFiltersGetsLocks() {
        assertThat(token(DATABASE.backend("").tryAcquire(fresh("job")))).isPositive();
    }

    private static void assertRefused(LockBackend backend, String remedy) {
        LockBackendException failure = failure(() -> backend.tryAcquire(fresh("job")));
        assertThat(failure).hasMessageContainingAll("does not replicate", remedy);
        assertThat(failure.outcome()).isEqualTo(Outcome.REFUSED);
    }
}
