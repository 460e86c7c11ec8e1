// SPDX-License-Identifier: Apache-2.0
package io.polylock.redisson;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.polylock.servers.RedisServer;
import io.polylock.tck.FaultProxy;
import io.polylock.tck.RequestReader;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.util.concurrent.atomic.AtomicInteger;

/** One address in front of a server. It can change the server for new connections, and drop requests without an error. */
final class LoadBalancer implements AutoCloseable {

    private final AtomicInteger opened = new AtomicInteger();
    private final AtomicInteger droppedRequests = new AtomicInteger();
    private final FaultProxy proxy;
    private volatile RedisServer server;
    private volatile int lastDropped;
    private volatile boolean dropsSubscriptions;

    LoadBalancer(RedisServer first) {
        server = first;
        try {
            proxy = FaultProxy.on(
                    new ServerSocket(), () -> new InetSocketAddress(server.host(), server.port()), this::reader);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    String url() {
        return "redis://127.0.0.1:" + proxy.port();
    }

    void moveTo(RedisServer next) {
        server = next;
    }

    void dropOpenConnections() {
        lastDropped = opened.get();
    }

    void dropSubscriptions() {
        dropsSubscriptions = true;
    }

    int openedConnections() {
        return opened.get();
    }

    int droppedRequests() {
        return droppedRequests.get();
    }

    private RequestReader reader() {
        int number = opened.incrementAndGet();
        byte[] bytes = new byte[16_384];
        return (in, copy) -> {
            int length = in.read(bytes);
            if (length < 0) {
                return RequestReader.Kind.END;
            }
            if (number <= lastDropped
                    || (dropsSubscriptions && new String(bytes, 0, length, ISO_8859_1).contains("SUBSCRIBE"))) {
                droppedRequests.incrementAndGet();
            } else {
                copy.write(bytes, 0, length);
            }
            return RequestReader.Kind.UPKEEP;
        };
    }

    @Override
    public void close() {
        proxy.close();
    }
}
