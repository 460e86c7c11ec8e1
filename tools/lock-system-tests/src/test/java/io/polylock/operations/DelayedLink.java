// SPDX-License-Identifier: Apache-2.0
package io.polylock.operations;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.time.Duration;
import java.util.Arrays;
import java.util.Queue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.LinkedBlockingQueue;

/** A port that leads to a server with a longer round trip. Requests that follow each other are under way at the same time. */
final class DelayedLink implements AutoCloseable {

    private static final int CHUNK = 16_384;
    private static final int BACKLOG = 200;
    private static final InetAddress LOOPBACK = InetAddress.getLoopbackAddress();

    private final ExecutorService threads = Executors.newCachedThreadPool();
    private final Queue<Socket> sockets = new ConcurrentLinkedQueue<>();
    private final ServerSocket listener;
    private final int serverPort;
    private volatile Duration delay;

    /** Bytes on their way to the server. An empty chunk is the end of the connection. */
    private record Chunk(ByteBuffer bytes, long dueNanos) {}

    DelayedLink(int serverPort, Duration delay) {
        this.serverPort = serverPort;
        this.delay = delay;
        try {
            this.listener = new ServerSocket(0, BACKLOG, LOOPBACK);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        start(this::accept);
    }

    int port() {
        return listener.getLocalPort();
    }

    void delayBy(Duration newDelay) {
        delay = newDelay;
    }

    void endDelay() {
        delayBy(Duration.ZERO);
    }

    private void accept() throws IOException {
        while (!listener.isClosed()) {
            Socket client = register(listener.accept());
            Socket server = register(new Socket(LOOPBACK, serverPort));
            BlockingQueue<Chunk> underWay = new LinkedBlockingQueue<>();
            start(() -> receive(client, underWay));
            start(() -> deliver(underWay, server));
            start(() -> {
                try (client) {
                    server.getInputStream().transferTo(client.getOutputStream());
                }
            });
        }
    }

    private Socket register(Socket socket) throws IOException {
        sockets.add(socket);
        socket.setTcpNoDelay(true);
        return socket;
    }

    private void receive(Socket client, Queue<Chunk> underWay) throws IOException {
        byte[] buffer = new byte[CHUNK];
        try {
            InputStream in = client.getInputStream();
            for (int length = in.read(buffer); length > 0; length = in.read(buffer)) {
                underWay.add(
                        new Chunk(ByteBuffer.wrap(Arrays.copyOf(buffer, length)), System.nanoTime() + delay.toNanos()));
            }
        } finally {
            underWay.add(new Chunk(ByteBuffer.allocate(0), 0));
        }
    }

    private static void deliver(BlockingQueue<Chunk> underWay, Socket server) throws IOException, InterruptedException {
        try (server) {
            for (Chunk chunk = underWay.take(); chunk.bytes.hasRemaining(); chunk = underWay.take()) {
                Trial.take(Duration.ofNanos(chunk.dueNanos - System.nanoTime()));
                Channels.newChannel(server.getOutputStream()).write(chunk.bytes);
            }
        }
    }

    private interface Transfer {
        void run() throws IOException, InterruptedException;
    }

    private void start(Transfer transfer) {
        threads.execute(() -> {
            try {
                transfer.run();
            } catch (IOException | InterruptedException closed) {
                // the connection or the link has ended
            }
        });
    }

    @Override
    public void close() {
        threads.shutdownNow();
        try (listener) {
            for (Socket socket : sockets) {
                socket.close();
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
