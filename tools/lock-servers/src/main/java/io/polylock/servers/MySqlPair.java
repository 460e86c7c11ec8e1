// SPDX-License-Identifier: Apache-2.0
package io.polylock.servers;

import java.util.List;
import java.util.function.IntUnaryOperator;

/**
 * A MariaDB or MySQL primary and a semi-synchronous replica. The primary does not fall back to asynchronous replication, and makes a
 * commit visible only after the replica has received it. The settings of {@link MySqlServer} select the product. Not thread-safe.
 */
public final class MySqlPair implements DatabasePair {

    private static final String AN_HOUR_IN_MILLIS = "3600000";

    private final MySqlServer primary;
    private final MySqlServer replica;

    private MySqlPair(MySqlServer primary, MySqlServer replica) {
        this.primary = primary;
        this.replica = replica;
    }

    /**
     * Starts both servers.
     *
     * @throws IllegalStateException if a server does not start
     */
    public static MySqlPair start() {
        return start(IntUnaryOperator.identity());
    }

    /**
     * Starts both servers, with a proxy between them.
     *
     * @param route takes the port of the primary, and returns the port of 127.0.0.1 at which the other server reaches it
     * @throws IllegalStateException if a server does not start
     */
    public static MySqlPair start(IntUnaryOperator route) {
        MySqlServer primary = MySqlServer.start("log-bin=log", "server-id=1");
        try {
            int sourcePort = route.applyAsInt(primary.port());
            return new MySqlPair(primary, MySqlServer.start("log-bin=log", "server-id=2", "read-only=ON"))
                    .synchronise(sourcePort);
        } catch (RuntimeException e) {
            primary.close();
            throw e;
        }
    }

    private MySqlPair synchronise(int sourcePort) {
        try {
            primary.execute(
                    "SET sql_log_bin = 0; CREATE USER replicator; GRANT REPLICATION SLAVE ON *.* TO replicator");
            if (primary.isMariaDb()) {
                replicateMariaDb(sourcePort);
            } else {
                replicateMySql(sourcePort);
            }
            return this;
        } catch (RuntimeException e) {
            replica.close();
            throw e;
        }
    }

    private void replicateMariaDb(int sourcePort) {
        primary.execute(
                "SET GLOBAL rpl_semi_sync_master_wait_point = AFTER_SYNC, GLOBAL rpl_semi_sync_master_timeout = "
                        + AN_HOUR_IN_MILLIS + ", GLOBAL rpl_semi_sync_master_enabled = ON");
        replica.execute("SET GLOBAL rpl_semi_sync_slave_enabled = ON; CHANGE MASTER TO master_host = '" + LocalPort.HOST
                + "', master_port = " + sourcePort + ", master_user = 'replicator', master_ssl = 0; START REPLICA");
        primary.awaitStatus("Rpl_semi_sync_master_clients", "1");
    }

    private void replicateMySql(int sourcePort) {
        primary.execute("INSTALL PLUGIN rpl_semi_sync_source SONAME 'semisync_source.so';"
                + " SET GLOBAL rpl_semi_sync_source_timeout = " + AN_HOUR_IN_MILLIS
                + ", GLOBAL rpl_semi_sync_source_enabled = ON");
        replica.execute("INSTALL PLUGIN rpl_semi_sync_replica SONAME 'semisync_replica.so';"
                + " SET GLOBAL rpl_semi_sync_replica_enabled = ON; CHANGE REPLICATION SOURCE TO source_host = '"
                + LocalPort.HOST + "', source_port = " + sourcePort
                + ", source_user = 'replicator'; START REPLICA");
        primary.awaitStatus("Rpl_semi_sync_source_clients", "1");
    }

    @Override
    public int primaryPort() {
        return primary.port();
    }

    @Override
    public int replicaPort() {
        return replica.port();
    }

    @Override
    public String urlAt(int port) {
        return primary.urlAt(port);
    }

    @Override
    public String urlOfBoth() {
        return primary.urlAt(List.of(primary.port(), replica.port()));
    }

    /** Makes the primary read-only. Its sessions stay open. */
    @Override
    public void demotePrimary() {
        primary.execute("SET GLOBAL read_only = ON");
    }

    @Override
    public void cutOffPrimary() {
        replica.execute("STOP REPLICA IO_THREAD");
    }

    @Override
    public void killPrimary() {
        primary.kill();
    }

    /** The restart resets the variables of semi-synchronous replication. */
    @Override
    public void restartPrimaryAlone() {
        primary.restart();
    }

    @Override
    public void terminateReplicaConnections() {
        replica.terminateConnections();
    }

    @Override
    public void promoteReplica() {
        replica.admin()
                .await(
                        "SELECT COUNT(*) FROM information_schema.processlist WHERE state LIKE '% has read all relay log%'",
                        "1");
        replica.execute("STOP REPLICA; SET GLOBAL read_only = OFF");
    }

    @Override
    public DatabasePair rejoinPrimary() {
        primary.restart();
        demotePrimary();
        return new MySqlPair(/* primary= */ replica, /* replica= */ primary).synchronise(replica.port());
    }

    @Override
    public int clientSessions() {
        return primary.clientSessions() + replica.clientSessions();
    }

    @Override
    public void close() {
        try (primary) {
            replica.close();
        }
    }
}
