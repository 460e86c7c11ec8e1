// SPDX-License-Identifier: Apache-2.0
package io.polylock.servers;

import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;

/** Ends the sessions of the clients of a MariaDB or MySQL server. */
final class MySqlSessions {

    private static final Duration LIMIT = Duration.ofSeconds(10);
    private static final int NO_SUCH_SESSION = 1094;

    private MySqlSessions() {}

    /**
     * Ends all sessions except those of the administrator, and returns when they are gone.
     *
     * @param admin a connection of the administrator
     */
    static void terminate(Connection admin) {
        List<Long> sessions = clients(admin);
        sessions.forEach(session -> kill(admin, session));
        if (!Await.within(LIMIT, () -> Collections.disjoint(sessions, clients(admin)))) {
            throw new IllegalStateException("the sessions " + sessions + " have not ended within " + LIMIT);
        }
    }

    /** The threads of the server itself have no address. */
    private static List<Long> clients(Connection admin) {
        try (Statement statement = admin.createStatement();
                ResultSet rows = statement.executeQuery("SHOW PROCESSLIST")) {
            List<Long> sessions = new ArrayList<>();
            while (rows.next()) {
                if (String.valueOf(rows.getString("Host")).startsWith(LocalPort.HOST)
                        && !MySqlTemplate.ADMIN.equals(rows.getString("User"))) {
                    sessions.add(rows.getLong("Id"));
                }
            }
            return sessions;
        } catch (SQLException e) {
            throw new IllegalStateException("the server has not listed its sessions", e);
        }
    }

    private static void kill(Connection admin, long session) {
        try {
            DatabaseAdmin.execute(admin, "KILL CONNECTION " + session);
        } catch (SQLException e) {
            if (e.getErrorCode() != NO_SUCH_SESSION) {
                throw new IllegalStateException("the server has not ended the session " + session, e);
            }
        }
    }
}
