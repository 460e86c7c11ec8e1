// SPDX-License-Identifier: Apache-2.0
package io.polylock.redis.internal.connection;

import io.polylock.spi.Deadline;
import java.time.Duration;

/** A pool of connections to one Redis server. Thread-safe. */
public interface ConnectionPool extends AutoCloseable {

    /** A connection that was idle for longer may be broken. It is the shortest {@code timeout} after which Redis closes one. */
    Duration LONG_IDLE = Duration.ofSeconds(1);

    /**
     * Takes a connection out of the pool, or opens one.
     *
     * @throws io.polylock.LockBackendException if there was none in time, or the server refused the client; nothing was sent
     */
    RedisConnection borrow(Deadline deadline);

    /** Returns a connection whose replies were all read. */
    void release(RedisConnection connection);

    /** Closes a borrowed connection that may have unread replies, without waiting for the server. */
    void discard(RedisConnection connection);

    /** Closes a borrowed connection on which the server has refused a subscription, which is no sign of a failover. */
    default void discardRefused(RedisConnection connection) {
        discard(connection);
    }

    /** Closes the idle connections, because one to the same server has just failed and they are probably broken too. */
    void discardIdle(RedisConnection failed);

    /**
     * Finds the reason why a server closed a new connection without an answer.
     *
     * @throws io.polylock.LockBackendException if it expects TLS, and the connections of this pool have none
     */
    void failIfServerExpectsTls(Deadline deadline);

    /** The address of the server, as far as it is known, for messages. */
    String place();

    @Override
    void close();
}
