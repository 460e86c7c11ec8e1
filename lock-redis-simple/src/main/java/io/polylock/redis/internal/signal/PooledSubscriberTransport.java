// SPDX-License-Identifier: Apache-2.0
package io.polylock.redis.internal.signal;

import io.polylock.redis.internal.connection.ConnectionPool;
import io.polylock.redis.internal.connection.RedisConnection;
import io.polylock.spi.Deadline;
import java.util.function.Consumer;
import redis.clients.jedis.JedisPubSub;
import redis.clients.jedis.exceptions.JedisDataException;

/** Subscribes on a connection of a pool. The connection is closed afterwards, not returned. */
public final class PooledSubscriberTransport implements SubscriberTransport {

    private final ConnectionPool pool;

    public PooledSubscriberTransport(ConnectionPool pool) {
        this.pool = pool;
    }

    @Override
    public void subscribe(JedisPubSub subscriber, String channel, Deadline deadline, Consumer<Runnable> abort) {
        RedisConnection connection = pool.borrow(deadline);
        Consumer<RedisConnection> discard = pool::discard;
        try {
            connection.setDeadline(RedisConnection.NO_DEADLINE);
            abort.accept(connection::abort);
            subscriber.proceed(connection.connection(), channel);
        } catch (JedisDataException refusal) {
            discard = pool::discardRefused;
            throw refusal;
        } finally {
            discard.accept(connection);
        }
    }

    @Override
    public String serverName() {
        return pool.serverName();
    }

    @Override
    public void close() {
        pool.close();
    }
}
