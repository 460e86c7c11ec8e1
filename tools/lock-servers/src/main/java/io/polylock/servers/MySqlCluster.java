// SPDX-License-Identifier: Apache-2.0
package io.polylock.servers;

import java.util.List;

/**
 * Three MariaDB or MySQL servers that commit while a majority of them is connected. The nodes have the numbers 0 to 2. The setting
 * {@code POLYLOCK_MYSQL_DRIVER} selects the subprotocol of the URLs.
 */
public sealed interface MySqlCluster extends AutoCloseable permits GaleraCluster, ReplicationGroup {

    /** The number of nodes. */
    int SIZE = 3;

    /** The URL for clients that lists all nodes, in the order of their numbers. */
    String url();

    /** The servers, in the order of their numbers. */
    List<MySqlServer> nodes();

    /** Ends the traffic between a node and the other two. Clients still reach it. Returns before any node has noticed that. */
    void cutOff(int node);

    /** The number of sessions that clients have on the nodes that run. */
    int clientSessions();

    /** Stops all servers. */
    @Override
    void close();
}
