// SPDX-License-Identifier: Apache-2.0
package io.polylock.servers;

import java.util.ArrayList;
import java.util.List;

/** The servers of one cluster of MariaDB or MySQL. Not thread-safe. */
final class MySqlNodes implements AutoCloseable {

    private final List<MySqlServer> servers = new ArrayList<>();

    /** Adds a server, which {@link #close()} stops. */
    MySqlServer add(MySqlServer server) {
        servers.add(server);
        return server;
    }

    List<MySqlServer> all() {
        return List.copyOf(servers);
    }

    MySqlServer get(int node) {
        return servers.get(node);
    }

    /** The URL that lists all servers, in the order in which they were added. */
    String url() {
        return get(0).urlAt(servers.stream().map(MySqlServer::port).toList());
    }

    int clientSessions() {
        return servers.stream().mapToInt(MySqlServer::clientSessions).sum();
    }

    /** Stops all servers, also if that fails for one of them. */
    @Override
    public void close() {
        if (!servers.isEmpty()) {
            MySqlServer first = servers.removeFirst();
            try (first) {
                close();
            }
        }
    }
}
