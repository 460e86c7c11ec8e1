// SPDX-License-Identifier: Apache-2.0
package io.polylock.operations;

import io.polylock.tck.FaultProxy;
import io.polylock.tck.RequestReader;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;

/** A port that leads each new connection to the current server, as a DNS name does. Open connections keep their server. */
final class Address implements AutoCloseable {

    private static final int CHUNK = 8_192;
    private static final InetAddress LOOPBACK = InetAddress.getLoopbackAddress();

    private final FaultProxy proxy;
    private volatile int target;

    Address(int serverPort) {
        this.target = serverPort;
        try {
            this.proxy = FaultProxy.on(
                    new ServerSocket(), () -> new InetSocketAddress(LOOPBACK, target), () -> Address::copyChunk);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static RequestReader.Kind copyChunk(InputStream in, OutputStream copy) throws IOException {
        byte[] chunk = new byte[CHUNK];
        int length = in.read(chunk);
        if (length < 0) {
            return RequestReader.Kind.END;
        }
        copy.write(chunk, 0, length);
        return RequestReader.Kind.UPKEEP;
    }

    int port() {
        return proxy.port();
    }

    /** The number of open connections through this address. */
    int connections() {
        return proxy.connections();
    }

    void moveTo(int serverPort) {
        target = serverPort;
    }

    void breakConnections() {
        proxy.cut();
    }

    /** Breaks all connections and refuses new ones. */
    @Override
    public void close() {
        proxy.close();
    }
}
