// SPDX-License-Identifier: Apache-2.0
package io.polylock.tck;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.polylock.tck.RequestReader.Kind;
import java.io.BufferedInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.Socket;
import java.util.Optional;

/**
 * One connection through a {@link FaultProxy}: a socket to the client and one to the server. One thread forwards the requests and
 * another one the answers. Thread-safe.
 *
 * <p>Everything that the server sends after a request counts as its answer. A fault of an answer is set before the request is
 * forwarded, so it cannot affect an earlier answer of a client that waits for all answers before it sends the next request.
 */
final class ProxyConnection {

    /** The faults of a request or of its answer. */
    enum Fault {
        CUT_REPLY,
        LOSE_REPLY,
        HOLD_REQUEST,
        HOLD_REPLY
    }

    /** Selects the fault of each message. */
    interface Faults {
        Optional<Fault> of(ProxyConnection connection, Kind kind, ByteArrayOutputStream message);
    }

    private enum Replies {
        PASS,
        HELD,
        LOST,
        CUT
    }

    private static final int CHUNK = 8_192;

    private final Socket client;
    private final Socket server;

    @GuardedBy("this")
    private Replies replies = Replies.PASS;

    @GuardedBy("this")
    private final ByteArrayOutputStream heldReplies = new ByteArrayOutputStream();

    @GuardedBy("this")
    private final ByteArrayOutputStream heldRequests = new ByteArrayOutputStream();

    @GuardedBy("this")
    private boolean holdingRequests;

    @GuardedBy("this")
    private boolean clientEnded;

    @GuardedBy("this")
    private boolean serverEnded;

    ProxyConnection(Socket client, Socket server) {
        this.client = client;
        this.server = server;
    }

    /**
     * Forwards requests until the client closes the connection. Closes only the output to the server then, so that the server still
     * receives all requests.
     */
    void forwardRequests(RequestReader reader, Faults faults) throws IOException {
        try {
            InputStream in = new BufferedInputStream(client.getInputStream());
            ByteArrayOutputStream request = new ByteArrayOutputStream();
            for (Kind kind = reader.read(in, request); kind != Kind.END; kind = reader.read(in, request)) {
                forward(kind, request, faults);
                request.reset();
            }
        } finally {
            endRequests();
        }
    }

    /** Forwards answers until the server closes the connection. Closes the client's side too, unless a fault holds the answers. */
    void forwardReplies() throws IOException {
        try {
            InputStream in = server.getInputStream();
            byte[] chunk = new byte[CHUNK];
            for (int length = in.read(chunk); length >= 0; length = in.read(chunk)) {
                answer(chunk, length);
            }
        } finally {
            endReplies();
        }
    }

    /** Returns true if the connection to the server is open. */
    synchronized boolean isOpenToServer() {
        return !serverEnded;
    }

    /** Returns true if both sides have ended. */
    synchronized boolean isClosed() {
        return clientEnded && serverEnded;
    }

    /** Forwards the held requests and answers. */
    synchronized void deliverHeld() throws IOException {
        if (holdingRequests) {
            holdingRequests = false;
            heldRequests.writeTo(server.getOutputStream());
            heldRequests.reset();
            if (clientEnded) {
                server.shutdownOutput();
            }
        }
        if (replies == Replies.HELD) {
            replies = Replies.PASS;
            heldReplies.writeTo(client.getOutputStream());
            heldReplies.reset();
            if (serverEnded) {
                close();
            }
        }
    }

    /** Resets the connection on both sides. */
    void cut() throws IOException {
        try (client;
                server) {
            client.setSoLinger(true, 0);
            server.setSoLinger(true, 0);
        }
    }

    /** Resets the connection on the client's side. Held requests can still be delivered. */
    synchronized void resetClient() throws IOException {
        clientEnded = true;
        try (client) {
            client.setSoLinger(true, 0);
        }
    }

    private void close() throws IOException {
        try (client) {
            server.close();
        }
    }

    /**
     * Forwards a request, or applies the next fault to it. Takes the fault under the monitor, because a call of {@link #deliverHeld}
     * between taking and applying it would miss the request, which would then be held for ever.
     */
    private synchronized void forward(Kind kind, ByteArrayOutputStream request, Faults faults) throws IOException {
        Optional<Fault> fault = faults.of(this, kind, request);
        if (fault.isPresent()) {
            switch (fault.get()) {
                case HOLD_REQUEST -> holdingRequests = true;
                case HOLD_REPLY -> replies = Replies.HELD;
                case LOSE_REPLY -> replies = Replies.LOST;
                case CUT_REPLY -> replies = Replies.CUT;
            }
        }
        if (holdingRequests) {
            request.writeTo(heldRequests);
        } else {
            request.writeTo(server.getOutputStream());
        }
    }

    private synchronized void answer(byte[] chunk, int length) throws IOException {
        if (clientEnded) {
            return;
        }
        switch (replies) {
            case PASS -> client.getOutputStream().write(chunk, 0, length);
            case HELD -> heldReplies.write(chunk, 0, length);
            case LOST -> {}
            case CUT -> cut();
        }
    }

    private synchronized void endRequests() throws IOException {
        clientEnded = true;
        if (serverEnded) {
            close();
        } else if (!holdingRequests) {
            server.shutdownOutput();
        }
    }

    private synchronized void endReplies() throws IOException {
        serverEnded = true;
        if (clientEnded || replies == Replies.PASS || replies == Replies.CUT) {
            close();
        }
    }
}
