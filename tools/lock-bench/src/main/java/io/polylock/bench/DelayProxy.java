// SPDX-License-Identifier: Apache-2.0
package io.polylock.bench;

import io.polylock.spi.BackendUrl;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.SelectableChannel;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Forwards connections and delays each request, without limiting how many are under way. It shares the cores with the
 * candidates, so it has only two threads: one reads all connections and forwards replies, and one sends requests when they
 * are due.
 */
final class DelayProxy implements AutoCloseable {

    private static final Pattern HOSTS = Pattern.compile("//(?:[^/?]*@)?([^/?]+)");
    private static final int BACKLOG = 1_000;
    private static final long FULL_BUFFER_PAUSE_NANOS = 100_000;

    private final long delayNanos;
    private final Selector selector = Selector.open();
    private final ByteBuffer buffer = ByteBuffer.allocateDirect(65_536);
    private final BlockingQueue<Request> requests = new LinkedBlockingQueue<>();
    private final ExecutorService threads = Executors.newFixedThreadPool(2);

    private record Request(long due, SocketChannel server, ByteBuffer bytes) {}

    DelayProxy(Duration delay) throws IOException {
        delayNanos = delay.toNanos();
        threads.execute(this::readAll);
        threads.execute(this::sendRequests);
    }

    /** Returns a URL that reaches the same servers through this proxy. */
    String route(String url, int defaultPort) throws IOException {
        Matcher hosts = HOSTS.matcher(url);
        if (!hosts.find()) {
            throw new IllegalArgumentException("the URL of a store must name its host after //");
        }
        List<String> routed = new ArrayList<>();
        for (BackendUrl.Host host : BackendUrl.parse("tcp://" + hosts.group(1)).hosts()) {
            InetSocketAddress server =
                    new InetSocketAddress(host.name(), host.port().orElse(defaultPort));
            ServerSocketChannel listener = ServerSocketChannel.open()
                    .bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), BACKLOG);
            register(listener, SelectionKey.OP_ACCEPT, () -> accept(listener, server));
            routed.add("127.0.0.1:" + listener.socket().getLocalPort());
        }
        selector.wakeup();
        return url.substring(0, hosts.start(1)) + String.join(",", routed) + url.substring(hosts.end(1));
    }

    private void register(SelectableChannel channel, int event, Runnable handler) throws IOException {
        channel.configureBlocking(false).register(selector, event, handler);
    }

    private void readAll() {
        try (selector) {
            while (!threads.isShutdown()) {
                selector.select(key -> ((Runnable) key.attachment()).run());
            }
            selector.keys().forEach(key -> disconnect(key.channel()));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private void accept(ServerSocketChannel listener, InetSocketAddress address) {
        try {
            SocketChannel client = listener.accept();
            try {
                SocketChannel server = SocketChannel.open(address);
                forward(server, client, reply -> write(client, reply));
                forward(client, server, request -> delay(server, request));
            } catch (IOException unreachable) {
                disconnect(client);
            }
        } catch (IOException e) {
            disconnect(listener);
        }
    }

    private void forward(SocketChannel from, SocketChannel to, Consumer<ByteBuffer> sender) throws IOException {
        from.socket().setTcpNoDelay(true);
        register(from, SelectionKey.OP_READ, () -> {
            try {
                if (from.read(buffer.clear()) < 0) {
                    disconnect(from, to);
                } else {
                    sender.accept(buffer.flip());
                }
            } catch (IOException reset) {
                disconnect(from, to);
            }
        });
    }

    private void delay(SocketChannel server, ByteBuffer bytes) {
        ByteBuffer copy = ByteBuffer.allocate(bytes.remaining()).put(bytes).flip();
        requests.add(new Request(System.nanoTime() + delayNanos, server, copy));
    }

    private void sendRequests() {
        try {
            while (true) {
                Request request = requests.take();
                Pause.until(request.due);
                write(request.server, request.bytes);
            }
        } catch (InterruptedException closed) {
            Thread.currentThread().interrupt();
        }
    }

    private void write(SocketChannel to, ByteBuffer bytes) {
        try {
            while (bytes.hasRemaining() && !threads.isShutdown()) {
                if (to.write(bytes) == 0) {
                    LockSupport.parkNanos(FULL_BUFFER_PAUSE_NANOS);
                }
            }
        } catch (IOException ended) {
            // the next read of this connection closes both sides
        }
    }

    private static void disconnect(SelectableChannel... channels) {
        for (SelectableChannel channel : channels) {
            try {
                channel.close();
            } catch (IOException ended) {
                // the channel is unusable either way
            }
        }
    }

    @Override
    public void close() {
        threads.shutdownNow();
    }
}
