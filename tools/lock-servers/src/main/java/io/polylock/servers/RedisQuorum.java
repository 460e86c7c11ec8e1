// SPDX-License-Identifier: Apache-2.0
package io.polylock.servers;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;

/**
 * Starts independent Redis servers for a quorum. They end with {@link #close()}, or with the JVM, like every {@link
 * RedisServer}. Thread-safe.
 */
public final class RedisQuorum implements LockServer {

    private final List<RedisServer> servers;

    private RedisQuorum(List<RedisServer> servers) {
        this.servers = List.copyOf(servers);
    }

    /**
     * Starts this number of servers.
     *
     * @throws IllegalStateException if a server does not start
     */
    public static RedisQuorum start(int count) {
        return start(count, RedisServerOptions.DEFAULTS);
    }

    /**
     * Starts this number of servers with these options, which must require no login.
     *
     * @throws IllegalStateException if a server does not start
     */
    public static RedisQuorum start(int count, RedisServerOptions options) {
        List<RedisServer> servers = new ArrayList<>();
        boolean complete = false;
        try {
            while (servers.size() < count) {
                servers.add(RedisServer.start(options));
            }
            complete = true;
            return new RedisQuorum(servers);
        } finally {
            if (!complete) {
                servers.forEach(RedisServer::close);
            }
        }
    }

    /** The servers, in the order of the URL. */
    public List<RedisServer> servers() {
        return servers;
    }

    @Override
    public String url() {
        return "redlock://"
                + servers.stream()
                        .map(server -> server.host() + ":" + server.port())
                        .collect(Collectors.joining(","));
    }

    @Override
    public void close() {
        servers.forEach(RedisServer::close);
    }

    @Override
    public String toString() {
        return url();
    }
}
