// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc;

import io.polylock.tck.FaultProxy;
import io.polylock.tck.RequestReader;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.util.concurrent.atomic.AtomicInteger;

/** A proxy on the loopback interface that can drop its connections without telling either side, and lead new ones to another server. */
public final class Firewall implements AutoCloseable {

    private final AtomicInteger drops = new AtomicInteger();
    private final AtomicInteger serverPort = new AtomicInteger();
    private final AtomicInteger opened = new AtomicInteger();
    private final AtomicInteger dropped = new AtomicInteger();
    private final FaultProxy proxy;

    private final String url;

    /** Leads to the server of a URL. */
    public Firewall(String url) throws IOException {
        this.url = url;
        leadTo(url);
        proxy = FaultProxy.on(
                new ServerSocket(),
                () -> new InetSocketAddress(InetAddress.getLoopbackAddress(), serverPort.get()),
                this::reader);
    }

    public String url() {
        return url.replace(address(url), "127.0.0.1:" + proxy.port());
    }

    /** The host and port of a URL. */
    public static String address(String url) {
        return url.split("/", -1)[2];
    }

    public void leadTo(String other) {
        serverPort.set(Integer.parseInt(address(other).split(":", -1)[1]));
    }

    /** Discards all further requests on the connections that are open now. */
    public void dropSilently() {
        drops.incrementAndGet();
    }

    /** Discards all requests on the next connection that opens, and returns its number. */
    int dropNextConnection() {
        dropped.set(opened.get() + 1);
        return dropped.get();
    }

    /** The number of the last connection. */
    int opened() {
        return opened.get();
    }

    /** Closes all connections, and accepts no more. */
    void cut() {
        proxy.close();
    }

    @Override
    public void close() {
        cut();
    }

    private RequestReader reader() {
        int dropsAtOpening = opened.incrementAndGet() == dropped.get() ? -1 : drops.get();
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
