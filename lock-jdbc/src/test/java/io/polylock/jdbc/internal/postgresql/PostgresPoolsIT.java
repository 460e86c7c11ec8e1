// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.postgresql;

import io.polylock.jdbc.Outages;
import io.polylock.jdbc.PoolComparison;
import io.polylock.servers.PostgresServer;
import io.polylock.servers.PostgresServerOptions;
import io.polylock.servers.testing.Eventually;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A backend leaves the pool of an application as it would be without it. */
@Tag("gate")
class PostgresPoolsIT {

    private static final String SESSION = """
            SELECT concat_ws(' ', current_setting('lock_timeout'), current_setting('enable_seqscan'), current_user,
                current_setting('transaction_read_only'), (SELECT count(*) FROM pg_listening_channels()),
                (SELECT count(*) FROM pg_locks WHERE locktype = 'advisory' AND pid = pg_backend_pid()))
            """;

    @Test
    void eachPoolKeepsItsConnectionsAndTheirSettings() throws SQLException {
        try (PostgresServer server = PostgresServer.start(PostgresServerOptions.DEFAULTS.with("max_connections=300"));
                PoolComparison pools = new PoolComparison(server.url(), PostgresPoolsIT::session)) {
            pools.locksWork();
            pools.waitingThreadsGetNewConnections();
            try (Admin admin = Admin.of(server)) {
                pools.tablesAreLocked(
                        () -> admin.run(
                                "BEGIN",
                                "DO $$ DECLARE t text; BEGIN FOR t IN SELECT tablename FROM pg_tables"
                                        + " WHERE schemaname = 'public' LOOP EXECUTE 'LOCK TABLE ' || t; END LOOP; END $$"),
                        () -> admin.run("ROLLBACK"));
                pools.serverIsSilent(server::pause, server::resume);
                pools.serverIsReadOnly(() -> setReadOnly(server, "on"), () -> setReadOnly(server, "off"));
            }
            pools.managersClose();
            pools.serverRestarts(() -> {
                server.kill();
                server.restart();
            });
            pools.assertNoDifference();
        }
    }

    /** A new session has the setting once the server has signalled all others. */
    private static void setReadOnly(PostgresServer server, String value) {
        try (Admin admin = Admin.of(server)) {
            admin.run("ALTER SYSTEM SET default_transaction_read_only = " + value, "SELECT pg_reload_conf()");
        }
        Eventually.until(Outages.PATIENCE, () -> {
            try (Admin admin = Admin.of(server)) {
                return admin.ask("SHOW default_transaction_read_only").equals(value);
            }
        });
    }

    private static String session(Connection connection) throws SQLException {
        boolean isIdle = PostgresSession.isIdle(connection);
        try (Statement statement = connection.createStatement();
                ResultSet row = statement.executeQuery(SESSION)) {
            row.next();
            return isIdle + " " + row.getString(1);
        }
    }
}
