// SPDX-License-Identifier: Apache-2.0
package io.polylock.tck;

import io.polylock.internal.DurationText;
import io.polylock.spi.LockBackend;
import io.polylock.tck.ProxyConnection.Fault;
import io.polylock.tck.RequestReader.Kind;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.IntFunction;
import java.util.function.Supplier;

/**
 * A TCP proxy on the loopback interface between one client and a store. It can delay, silence and break connections, and so
 * implements the connection faults of a {@link FaultInjector} for any protocol without affecting the store:
 *
 * <pre>{@code
 * FaultInjector faults = FaultProxy.faults(
 *         () -> FaultProxy.to("db.example.com", 3306), port -> FooLockBackend.to("127.0.0.1", port));
 * }</pre>
 *
 * <p>The <em>next request</em> is the next one that contains the name of a lock of the tests, on any connection. Requests that open
 * a connection, keep it alive or subscribe to release signals always pass. If the client of {@link #faults} hashes or encodes the names, the
 * next request is its next message that differs from lock to lock. Several faults apply to one request each, in the order in
 * which they were set. Thread-safe.
 *
 * <p>The test kit has its own proxy because the rules hold one request or answer and deliver it later, which proxies for tests such
 * as Toxiproxy and netcrusher-core cannot do, and because the test kit depends on JUnit alone.
 */
public final class FaultProxy implements AutoCloseable {

    private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(10);
    private static final int CONNECT_MILLIS = 2_000;

    private final ServerSocket serverSocket;
    private final Supplier<SocketAddress> store;
    private final Supplier<RequestReader> readers;
    private final ExecutorService threads = Executors.newCachedThreadPool(FaultProxy::thread);
    private final Queue<Fault> pendingFaults = new ConcurrentLinkedQueue<>();
    private final Set<ProxyConnection> connections = ConcurrentHashMap.newKeySet();
    private final AtomicInteger lockRequests = new AtomicInteger();
    private final HiddenNames hiddenNames = new HiddenNames();
    private volatile Optional<MessageHold> messageHold = Optional.empty();

    private FaultProxy(ServerSocket serverSocket, Supplier<SocketAddress> store, Supplier<RequestReader> readers) {
        this.serverSocket = serverSocket;
        this.store = store;
        this.readers = readers;
    }

    /**
     * Creates a proxy for any protocol without TLS.
     *
     * @param host the host of the store, which need not run yet
     * @param port the port of the store
     */
    public static FaultProxy to(String host, int port) {
        try {
            return on(new ServerSocket(), () -> new InetSocketAddress(host, port), LockNameReader::new);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /**
     * Creates a proxy with a reader for its protocol.
     *
     * @param serverSocket an unbound socket, for example one that terminates TLS; the proxy binds and closes it
     * @param store returns the address of the store for each connection
     * @param readers creates a reader for each connection
     */
    public static FaultProxy on(
            ServerSocket serverSocket, Supplier<SocketAddress> store, Supplier<RequestReader> readers) {
        try {
            serverSocket.bind(new InetSocketAddress(InetAddress.getByAddress(new byte[] {127, 0, 0, 1}), 0));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        FaultProxy proxy = new FaultProxy(serverSocket, store, readers);
        proxy.start(proxy::accept);
        return proxy;
    }

    /**
     * Creates an injector with the hooks {@link FaultInjector#openWay} and {@link FaultInjector#heal}. An injector with further hooks
     * can call these two.
     *
     * @param proxies creates a proxy to the store for each client
     * @param client creates a client that connects to this port of 127.0.0.1, where its proxy listens
     */
    public static FaultInjector faults(Supplier<FaultProxy> proxies, IntFunction<LockBackend> client) {
        return new ProxyFaults(proxies, client);
    }

    /** Returns the port of 127.0.0.1 at which the client reaches the store. */
    public int port() {
        return serverSocket.getLocalPort();
    }

    HiddenNames hiddenNames() {
        return hiddenNames;
    }

    /** Returns the number of requests so far that concerned a lock. */
    int lockRequests() {
        return lockRequests.get();
    }

    /** Returns the number of connections that are open to the store. */
    public int connections() {
        return Math.toIntExact(
                connections.stream().filter(ProxyConnection::isOpenToServer).count());
    }

    /** Resets all connections. Held requests and answers are lost. The client can open new connections. */
    public void cut() {
        // A client may connect again before the loop ends, and that connection must stay open.
        List.copyOf(connections).forEach(each -> quietly(each::cut));
    }

    /** Lets the store process the next request, and breaks its connection instead of delivering the answer. */
    public void cutNextReply() {
        pendingFaults.add(Fault.CUT_REPLY);
    }

    /** Lets the store process the next request, and delivers nothing on its connection from then on, not even its end. */
    public void loseNextReply() {
        pendingFaults.add(Fault.LOSE_REPLY);
    }

    /**
     * Holds the next request, and everything that follows on its connection, until {@link #letGo} is called. The store then receives
     * it even if the client has closed the connection in the meantime.
     */
    public void holdNextRequest() {
        pendingFaults.add(Fault.HOLD_REQUEST);
    }

    /** Holds one message of the next operation, as {@link FaultInjector.Way#holdMessage} describes. */
    public FaultInjector.HeldMessage holdMessage(int number) {
        MessageHold hold = new MessageHold(number);
        List<ProxyConnection> holding =
                messageHold.flatMap(MessageHold::connection).stream().toList();
        messageHold = Optional.of(hold);
        holding.forEach(each -> quietly(each::deliverHeld));
        return hold;
    }

    /** Lets the store process the next request, and holds the answer and everything that follows on its connection. */
    public void holdNextReply() {
        pendingFaults.add(Fault.HOLD_REPLY);
    }

    /** Forwards everything that is held before it returns, and cancels holds that no request has met yet. */
    public void letGo() {
        messageHold = Optional.empty();
        pendingFaults.removeAll(List.of(Fault.HOLD_REQUEST, Fault.HOLD_REPLY));
        connections.forEach(each -> quietly(each::deliverHeld));
    }

    /** Forwards everything that is held, and cancels all faults that no request has met yet. Lost answers stay lost. */
    public void heal() {
        pendingFaults.clear();
        letGo();
    }

    boolean isClosed() {
        return serverSocket.isClosed();
    }

    /** Breaks all connections and refuses new ones. Returns when the threads of the proxy have ended. */
    @Override
    public void close() {
        synchronized (this) {
            quietly(serverSocket::close);
            cut();
            threads.shutdown();
        }
        try {
            if (!threads.awaitTermination(CLOSE_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)) {
                throw new IllegalStateException("the proxy has not ended within " + DurationText.exact(CLOSE_TIMEOUT));
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt(); // the threads end anyway
        }
    }

    private void accept() throws IOException {
        while (true) {
            Socket client = serverSocket.accept();
            Socket server = new Socket();
            ProxyConnection connection = new ProxyConnection(client, server);
            try {
                server.connect(store.get(), CONNECT_MILLIS);
                client.setTcpNoDelay(true);
                server.setTcpNoDelay(true);
                serve(connection);
            } catch (IOException storeDown) {
                quietly(connection::cut);
            }
        }
    }

    private synchronized void serve(ProxyConnection connection) throws IOException {
        if (isClosed()) {
            connection.cut();
            return;
        }
        connections.add(connection);
        start(() -> serve(connection, () -> connection.forwardRequests(readers.get(), this::faultOf)));
        start(() -> serve(connection, connection::forwardReplies));
    }

    private void serve(ProxyConnection connection, IoTask direction) throws IOException {
        try {
            direction.run();
        } finally {
            if (connection.isClosed()) {
                connections.remove(connection);
            }
        }
    }

    /** Returns the fault that applies to a message, and counts the message if it concerns a lock. */
    private Optional<Fault> faultOf(ProxyConnection connection, Kind read, ByteArrayOutputStream message) {
        Kind kind = hiddenNames.kindOf(read, message);
        if (messageHold.filter(hold -> hold.selects(connection, kind, message)).isPresent()) {
            return Optional.of(Fault.HOLD_REQUEST);
        }
        if (kind != Kind.WORK) {
            return Optional.empty();
        }
        lockRequests.incrementAndGet();
        return Optional.ofNullable(pendingFaults.poll());
    }

    interface IoTask {
        void run() throws IOException;
    }

    private void start(IoTask task) {
        threads.execute(() -> quietly(task));
    }

    private static Thread thread(Runnable work) {
        Thread thread = new Thread(work, "polylock-proxy");
        thread.setDaemon(true);
        return thread;
    }

    static void quietly(IoTask task) {
        try {
            task.run();
        } catch (IOException ended) {
            // one side has closed the connection
        }
    }
}
