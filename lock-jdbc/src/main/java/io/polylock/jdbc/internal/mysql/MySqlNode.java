// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.mysql;

import io.polylock.jdbc.internal.driver.LentConnection;
import io.polylock.jdbc.internal.driver.PlainSql;
import io.polylock.jdbc.internal.driver.RowMapper;
import io.polylock.jdbc.internal.hosts.Node;
import io.polylock.jdbc.internal.hosts.Node.Role;
import io.polylock.spi.LockClock;
import java.math.BigDecimal;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.AbstractMap.SimpleEntry;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Reads the role of a server. It uses SHOW, which a node of Galera also answers without its cluster. */
final class MySqlNode {

    private static final String VARIABLES = """
            SHOW VARIABLES WHERE Variable_name IN ('timestamp', 'read_only', 'hostname', 'port', 'server_id', 'server_uuid', 'server_uid',
            'wsrep_on', 'wsrep_reject_queries', 'group_replication_group_name', 'rpl_semi_sync_master_enabled',
            'rpl_semi_sync_source_enabled', 'innodb_read_only')""";

    private static final String STATUS = """
            SHOW GLOBAL STATUS WHERE Variable_name IN ('Uptime', 'wsrep_cluster_state_uuid', 'wsrep_ready', 'wsrep_local_state',
            'wsrep_cluster_conf_id', 'wsrep_incoming_addresses')""";

    private static final String SYNCED = "4";

    /** The error of a function of Group Replication on a member that is not online, or has no majority. */
    private static final int FUNCTION_REFUSED = 1123;

    private MySqlNode() {}

    static Node read(Connection connection, LockClock client) throws SQLException {
        long asked = client.nanoTime();
        Map<String, String> values = show(connection, VARIABLES);
        if (values.isEmpty()) {
            return Node.unknown(Role.PRIMARY, 0);
        }
        long micros = new BigDecimal(values.getOrDefault("timestamp", "0"))
                .movePointRight(6)
                .longValue();
        Node.Clock clock = Node.Clock.between(asked, micros, client.nanoTime());
        values.putAll(show(connection, STATUS));
        // The uptime is negative, and shown without a sign, if the clock has gone back behind the start.
        long start = micros / 1_000_000 - Long.parseUnsignedLong(values.getOrDefault("uptime", "0"));
        String server = Stream.of("hostname", "port", "server_id", "server_uuid", "server_uid")
                .map(name -> values.getOrDefault(name, ""))
                .collect(Collectors.joining(" "));
        // The readers of Aurora have only the second setting.
        boolean isWritable = Stream.of("read_only", "innodb_read_only")
                .allMatch(name -> "OFF".equals(values.getOrDefault(name, "OFF")));
        Role role = isWritable ? Role.PRIMARY : Role.FOLLOWER;
        Optional<String> cluster =
                Optional.ofNullable(values.get("group_replication_group_name")).filter(name -> !name.isEmpty());
        if (cluster.isPresent() && role == Role.PRIMARY && !hasMajority(connection)) {
            role = Role.DETACHED;
        } else if ("ON".equals(values.get("wsrep_on"))) {
            cluster = Optional.ofNullable(values.get("wsrep_cluster_state_uuid"));
            boolean canCommit = "ON".equals(values.get("wsrep_ready"))
                    && SYNCED.equals(values.get("wsrep_local_state"))
                    && "NONE".equals(values.get("wsrep_reject_queries"));
            role = canCommit ? role : Role.FOLLOWER;
        }
        String membership =
                values.getOrDefault("wsrep_cluster_conf_id", "") + values.getOrDefault("wsrep_incoming_addresses", "");
        boolean isSemiSynchronous = "ON".equals(values.get("rpl_semi_sync_master_enabled"))
                || "ON".equals(values.get("rpl_semi_sync_source_enabled"));
        return new Node(
                role,
                isSemiSynchronous ? Node.Commits.WITH_REPLICA : Node.Commits.ALONE,
                server,
                cluster,
                membership,
                start,
                0,
                clock);
    }

    static boolean isGalera(Connection connection) throws SQLException {
        return show(connection, "SHOW GLOBAL VARIABLES LIKE 'wsrep_on'").containsValue("ON");
    }

    /** The table of members would need a privilege. */
    private static boolean hasMajority(Connection connection) throws SQLException {
        try {
            PlainSql.execute(
                    LentConnection.ofDriver(connection), "SELECT group_replication_get_communication_protocol()");
            return true;
        } catch (SQLException e) {
            if (connection.isClosed()) {
                throw e;
            }
            return e.getErrorCode() != FUNCTION_REFUSED;
        }
    }

    static Map<String, String> show(Connection connection, String command) throws SQLException {
        RowMapper<Map.Entry<String, String>> variable =
                row -> new SimpleEntry<>(row.getString(1).toLowerCase(Locale.ROOT), row.getString(2));
        Map<String, String> values = new HashMap<>();
        PlainSql.queryIfOffered(connection, command, variable)
                .forEach(each -> values.put(each.getKey(), each.getValue()));
        return values;
    }
}
