// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.postgresql;

import io.polylock.servers.PostgresServer;
import io.polylock.tck.FaultProxy;
import io.polylock.tck.RequestReader;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.util.concurrent.atomic.AtomicInteger;

/** A proxy on the loopback interface that can drop its connections without telling either side, and lead new ones to another server. */
final class Firewall implements AutoCloseable {

    private final AtomicInteger drops = new AtomicInteger();
    private final AtomicInteger serverPort = new AtomicInteger();
    private final FaultProxy proxy;

    Firewall(PostgresServer server) throws IOException {
        leadTo(server);
        proxy = FaultProxy.on(
                new ServerSocket(),
                () -> new InetSocketAddress(InetAddress.getLoopbackAddress(), serverPort.get()),
                this::reader);
    }

    String url() {
        return "jdbc:postgresql://127.0.0.1:" + proxy.port() + "/polylock?user=polylock";
    }

    void leadTo(PostgresServer server) {
        serverPort.set(server.port());
    }

    /** Discards all further requests on the connections that are open now. */
    void dropSilently() {
        drops.incrementAndGet();
    }

    @Override
    public void close() {
        proxy.close();
    }

    private RequestReader reader() {
        int dropsAtOpening = drops.get();
        byte[] chunk = new byte[8_192];
        return (in, copy) -> {
            int length = in.read(chunk);
            if (length > 0 && drops.get() == dropsAtOpening) {
                copy.write(chunk, 0, length);
            }
            return length < 0 ? RequestReader.Kind.END : RequestReader.Kind.UPKEEP;
        };
    }
}
