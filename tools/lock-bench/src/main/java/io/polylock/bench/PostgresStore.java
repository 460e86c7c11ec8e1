// SPDX-License-Identifier: Apache-2.0
package io.polylock.bench;

import io.polylock.servers.PostgresServer;
import io.polylock.servers.PostgresServerOptions;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;

/** Opens PostgreSQL as a {@link SqlStore}. */
final class PostgresStore {

    private static final String USAGE = """
            SELECT sum(calls)::bigint, (sum(total_exec_time) * 1000)::bigint FROM pg_stat_statements
            WHERE dbid = (SELECT oid FROM pg_database WHERE datname = current_database())
            AND query NOT LIKE '%pg_stat_statements%' AND query NOT LIKE 'SET application_name%'
            """;

    private PostgresStore() {}

    /** Uses a running server. It needs the extension pg_stat_statements, which counts the statements. */
    static RunningStore at(String url) {
        return open(url, () -> {});
    }

    /** Starts a server that writes to the disk as in production. */
    static RunningStore start() {
        PostgresServer server = PostgresServer.start(PostgresServerOptions.DEFAULTS
                .with("fsync=on")
                .with("full_page_writes=on")
                .with("shared_buffers=128MB")
                .with("shared_preload_libraries=pg_stat_statements"));
        try (Connection admin = server.connectAsAdmin();
                Statement statement = admin.createStatement()) {
            statement.execute("CREATE EXTENSION pg_stat_statements");
        } catch (SQLException e) {
            server.close();
            throw new IllegalStateException("this PostgreSQL cannot count statements", e);
        }
        return open(server.url(), server::close);
    }

    private static RunningStore open(String url, Runnable onClose) {
        return new SqlStore(url + (url.contains("?") ? "&" : "?") + "ApplicationName=bench", USAGE, onClose)
                .withTables(
                        "io/polylock/bench/postgresql.sql",
                        "org/springframework/integration/jdbc/schema-postgresql.sql");
    }
}
