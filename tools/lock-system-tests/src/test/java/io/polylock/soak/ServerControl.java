// SPDX-License-Identifier: Apache-2.0
package io.polylock.soak;

import io.polylock.servers.MongoServer;
import io.polylock.servers.MySqlServer;
import io.polylock.servers.PostgresServer;
import io.polylock.servers.RedisServer;
import java.util.function.Consumer;

/**
 * A server of any store, with the faults that it supports.
 *
 * @param port the port of the server
 */
record ServerControl(int port, Runnable pause, Runnable resume, Runnable kill, Runnable restart, Runnable failOver) {

    /** A server without a replica. */
    ServerControl(int port, Runnable pause, Runnable resume, Runnable kill, Runnable restart) {
        this(port, pause, resume, kill, restart, () -> {
            throw new IllegalStateException("the server has no replica");
        });
    }

    static ServerControl of(RedisServer server) {
        return new ServerControl(server.port(), server::pause, server::resume, server::kill, server::restart);
    }

    static ServerControl of(PostgresServer server) {
        return new ServerControl(server.port(), server::pause, server::resume, server::kill, server::restart);
    }

    static ServerControl of(MySqlServer server) {
        return new ServerControl(server.port(), server::pause, server::resume, server::kill, server::restart);
    }

    static ServerControl of(MongoServer server) {
        return new ServerControl(server.port(), server::pause, server::resume, server::kill, server::restart);
    }

    ServerControl reportingKillsTo(Consumer<Period> kills) {
        Runnable reportedKill = () -> {
            long from = System.nanoTime();
            kill.run();
            kills.accept(new Period(from, System.nanoTime()));
        };
        return new ServerControl(port, pause, resume, reportedKill, restart, failOver);
    }
}
