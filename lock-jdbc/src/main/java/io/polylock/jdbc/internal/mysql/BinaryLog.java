// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.mysql;

import io.polylock.jdbc.internal.driver.PlainSql;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;

/** Finds settings that keep the writes of a session from the replicas. Not even a semi-synchronous commit waits for a replica then. */
final class BinaryLog {

    private static final String SETTINGS = "SHOW VARIABLES WHERE Variable_name IN ('log_bin', 'sql_log_bin')";

    /** MariaDB knows the first form, and MySQL the second. */
    private static final List<String> FILTERS = List.of("SHOW MASTER STATUS", "SHOW BINARY LOG STATUS");

    private BinaryLog() {}

    /** Returns the remedy. The filters of the server are only visible with the privilege REPLICATION CLIENT. */
    static Optional<String> omission(Connection connection, String database) throws SQLException {
        var settings = MySqlNode.show(connection, SETTINGS);
        if (!"ON".equals(settings.get("log_bin"))) {
            return Optional.empty();
        }
        if ("OFF".equals(settings.get("sql_log_bin"))) {
            return Optional.of("do not set sql_log_bin = OFF for the sessions of the locks");
        }
        for (String command : FILTERS) {
            if (PlainSql.queryIfOffered(connection, command, row -> omits(row.getString(3), row.getString(4), database))
                    .contains(true)) {
                return Optional.of("use a database that binlog-do-db and binlog-ignore-db do not leave out");
            }
        }
        return Optional.empty();
    }

    private static boolean omits(String included, String ignored, String database) {
        return included.isEmpty() ? names(ignored, database) : !names(included, database);
    }

    private static boolean names(String list, String database) {
        return List.of(list.split(",", -1)).stream().anyMatch(database::equalsIgnoreCase);
    }
}
