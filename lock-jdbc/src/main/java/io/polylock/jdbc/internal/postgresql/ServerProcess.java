// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.postgresql;

import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.Optional;
import org.postgresql.PGConnection;

/** The server process of a connection. */
final class ServerProcess {

    private ServerProcess() {}

    /**
     * The process id. Empty if a proxy that may change the process is between: then the id that the connection got when it was opened is
     * not the id that the process reports.
     */
    static Optional<Integer> of(Connection connection) throws SQLException {
        try (Statement statement = connection.createStatement();
                ResultSet row = statement.executeQuery("SELECT pg_catalog.pg_backend_pid()")) {
            row.next();
            int idAtOpening = connection.unwrap(PGConnection.class).getBackendPID();
            return Optional.of(row.getInt(1)).filter(id -> id == idAtOpening);
        }
    }
}
