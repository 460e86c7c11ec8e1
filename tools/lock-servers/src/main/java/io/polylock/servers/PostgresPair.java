// SPDX-License-Identifier: Apache-2.0
package io.polylock.servers;

import java.nio.file.Path;
import java.util.List;
import java.util.function.IntUnaryOperator;
import java.util.stream.Stream;

/** A PostgreSQL primary and a synchronous standby that follows it by streaming replication. Not thread-safe. */
public final class PostgresPair implements DatabasePair {

    private final PostgresServer primary;
    private final PostgresServer standby;

    private PostgresPair(PostgresServer primary, PostgresServer standby) {
        this.primary = primary;
        this.standby = standby;
    }

    /**
     * Starts both servers.
     *
     * @throws IllegalStateException if a server does not start
     */
    public static PostgresPair start() {
        return start(IntUnaryOperator.identity());
    }

    /**
     * Starts both servers, with a proxy between them.
     *
     * @param route takes the port of the primary, and returns the port of 127.0.0.1 at which the other server reaches it
     * @throws IllegalStateException if a server does not start
     */
    public static PostgresPair start(IntUnaryOperator route) {
        PostgresServer primary = PostgresServer.start();
        try {
            primary.administer("CREATE ROLE replicator LOGIN REPLICATION");
            // The standby needs no base backup, because both servers begin with a copy of the same directory.
            PostgresServer standby = PostgresServer.start(PostgresServerOptions.DEFAULTS.with(
                    "primary_conninfo=" + replicationFrom(route.applyAsInt(primary.port()))));
            return new PostgresPair(primary, standby).synchronise();
        } catch (RuntimeException e) {
            primary.close();
            throw e;
        }
    }

    private PostgresPair synchronise() {
        try {
            primary.administer("ALTER SYSTEM SET synchronous_standby_names = '*'");
            primary.administer("SELECT pg_reload_conf()");
            primary.admin().await("SELECT sync_state FROM pg_stat_replication WHERE state = 'streaming'", "sync");
            return this;
        } catch (RuntimeException e) {
            standby.close();
            throw e;
        }
    }

    @Override
    public int primaryPort() {
        return primary.port();
    }

    @Override
    public int replicaPort() {
        return standby.port();
    }

    @Override
    public String urlAt(int port) {
        return primary.urlAt(port);
    }

    @Override
    public String urlOfBoth() {
        return primary.urlAt(List.of(primary.port(), standby.port()));
    }

    /** Shuts the primary down, and starts it again as a standby that follows no server. */
    @Override
    public void demotePrimary() {
        Path directory = primary.directory();
        primary.lifecycle().withProcess(PostgresProcess::shutDown);
        primary.kill();
        PostgresProcess.markAsStandby(directory);
        primary.restart();
        primary.admin().await("SELECT pg_is_in_recovery()", "t");
    }

    @Override
    public void cutOffPrimary() {
        primary.administer("ALTER ROLE replicator NOLOGIN");
        primary.administer("SELECT pg_terminate_backend(pid) FROM pg_stat_replication");
        primary.admin().await("SELECT count(*) FROM pg_stat_replication", "0");
    }

    @Override
    public void killPrimary() {
        primary.kill();
    }

    @Override
    public void restartPrimaryAlone() {
        primary.restart();
        primary.administer("ALTER SYSTEM RESET synchronous_standby_names");
        primary.administer("SELECT pg_reload_conf()");
        primary.admin().await("SHOW synchronous_standby_names", "");
    }

    @Override
    public void terminateReplicaConnections() {
        standby.terminateBackends();
    }

    @Override
    public void promoteReplica() {
        standby.administer("SELECT pg_promote()");
    }

    @Override
    public DatabasePair rejoinPrimary() {
        primary.restart();
        primary.administer("ALTER SYSTEM RESET synchronous_standby_names");
        primary.administer("ALTER SYSTEM SET primary_conninfo = '" + replicationFrom(standby.port()) + "'");
        primary.administer("SELECT pg_reload_conf()");
        return new PostgresPair(/* primary= */ standby, /* standby= */ primary).synchronise();
    }

    private static String replicationFrom(int port) {
        return "host=" + LocalPort.HOST + " port=" + port + " user=replicator";
    }

    @Override
    public int clientSessions() {
        String query = "SELECT count(*) FROM pg_stat_activity WHERE usename = '" + PostgresTemplate.NAME + "'";
        return Stream.of(primary, standby)
                .filter(server -> server.lifecycle().isRunning())
                .mapToInt(server -> Integer.parseInt(server.admin().ask(query)))
                .sum();
    }

    @Override
    public void close() {
        try (primary) {
            standby.close();
        }
    }
}
