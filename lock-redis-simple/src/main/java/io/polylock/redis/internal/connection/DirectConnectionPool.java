// SPDX-License-Identifier: Apache-2.0
package io.polylock.redis.internal.connection;

import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.engine.internal.support.BestEffort;
import io.polylock.redis.internal.script.RedisErrors;
import io.polylock.redis.internal.script.TlsErrors;
import io.polylock.spi.BackendUrl;
import io.polylock.spi.Deadline;
import java.io.IOException;
import java.net.Socket;
import java.time.Duration;
import java.util.Deque;
import java.util.Optional;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.concurrent.Semaphore;
import java.util.function.Predicate;
import redis.clients.jedis.CommandArguments;
import redis.clients.jedis.Connection;
import redis.clients.jedis.Protocol;
import redis.clients.jedis.exceptions.JedisConnectionException;
import redis.clients.jedis.exceptions.JedisDataException;

/**
 * The connections of a backend that was opened by URL. Replaces the pool of Jedis, which cannot keep a deadline: it connects with
 * fixed timeouts for each step, and replaces a broken connection on the caller's thread.
 */
public final class DirectConnectionPool implements ConnectionPool {

    /** Firewalls and servers drop idle connections. A request on a dropped one has an unknown outcome. */
    private static final Duration LONGEST_IDLE = Duration.ofSeconds(60);

    private final String serverName;
    private final BackendUrl.Host address;
    private final ConnectionSettings settings;
    private final Semaphore permits;
    private final Deque<Idle> idle = new ConcurrentLinkedDeque<>();
    private volatile boolean closed;

    private record DirectConnection(Connection connection, DeadlineSocket socket) implements RedisConnection {

        @Override
        public void setDeadline(Deadline deadline) {
            socket.setDeadline(deadline);
        }

        /** Closes the plain socket, because closing a TLS socket may wait for the server. */
        @Override
        public void abort() {
            BestEffort.quietly(socket::close);
        }
    }

    private record Idle(DirectConnection connection, Deadline longIdleAt, Deadline tooOldAt) {

        boolean isTooOld() {
            return tooOldAt.hasPassed();
        }

        boolean isLongIdle() {
            return longIdleAt.hasPassed();
        }

        /** An idle connection is readable only if the server or a proxy has closed it. Finding that out takes 1 ms and no request. */
        boolean wasClosed() {
            try {
                return isLongIdle() && connection.socket().isReadable();
            } catch (IOException reset) {
                return true;
            }
        }
    }

    public DirectConnectionPool(BackendUrl.Host address, ConnectionSettings settings) {
        this("Redis at " + address, address, settings);
    }

    /**
     * Creates a pool without connecting.
     *
     * @param serverName the name of the server in messages
     * @param address must have a port
     */
    public DirectConnectionPool(String serverName, BackendUrl.Host address, ConnectionSettings settings) {
        this.serverName = serverName;
        this.address = address;
        this.settings = settings;
        this.permits = new Semaphore(settings.pool(), true);
    }

    @Override
    public RedisConnection borrow(Deadline deadline) {
        if (!permits.tryAcquire()) { // a free connection is not left idle until a waiting thread has woken up
            ConnectionPool.acquire(permits, deadline, serverName);
        }
        try {
            return lastUsed().orElseGet(() -> connect(deadline));
        } catch (RuntimeException | Error e) {
            permits.release();
            throw e;
        }
    }

    @Override
    public void release(RedisConnection connection) {
        try {
            keep(new Idle((DirectConnection) connection, Deadline.in(LONG_IDLE), Deadline.in(LONGEST_IDLE)));
            Idle oldest = idle.peekLast();
            if (oldest != null && oldest.isTooOld() && take(oldest)) {
                oldest.connection.abort();
            }
        } finally {
            permits.release();
        }
    }

    /**
     * Also closes the connections that were idle for long, because a firewall may have dropped them together with this one, and
     * each would cost a request. The others stay, so that a slow server does not get many new connections.
     */
    @Override
    public void discard(RedisConnection connection) {
        try {
            connection.abort();
            closeIdle(Idle::isLongIdle);
        } finally {
            permits.release();
        }
    }

    @Override
    public void discardIdle(RedisConnection failed) {
        closeIdle(_ -> true);
    }

    @Override
    public void failIfServerExpectsTls(Deadline deadline) {
        if (settings.tls().isEmpty() && Tls.isExpected(address, deadline)) {
            throw new LockBackendException(
                    Outcome.REFUSED,
                    serverName
                            + " expects TLS on this port: the URL must begin with rediss, or valkeys, instead of redis");
        }
    }

    /** Sends a command that only reads, and returns its reply or throws an exception of Jedis. */
    public Object ask(CommandArguments command, Deadline deadline) {
        RedisConnection connection = borrow(deadline);
        try {
            Object reply = connection.exchange(command, deadline);
            release(connection);
            return reply;
        } catch (RuntimeException e) {
            discard(connection);
            throw e;
        }
    }

    /** Returns whether the connection for the next request is closed or too old, so that the server may have restarted. */
    public boolean hasLostContact() {
        Idle last = idle.peekFirst();
        if (last == null || !last.isLongIdle() || !take(last)) {
            return false;
        }
        if (last.isTooOld() || last.wasClosed()) {
            last.connection.abort();
            return true;
        }
        keep(last);
        return false;
    }

    /** Compares by identity, because the first {@code equals} of a record generates classes, which fails while the heap is full. */
    @SuppressWarnings("ReferenceEquality")
    private boolean take(Idle wanted) {
        return idle.removeIf(each -> each == wanted);
    }

    private void keep(Idle unused) {
        idle.addFirst(unused);
        if (closed) {
            closeIdle(_ -> true);
        }
    }

    private void closeIdle(Predicate<Idle> selected) {
        for (Idle each : idle.toArray(Idle[]::new)) {
            if (selected.test(each) && take(each)) {
                each.connection.abort();
            }
        }
    }

    @Override
    public String serverName() {
        return serverName;
    }

    @Override
    public void close() {
        closed = true;
        closeIdle(_ -> true);
    }

    private Optional<RedisConnection> lastUsed() {
        for (Idle each = idle.pollFirst(); each != null; each = idle.pollFirst()) {
            if (!each.isTooOld() && !each.wasClosed()) {
                return Optional.of(each.connection);
            }
            each.connection.abort();
        }
        return Optional.empty();
    }

    private RedisConnection connect(Deadline requestDeadline) {
        Deadline deadline =
                settings.connectTimeout().map(requestDeadline::within).orElse(requestDeadline);

        DeadlineSocket socket;
        try {
            socket = DeadlineSocket.connect(address, deadline);
        } catch (IOException e) {
            throw RedisErrors.noConnection(serverName, e);
        }
        try {
            Socket secured = settings.tls().isPresent() ? settings.tls().get().encrypt(socket, address) : socket;
            Handshake handshake = settings.handshake().current(deadline);
            Connection connection = new Connection(() -> secured, handshake);
            if (settings.tls().isPresent() && handshake.isEmpty()) {
                requireAccepted(connection);
            }
            return new DirectConnection(connection, socket);
        } catch (IOException | RuntimeException e) {
            BestEffort.quietly(socket::close);
            settings.tls().ifPresent(Tls::reload);
            throw RedisErrors.noConnection(serverName, e);
        }
    }

    /** Sends a PING, because with TLS 1.3 a server rejects a client certificate only after the handshake, instead of a reply. */
    private static void requireAccepted(Connection connection) throws IOException {
        try {
            connection.sendCommand(Protocol.Command.PING);
            var _ = connection.getOne();
        } catch (JedisDataException _) {
            // the user may not run PING, but the server accepted the connection
        } catch (JedisConnectionException e) {
            if (RedisErrors.isTimeout(e) || TlsErrors.reason(e).isPresent()) {
                throw e;
            }
            throw TlsErrors.closedInHandshake(e);
        }
    }
}
