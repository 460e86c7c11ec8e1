// SPDX-License-Identifier: Apache-2.0
package io.polylock.servers;

import java.time.Duration;
import java.util.List;
import java.util.UUID;

/**
 * MySQL Group Replication in single-primary mode with default timeouts, on ports of 127.0.0.1. Node 0 is the first primary. It needs
 * MySQL 8.4 in the setting {@code POLYLOCK_MYSQL_HOME}, and the test kit. Not thread-safe.
 */
public final class ReplicationGroup implements MySqlCluster {

    private static final Duration ELECTION_LIMIT = Duration.ofSeconds(60);

    @SuppressWarnings("InlineFormatString")
    private static final String ACCOUNT = """
            CREATE USER %1$s;
            GRANT REPLICATION SLAVE, CONNECTION_ADMIN, GROUP_REPLICATION_STREAM ON *.* TO %1$s;
            """;

    private final MySqlNodes nodes = new MySqlNodes();
    private final GroupNetwork network = new GroupNetwork();

    private ReplicationGroup() {}

    /**
     * Starts the nodes, and returns when all of them are online.
     *
     * @throws IllegalStateException if the installation is MariaDB, or a node does not start
     */
    public static ReplicationGroup start() {
        if (MySqlHome.find().isMariaDb()) {
            throw new IllegalStateException("Group Replication needs MySQL in " + Setting.MYSQL_HOME);
        }
        ReplicationGroup group = new ReplicationGroup();
        try {
            group.form();
            return group;
        } catch (RuntimeException e) {
            group.close();
            throw e;
        }
    }

    private void form() {
        UUID name = UUID.randomUUID();
        for (int node = 0; node < SIZE; node++) {
            network.add(nodes.add(startServer(node, name)));
        }
        for (int node = 0; node < SIZE; node++) {
            join(node);
        }
    }

    /** The communication stack {@code MYSQL} uses the port of the server. The default one would listen on all interfaces. */
    private static MySqlServer startServer(int node, UUID group) {
        return MySqlServer.start(
                "log-bin=log",
                "sync-binlog=0",
                "relay-log=relay",
                "server-id=" + (node + 1),
                "gtid-mode=ON",
                "enforce-gtid-consistency=ON",
                "report-host=" + LocalPort.HOST,
                "plugin-load-add=group_replication.so",
                "group-replication-group-name=" + group,
                "group-replication-start-on-boot=OFF",
                "group-replication-communication-stack=MYSQL");
    }

    private void join(int node) {
        MySqlServer server = nodes.get(node);
        for (int other = 0; other < SIZE; other++) {
            server.execute("SET sql_log_bin = 0; "
                    + ACCOUNT.formatted(GroupNetwork.user(other)).strip());
        }
        server.execute("""
                SET GLOBAL group_replication_local_address = '%s', GLOBAL group_replication_group_seeds = '%s',
                    GLOBAL group_replication_bootstrap_group = %s;
                START GROUP_REPLICATION USER = '%s';
                SET GLOBAL group_replication_bootstrap_group = OFF""".formatted(network.address(node), network.addresses(), node == 0, GroupNetwork.user(node)));
        server.admin()
                .await(
                        "SELECT member_state FROM performance_schema.replication_group_members WHERE member_id = @@server_uuid",
                        "ONLINE");
    }

    @Override
    public String url() {
        return nodes.url();
    }

    @Override
    public List<MySqlServer> nodes() {
        return nodes.all();
    }

    /** Drops the packets of the group. A primary then still accepts statements, and never finishes their commits. */
    @Override
    public void cutOff(int node) {
        network.cutOff(node);
    }

    /** Calls {@code group_replication_set_as_primary}, and returns when this node accepts writes. */
    public void switchOverTo(int node) {
        MySqlServer server = nodes.get(node);
        server.execute(
                "SELECT group_replication_set_as_primary('" + server.admin().ask("SELECT @@server_uuid") + "')");
        server.admin().await("SELECT @@read_only", "0");
    }

    /**
     * Waits until the other nodes have elected a primary in place of one that is cut off or killed.
     *
     * @throws IllegalStateException if none of them accepts writes within a minute
     */
    public void awaitSuccessorOf(int node) {
        List<MySqlServer> others = nodes.all().stream()
                .filter(server -> !server.equals(nodes.get(node)))
                .toList();
        if (!Await.slowlyWithin(ELECTION_LIMIT, () -> others.stream().anyMatch(ReplicationGroup::isWritable))) {
            throw new IllegalStateException("none of " + others + " has become the primary within " + ELECTION_LIMIT);
        }
    }

    private static boolean isWritable(MySqlServer server) {
        return server.admin().ask("SELECT @@read_only").equals("0");
    }

    @Override
    public int clientSessions() {
        return nodes.clientSessions();
    }

    @Override
    public void close() {
        try (network) {
            nodes.close();
        }
    }
}
