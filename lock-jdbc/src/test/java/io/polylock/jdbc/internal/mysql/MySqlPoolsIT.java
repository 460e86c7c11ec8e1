// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.mysql;

import static org.assertj.core.api.Assertions.assertThatCode;

import com.zaxxer.hikari.HikariDataSource;
import io.polylock.jdbc.BusyPool;
import io.polylock.jdbc.PoolComparison;
import io.polylock.jdbc.internal.driver.PlainSql;
import io.polylock.servers.MySqlServer;
import java.sql.Connection;
import java.sql.SQLException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** A backend leaves the pool of an application as it would be without it. */
@Tag("mysql")
class MySqlPoolsIT {

    @RegisterExtension
    static final Database DATABASE = new Database("--max-connections=300");

    @Test
    void eachPoolKeepsItsConnectionsAndTheirSettings() throws SQLException {
        MySqlServer server = DATABASE.server();
        try (PoolComparison pools = new PoolComparison(server.url(), MySqlPoolsIT::session)) {
            pools.locksWork();
            pools.waitingThreadsGetNewConnections();
            try (Connection admin = server.connectAsAdmin()) {
                pools.tablesAreLocked(
                        () -> run(admin, "FLUSH TABLES WITH READ LOCK"), () -> run(admin, "UNLOCK TABLES"));
            }
            pools.serverIsSilent(server::pause, server::resume);
            pools.serverIsReadOnly(
                    () -> server.execute("SET GLOBAL read_only = ON"),
                    () -> server.execute("SET GLOBAL read_only = OFF"));
            pools.managersClose();
            pools.serverRestarts(() -> {
                server.kill();
                server.restart();
            });
            pools.assertNoDifference();
        }
    }

    @Test
    void renewalsAreAnsweredWhileTheApplicationHoldsAllConnections() throws SQLException {
        HikariDataSource pool = DATABASE.pool("", "DO 1");

        BusyPool.assertRenews(DATABASE.backend(pool), pool);
    }

    private static void run(Connection admin, String command) {
        assertThatCode(() -> PlainSql.execute(admin, command)).doesNotThrowAnyException();
    }

    private static String session(Connection connection) throws SQLException {
        return MySqlSession.isIdle(connection) + " "
                + Database.row(connection, "SELECT @@autocommit, @@sql_mode, @@innodb_lock_wait_timeout, DATABASE()");
    }
}
