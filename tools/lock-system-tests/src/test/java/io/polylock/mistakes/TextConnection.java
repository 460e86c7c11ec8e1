// SPDX-License-Identifier: Apache-2.0
package io.polylock.mistakes;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.polylock.LockBackendException.Outcome;
import io.polylock.spi.Deadline;
import java.io.BufferedInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.time.Duration;

/** A connection for a protocol of lines, with one deadline for all messages of a request. Used by one thread at a time. */
final class TextConnection implements AutoCloseable {

    private final Socket socket = new Socket();
    private final InputStream in;
    private Deadline deadline;
    private Outcome ifItFails = Outcome.NOT_APPLIED;

    TextConnection(int port, int connectMillis) throws IOException {
        deadline = Deadline.in(Duration.ofMillis(connectMillis));
        socket.connect(new InetSocketAddress(InetAddress.getLoopbackAddress(), port), connectMillis);
        socket.setTcpNoDelay(true);
        in = new BufferedInputStream(socket.getInputStream());
    }

    void begin(int timeoutMillis) {
        deadline = Deadline.in(Duration.ofMillis(timeoutMillis));
        ifItFails = Outcome.NOT_APPLIED;
    }

    /** Sends a message that changes no lock. */
    void sendRead(String message) throws IOException {
        socket.getOutputStream().write(message.getBytes(ISO_8859_1));
    }

    void sendWrite(String message) throws IOException {
        ifItFails = Outcome.UNKNOWN;
        sendRead(message);
    }

    /** Discards what has arrived so far. */
    void drain() throws IOException {
        in.skipNBytes(in.available());
    }

    Outcome outcome() {
        return ifItFails;
    }

    String line() throws IOException {
        StringBuilder line = new StringBuilder();
        for (String next = text(1); !next.equals("\n"); next = text(1)) {
            line.append(next);
        }
        return line.toString().strip();
    }

    String text(int length) throws IOException {
        socket.setSoTimeout(Math.max(1, deadline.remainingMillis()));
        byte[] bytes = in.readNBytes(length);
        if (bytes.length < length) {
            throw new EOFException("the connection has ended");
        }
        return new String(bytes, ISO_8859_1);
    }

    @Override
    public void close() {
        try {
            socket.close();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
