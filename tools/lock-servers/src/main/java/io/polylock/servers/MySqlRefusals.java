// SPDX-License-Identifier: Apache-2.0
package io.polylock.servers;

import io.polylock.tck.FaultInjector.Intervention;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;

/** Puts a MariaDB or MySQL server into states in which it answers, but rejects the requests of a lock. Not thread-safe. */
final class MySqlRefusals {

    /** Raises the error of a full disk, because no test should fill the disk. */
    private static final String FULL = """
            CREATE TRIGGER polylock_full_%1$s BEFORE %1$s ON polylock FOR EACH ROW
              SIGNAL SQLSTATE 'HY000' SET MYSQL_ERRNO = 1114, MESSAGE_TEXT = 'The table ''polylock'' is full'
            """;

    /** The lowest limit that MariaDB accepts. */
    private static final int FEWEST_CONNECTIONS = 10;

    private final MySqlServer server;
    private final RefusalStates states;

    MySqlRefusals(MySqlServer server, RefusalStates states) {
        this.server = server;
        this.states = states;
    }

    /**
     * Only MariaDB gets locked rows and a locked table. MySQL lets a statement wait for at least a second, so a request
     * with a shorter timeout is not refused: its outcome is unknown.
     */
    List<Intervention> all() {
        List<Intervention> all = new ArrayList<>(List.of(
                states.state("a read-only server", "SET GLOBAL read_only = 1", "SET GLOBAL read_only = 0"),
                new Intervention("too many connections", name -> useAllConnections()),
                states.state(
                        "a locked account", "ALTER USER polylock ACCOUNT LOCK", "ALTER USER polylock ACCOUNT UNLOCK"),
                states.state(
                        "a user without the privilege to write",
                        "REVOKE INSERT, UPDATE, DELETE ON polylock.* FROM polylock",
                        "GRANT INSERT, UPDATE, DELETE ON polylock.* TO polylock"),
                states.state(
                        "a missing table",
                        "RENAME TABLE polylock TO polylock_away",
                        "RENAME TABLE polylock_away TO polylock"),
                states.state(
                        "a table with a missing column",
                        "ALTER TABLE polylock RENAME COLUMN owner TO owner_away",
                        "ALTER TABLE polylock RENAME COLUMN owner_away TO owner"),
                states.state(
                        "a full disk",
                        FULL.formatted("insert") + ";" + FULL.formatted("update"),
                        "DROP TRIGGER polylock_full_insert; DROP TRIGGER polylock_full_update")));
        if (server.isMariaDb()) {
            all.add(new Intervention("a locked table", name -> hold("LOCK TABLES polylock WRITE", "UNLOCK TABLES")));
            // REPEATABLE READ also locks the gaps, so that no row can be inserted
            all.add(new Intervention(
                    "locked rows", name -> hold("BEGIN; SELECT name FROM polylock FOR UPDATE", "ROLLBACK")));
        }
        return List.copyOf(all);
    }

    private void useAllConnections() {
        for (int i = 1; i < FEWEST_CONNECTIONS; i++) {
            hold("DO 0", "DO 0");
        }
        MySqlSessions.terminate(hold(
                "SET @before = @@max_connections; SET GLOBAL max_connections = " + FEWEST_CONNECTIONS,
                "SET GLOBAL max_connections = @before"));
    }

    /** Begins a state in a session that stays open until the state ends, and returns its connection. */
    private Connection hold(String begin, String end) {
        try {
            Connection session = server.connectAsAdmin();
            long pid = server.pid();
            states.atEnd(() -> leave(session, pid, end));
            DatabaseAdmin.execute(session, begin);
            return session;
        } catch (SQLException e) {
            throw new IllegalStateException(server + " has rejected: " + begin, e);
        }
    }

    /** Runs no statement after a restart, which has ended the session and its state. */
    private void leave(Connection session, long pid, String end) {
        try (session) {
            if (server.pid() == pid) {
                DatabaseAdmin.execute(session, end);
            }
        } catch (SQLException e) {
            throw new IllegalStateException(server + " has rejected: " + end, e);
        }
    }
}
