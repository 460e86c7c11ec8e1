// SPDX-License-Identifier: Apache-2.0
package io.polylock.operations;

import io.polylock.servers.DatabasePair;
import io.polylock.servers.MySqlPair;
import io.polylock.servers.PostgresPair;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** The rows on PostgreSQL, MySQL and MariaDB. */
final class SqlRows {

    /** Three managers have used the old primary. Each has a pool of 8, and may have replaced a connection or two meanwhile. */
    private static final int STALLED_SESSIONS = 30;

    private SqlRows() {}

    static Stream<Row<?>> all() {
        return Stream.concat(postgresql(), mySql());
    }

    static Stream<Row<?>> postgresql() {
        return Stream.concat(
                replicated("PostgreSQL, synchronous standby", PostgresPair::start),
                Stream.of(new Row<>(
                        "PostgreSQL, PgBouncer, `server_login_retry = 1`",
                        "`PAUSE` for 5 s, restart, `RESUME`",
                        PgBouncerDeployment::new,
                        PgBouncerDeployment::restartBehindPause,
                        Expected.noHarm(12))));
    }

    static Stream<Row<?>> mySql() {
        return replicated("MySQL and MariaDB, semi-synchronous replica", MySqlPair::start);
    }

    private static Stream<Row<?>> replicated(String setup, Supplier<DatabasePair> pair) {
        Supplier<DatabaseDeployment> servers = () -> new DatabaseDeployment(pair.get());
        return Stream.of(
                new Row<>(setup, "switchover of 2 s", servers, DatabaseDeployment::switchOver, Expected.noHarm(10)),
                new Row<>(
                        setup,
                        "primary cut off with one client, promotion after 5 s",
                        servers,
                        DatabaseDeployment::promoteWhileCutOff,
                        Expected.noHarm(15).leavingConnections(STALLED_SESSIONS)));
    }
}
