// SPDX-License-Identifier: Apache-2.0
package io.polylock.redlock;

import io.polylock.engine.internal.support.BestEffort;
import io.polylock.servers.RedisServer;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;

/**
 * A permanent fault of the first servers of a quorum.
 *
 * @param count the number of servers with the fault
 * @param kind the fault
 * @param timer pauses and resumes slow servers
 * @param deadPorts the sockets that occupy the ports of dead servers
 */
record NodeFault(int count, Kind kind, ScheduledExecutorService timer, List<Socket> deadPorts)
        implements AutoCloseable {

    static final NodeFault NONE = NodeFault.parse("0 dead");

    private static final long PAUSE_MILLIS = 30;

    enum Kind {
        /** The server was killed. */
        DEAD,
        /** The server accepts connections and requests, and does not answer. */
        HANGS,
        /** The server has lost its data. */
        EMPTY,
        /** The server is paused for 30 ms in every 60 ms. */
        SLOW
    }

    /** Parses a number and a fault, such as {@code 2 dead}. */
    static NodeFault parse(String text) {
        String[] words = text.split(" ", 2);
        return new NodeFault(
                Integer.parseInt(words[0]),
                Kind.valueOf(words[1].toUpperCase(Locale.ROOT)),
                Executors.newSingleThreadScheduledExecutor(),
                new ArrayList<>());
    }

    int silentServers() {
        return kind == Kind.DEAD || kind == Kind.HANGS ? count : 0;
    }

    void begin(List<RedisServer> servers) {
        for (RedisServer server : servers.subList(0, count)) {
            switch (kind) {
                case DEAD -> killAndKeepPort(server);
                case HANGS -> server.pause();
                case EMPTY -> {
                    server.kill();
                    server.restartEmpty();
                }
                case SLOW -> slowDown(server);
            }
        }
    }

    /** A proxy for another node could otherwise get the port. The socket does not listen, so connections are still refused. */
    private void killAndKeepPort(RedisServer server) {
        server.kill();
        Socket socket = new Socket();
        deadPorts.add(socket);
        try {
            socket.setReuseAddress(true);
            socket.bind(new InetSocketAddress(server.host(), server.port()));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private void slowDown(RedisServer server) {
        Object unused = timer.scheduleAtFixedRate(server::pause, 0, 2 * PAUSE_MILLIS, TimeUnit.MILLISECONDS);
        unused = timer.scheduleAtFixedRate(server::resume, PAUSE_MILLIS, 2 * PAUSE_MILLIS, TimeUnit.MILLISECONDS);
    }

    /** Waits for a pause that has begun, so that no server is paused afterwards. */
    @Override
    public void close() {
        deadPorts.forEach(socket -> BestEffort.quietly(socket::close));
        timer.shutdownNow();
        try {
            if (!timer.awaitTermination(10, TimeUnit.SECONDS)) {
                throw new IllegalStateException("a server is still being paused");
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
