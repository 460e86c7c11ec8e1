// SPDX-License-Identifier: Apache-2.0
package io.polylock.redis.internal.connection;

import io.polylock.LockBackendException;
import io.polylock.spi.Deadline;
import io.polylock.spi.support.BackendThreads;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.commons.pool2.impl.GenericObjectPoolConfig;
import redis.clients.jedis.Connection;
import redis.clients.jedis.util.Pool;

/**
 * The connections for renewals on the application's Jedis client. The factory of the client opens them, but they stay outside its pool:
 * a virtual thread keeps its connection, and its place in the line for the lock of that pool, while it waits for a carrier. The
 * application's pool serves a renewal only before the backend has reached the server, or if no connection opens in half of the time.
 * Thread-safe.
 */
public final class RenewalConnections implements ConnectionPool {

    /** The second connection serves a renewal that repeats an overdue one. */
    public static final int SIZE = 2;

    private final BackendThreads threads;
    private final JedisConnectionPool application;
    private final Pool<Connection> opened;
    private final JedisConnectionPool own;
    private final Set<RedisConnection> ofApplication = ConcurrentHashMap.newKeySet();

    /** Does not connect. */
    public RenewalConnections(BackendThreads threads, JedisConnectionPool application) {
        GenericObjectPoolConfig<Connection> config = new GenericObjectPoolConfig<>();
        config.setMaxTotal(SIZE);
        config.setJmxEnabled(false);
        this.threads = threads;
        this.application = application;
        this.opened = new Pool<>(application.factory(), config);
        this.own = application.onSameServer(opened);
    }

    @Override
    public RedisConnection borrow(Deadline deadline) {
        if (application.isInUse()) {
            try {
                RedisConnection connection = own.borrow(deadline.share(2, Duration.ZERO));
                connection.setDeadline(deadline);
                return connection;
            } catch (LockBackendException e) {
                if (deadline.hasPassed() || opened.isClosed()) {
                    throw e;
                }
            }
        }
        RedisConnection connection = application.borrow(deadline);
        ofApplication.add(connection);
        return connection;
    }

    @Override
    public void release(RedisConnection connection) {
        takeLender(connection).release(connection);
    }

    @Override
    public void discard(RedisConnection connection) {
        takeLender(connection).discard(connection);
    }

    @Override
    public String serverName() {
        return application.serverName();
    }

    /** Closing a connection with TLS waits for the server. */
    @Override
    public void close() {
        if (opened.getNumIdle() == 0 || !threads.tryCleanUp("close", opened::close)) {
            opened.close();
        }
    }

    private ConnectionPool takeLender(RedisConnection connection) {
        return ofApplication.remove(connection) ? application : own;
    }
}
