// SPDX-License-Identifier: Apache-2.0
package io.polylock.soak;

import io.polylock.servers.PostgresServer;
import io.polylock.servers.RedisServer;

/**
 * A server of any store, with the faults that it supports.
 *
 * @param port the port of the server
 */
record ServerControl(int port, Runnable pause, Runnable resume, Runnable kill, Runnable restart) {

    static ServerControl of(RedisServer server) {
        return new ServerControl(server.port(), server::pause, server::resume, server::kill, server::restart);
    }

    static ServerControl of(PostgresServer server) {
        return new ServerControl(server.port(), server::pause, server::resume, server::kill, server::restart);
    }
}
