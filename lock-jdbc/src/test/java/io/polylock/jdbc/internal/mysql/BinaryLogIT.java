// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.mysql;

import static io.polylock.servers.testing.TestRequests.fresh;
import static io.polylock.servers.testing.TestRequests.token;
import static org.assertj.core.api.Assertions.assertThat;

import com.zaxxer.hikari.HikariDataSource;
import io.polylock.jdbc.JdbcLockBackend;
import io.polylock.servers.LogCapture;
import io.polylock.spi.LockBackend;
import java.util.logging.Level;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Tables and sessions whose writes reach no replica. */
@Tag("mysql")
class BinaryLogIT {

    @RegisterExtension
    static final Database DATABASE = new Database("log-bin=log", "server-id=1", "binlog-ignore-db=scratch");

    @Test
    void aDatabaseThatTheLogLeavesOutCausesOneWarning() {
        DATABASE.execute("CREATE DATABASE scratch; " + MySqlTable.creation("scratch.polylock"));
        String url = DATABASE.server().adminUrl();

        assertWarns(DATABASE.open(url + "&polylock.table=scratch.polylock"), "binlog-ignore-db");
        assertThat(token(DATABASE.open(url).tryAcquire(fresh("job")))).isPositive();
    }

    @Test
    void aSessionWithoutTheLogCausesOneWarning() {
        HikariDataSource pool = DATABASE.closeLater(new HikariDataSource());
        pool.setJdbcUrl(DATABASE.server().adminUrl());
        pool.setConnectionInitSql("SET sql_log_bin = 0");

        assertWarns(DATABASE.closeLater(JdbcLockBackend.of(pool)), "sql_log_bin");
    }

    @Test
    void aUserWhoCannotSeeTheFiltersGetsLocks() {
        assertThat(token(DATABASE.backend("").tryAcquire(fresh("job")))).isPositive();
    }

    private static void assertWarns(LockBackend backend, String remedy) {
        try (LogCapture log = LogCapture.of(Level.WARNING)) {
            assertThat(token(backend.tryAcquire(fresh("first/" + remedy)))).isPositive();
            assertThat(token(backend.tryAcquire(fresh("second/" + remedy)))).isPositive();

            assertThat(log.messages())
                    .filteredOn(message -> message.contains("does not replicate"))
                    .singleElement()
                    .asString()
                    .contains(remedy);
        }
    }
}
