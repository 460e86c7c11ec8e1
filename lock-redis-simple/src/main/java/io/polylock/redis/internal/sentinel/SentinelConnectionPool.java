// SPDX-License-Identifier: Apache-2.0
package io.polylock.redis.internal.sentinel;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.polylock.LockBackendException;
import io.polylock.redis.internal.connection.ConnectionPool;
import io.polylock.redis.internal.connection.DirectConnectionPool;
import io.polylock.redis.internal.connection.RedisConnection;
import io.polylock.redis.internal.script.RedisErrors;
import io.polylock.redissupport.internal.ReplyValues;
import io.polylock.spi.BackendUrl.Host;
import io.polylock.spi.Deadline;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import redis.clients.jedis.CommandArguments;
import redis.clients.jedis.Protocol.Command;
import redis.clients.jedis.exceptions.JedisDataException;
import redis.clients.jedis.exceptions.JedisException;

/**
 * Connections to the current master of a service. When the master changes, all connections to the former one are closed, also
 * those that wait for a reply, because the writes of a former master are lost.
 *
 * <p>The first connection to a server checks its ROLE, so that no request goes to a replica. The pool reports the master to
 * {@link MasterLocator#suspect} after a broken connection, also an idle one, after 60 s without requests, after a request without
 * a reply, and after an error that only a replica returns.
 *
 * <p>Thread-safe.
 */
public final class SentinelConnectionPool implements ConnectionPool {

    private final MasterLocator locator;
    private final Function<Host, DirectConnectionPool> poolFactory;

    private final Map<RedisConnection, Server> borrowed = new ConcurrentHashMap<>();

    /** Only a thread in the monitor changes it. */
    private volatile Optional<Server> current = Optional.empty();

    @GuardedBy("this")
    private boolean closed;

    /**
     * A server that is or was the master.
     *
     * @param verified whether its role was read
     */
    private record Server(Host address, DirectConnectionPool pool, AtomicBoolean verified) {}

    /**
     * Creates a pool without connecting.
     *
     * @param poolFactory creates the pool of one server
     */
    public SentinelConnectionPool(MasterLocator locator, Function<Host, DirectConnectionPool> poolFactory) {
        this.locator = locator;
        this.poolFactory = poolFactory;
        locator.addListener(this::replaceUnless);
    }

    @Override
    public RedisConnection borrow(Deadline deadline) {
        current.ifPresent(this::suspectAfterLostContact);
        Server server = server(locator.master(deadline));
        try {
            return borrow(server, deadline);
        } catch (LockBackendException e) {
            if (!mayHaveFailedOver(e)) {
                throw e;
            }
            Host master = locator.master(deadline);
            if (server.address.equals(master)) {
                // the sentinels may not have noticed the failure yet, and the server may restart without data before
                // the next request
                locator.suspect(master);
                throw e;
            }
            return borrow(server(master), deadline);
        }
    }

    /** One step, because another request would otherwise find neither the closed connection nor the suspicion. */
    private void suspectAfterLostContact(Server server) {
        synchronized (server.pool) {
            if (server.pool.hasLostContact()) {
                locator.suspect(server.address);
            }
        }
    }

    @Override
    public void release(RedisConnection connection) {
        giveBack(connection).pool.release(connection);
    }

    /** Suspects the master, because a connection is discarded after a request without a reply, or after the error of a replica. */
    @Override
    public void discard(RedisConnection connection) {
        Server server = giveBack(connection);
        server.pool.discard(connection);
        locator.suspect(server.address);
    }

    @Override
    public void discardRefused(RedisConnection connection) {
        giveBack(connection).pool.discard(connection);
    }

    @Override
    public void discardIdle(RedisConnection failed) {
        Server server = Objects.requireNonNull(borrowed.get(failed));
        server.pool.discardIdle(failed);
        locator.suspect(server.address);
    }

    @Override
    public void failIfServerExpectsTls(Deadline deadline) {
        current.ifPresent(each -> each.pool.failIfServerExpectsTls(deadline));
    }

    @Override
    public String serverName() {
        return locator.serverName();
    }

    @Override
    public synchronized void close() {
        closed = true;
        locator.close();
        current.ifPresent(server -> server.pool.close());
    }

    private Server giveBack(RedisConnection connection) {
        return Objects.requireNonNull(borrowed.remove(connection));
    }

    private RedisConnection borrow(Server server, Deadline deadline) {
        RedisConnection connection = connect(server, deadline);
        borrowed.put(connection, server);
        try {
            if (!server.verified.get() && isReplica(connection, deadline)) {
                throw RedisErrors.noConnection(serverName(), new IOException(server.address + " is a replica"));
            }
            server.verified.set(true);
            if (current.filter(server::equals)
                    .isEmpty()) { // it may have been replaced before this connection was added
                throw RedisErrors.noConnection(
                        serverName(), new IOException(server.address + " is no longer the master"));
            }
            return connection;
        } catch (RuntimeException | Error e) {
            discard(connection);
            throw e;
        }
    }

    /** Reads the role of a server once. If it becomes a replica later, it rejects every script, because each contains a write. */
    private boolean isReplica(RedisConnection connection, Deadline deadline) {
        try {
            return connection.exchange(new CommandArguments(Command.ROLE), deadline) instanceof List<?> parts
                    && !parts.isEmpty()
                    && ReplyValues.text(parts.get(0)).equals("slave");
        } catch (JedisDataException notPermitted) {
            return false;
        } catch (JedisException e) {
            throw RedisErrors.noConnection(serverName(), e);
        }
    }

    private RedisConnection connect(Server server, Deadline deadline) {
        try {
            return server.pool.borrow(deadline);
        } catch (LockBackendException e) {
            if (mayHaveFailedOver(e)) {
                locator.suspect(server.address);
            }
            throw e;
        }
    }

    private synchronized Server server(Host found) {
        Host master =
                locator.known().map(Sentinel.Master::server).orElse(found); // may have changed since the caller read it
        replaceUnless(master);
        Server server = current.orElseGet(() -> new Server(master, poolFactory.apply(master), new AtomicBoolean()));
        current = Optional.of(server);
        if (closed) {
            server.pool.close();
        }
        return server;
    }

    private synchronized void replaceUnless(Host master) {
        current.filter(server -> !server.address.equals(master)).ifPresent(former -> {
            current = Optional.empty(); // first, because a request adds its connection before it looks here
            former.pool.close();
            borrowed.keySet().forEach(RedisConnection::abort);
        });
    }

    /** Returns whether the failure to connect may mean that another server is the master now. */
    private static boolean mayHaveFailedOver(LockBackendException failure) {
        return failure.getCause() != null && !(failure.getCause() instanceof InterruptedException);
    }
}
