// SPDX-License-Identifier: Apache-2.0
package io.polylock.operations;

import io.polylock.servers.DatabasePair;
import io.polylock.servers.MySqlPair;
import io.polylock.servers.PostgresPair;
import java.time.Duration;
import java.util.function.Function;
import java.util.function.IntUnaryOperator;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** The rows on PostgreSQL, MySQL and MariaDB. */
final class SqlRows {

    /** The busy managers have four pools of 8 and two of 4. Each has three quarters more sessions for acquire requests that it has abandoned. */
    private static final int STALLED_SESSIONS = 4 * (8 + 6) + 2 * (4 + 3);

    private static final String GALERA = "Galera, all nodes in the URL";
    private static final String GROUP = "Group Replication, all members in the URL";

    private SqlRows() {}

    static Stream<Row<?>> all() {
        return Stream.of(postgresql(), mySql(), shortGaleraRows(), longGaleraRows(), shortGroupRows(), longGroupRows())
                .flatMap(rows -> rows);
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

    private static Stream<Row<?>> replicated(String setup, Function<IntUnaryOperator, DatabasePair> routedPair) {
        String bothHosts = setup + ", both hosts in the URL";
        Supplier<DatabasePair> pair = () -> routedPair.apply(IntUnaryOperator.identity());
        Supplier<DatabaseDeployment> servers = () -> new DatabaseDeployment(pair.get());
        return Stream.of(
                new Row<>(setup, "switchover of 2 s", servers, DatabaseDeployment::switchOver, Expected.noHarm(10)),
                new Row<>(
                        setup,
                        "primary cut off with one client, promotion after 5 s",
                        servers,
                        DatabaseDeployment::promoteWhileCutOff,
                        Expected.noHarm(15).leavingConnections(STALLED_SESSIONS)),
                new Row<>(
                                setup,
                                "acknowledgements %s s late for %s s"
                                        .formatted(
                                                LaggingDeployment.LAG.toSeconds(),
                                                LaggingDeployment.LENGTH.toSeconds()),
                                () -> new LaggingDeployment(
                                        routedPair, started -> started.urlAt(started.primaryPort())),
                                (lagging, trial) -> lagging.lag(trial, LaggingDeployment.LENGTH),
                                Expected.noHarm(50))
                        .alone(),
                new Row<>(
                                bothHosts,
                                "commits stall for 4 s",
                                () -> new LaggingDeployment(routedPair, DatabasePair::urlOfBoth),
                                (lagging, trial) -> lagging.lag(trial, LaggingDeployment.LAG),
                                Expected.noHarm(15))
                        .alone(),
                new Row<>(
                                bothHosts,
                                "failover, former primary returns as a replica, failover back",
                                () -> new TwoHostsDeployment(pair.get()),
                                TwoHostsDeployment::failOverAndBack,
                                Expected.noHarm(15))
                        .alone(),
                new Row<>(
                                bothHosts,
                                "primary killed, promotion, former primary returns writable",
                                () -> new TwoHostsDeployment(pair.get()),
                                TwoHostsDeployment::failOverAndRestartFormerPrimary,
                                Expected.noHarm(15))
                        .alone());
    }

    static Stream<Row<?>> shortGaleraRows() {
        return Stream.of(new Row<>(
                        GALERA,
                        "node in use cut off",
                        GaleraDeployment::new,
                        GaleraDeployment::cutOffNodeInUse,
                        Expected.noHarm(15))
                .alone());
    }

    static Stream<Row<?>> longGaleraRows() {
        return Stream.of(new Row<>(
                        GALERA,
                        "rolling restart",
                        GaleraDeployment::new,
                        GaleraDeployment::restartOneByOne,
                        Expected.noHarm(10))
                .alone());
    }

    static Stream<Row<?>> shortGroupRows() {
        return Stream.of(new Row<>(
                        GROUP,
                        "`group_replication_set_as_primary`",
                        () -> new GroupDeployment(Traffic.LIGHT),
                        GroupDeployment::switchOver,
                        Expected.noHarm(10))
                .alone());
    }

    /** With default timeouts, a group needs more than 20 s to replace a primary. Leases with the default TTL may not survive that. */
    static Stream<Row<?>> longGroupRows() {
        String setup = GROUP + ", TTL of 60 s";
        Supplier<GroupDeployment> servers =
                () -> new GroupDeployment(new Traffic(Duration.ofSeconds(60), Traffic.LIGHT.slowdown()));
        return Stream.of(
                new Row<>(setup, "primary killed", servers, GroupDeployment::killPrimary, Expected.noHarm(35)).alone(),
                new Row<>(
                                setup,
                                "primary cut off, packets dropped",
                                servers,
                                GroupDeployment::cutOffPrimary,
                                Expected.noHarm(35).leavingConnections(STALLED_SESSIONS))
                        .alone());
    }
}
