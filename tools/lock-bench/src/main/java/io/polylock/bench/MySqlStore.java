// SPDX-License-Identifier: Apache-2.0
package io.polylock.bench;

import io.polylock.servers.MySqlServer;

/** Opens MySQL or MariaDB as a {@link SqlStore}. */
final class MySqlStore {

    private static final String USAGE = """
            SELECT SUM(COUNT_STAR), SUM(SUM_TIMER_WAIT) DIV 1000000 FROM performance_schema.events_statements_summary_by_digest
            WHERE SCHEMA_NAME = DATABASE() AND DIGEST_TEXT NOT LIKE '%performance_schema%' AND DIGEST_TEXT NOT LIKE 'SET %autocommit%'
            """;

    /** The options of both drivers that Polylock has by default. All candidates get them. */
    private static final String FASTEST =
            "useServerPrepStmts=true&cachePrepStmts=true&prepStmtCacheSqlLimit=4096&useLocalSessionState=true";

    private MySqlStore() {}

    /** Uses a running server. Its performance schema counts the statements. */
    static RunningStore at(String url) {
        return open(url, () -> {});
    }

    /** Starts a server that writes to the disk as in production. */
    static RunningStore start() {
        MySqlServer server = MySqlServer.start(
                "innodb-flush-log-at-trx-commit=1", "innodb-buffer-pool-size=128M", "performance-schema=ON");
        return open(server.adminUrl(), server::close);
    }

    private static RunningStore open(String url, Runnable onClose) {
        return new SqlStore(url + (url.contains("?") ? "&" : "?") + FASTEST, USAGE, onClose)
                .withTables("io/polylock/bench/mysql.sql", "org/springframework/integration/jdbc/schema-mysql.sql");
    }
}
