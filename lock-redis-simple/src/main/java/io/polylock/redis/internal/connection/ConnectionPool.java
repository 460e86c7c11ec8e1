// SPDX-License-Identifier: Apache-2.0
package io.polylock.redis.internal.connection;

import io.polylock.redis.internal.script.RedisErrors;
import io.polylock.redissupport.internal.RequestFailures;
import io.polylock.spi.Deadline;
import java.time.Duration;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;

/** A pool of connections to one Redis server. Thread-safe. */
public interface ConnectionPool extends AutoCloseable {

    /** A connection that was idle for longer may be broken. It is the shortest {@code timeout} after which Redis closes one. */
    Duration LONG_IDLE = Duration.ofSeconds(1);

    /**
     * Waits for the permit to use a connection. An interrupted thread gets a free one too, because it may have to release a lock.
     *
     * @throws io.polylock.LockBackendException if the time is over, or the wait is interrupted
     */
    static void acquire(Semaphore permits, Deadline deadline, String serverName) {
        try {
            boolean takenAtOnce = Thread.currentThread().isInterrupted() && permits.tryAcquire();
            if (!takenAtOnce && !permits.tryAcquire(deadline.remainingNanos(), TimeUnit.NANOSECONDS)) {
                throw RedisErrors.allInUse(serverName);
            }
        } catch (InterruptedException e) {
            throw RequestFailures.interrupted(serverName, e);
        }
    }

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

    /**
     * Closes the idle connections, because one to the same server has just failed and they are probably broken too. Those of the
     * application stay.
     */
    default void discardIdle(RedisConnection failed) {}

    /**
     * Finds the reason why a server closed a new connection without an answer. The client of the application has connected before.
     *
     * @throws io.polylock.LockBackendException if it expects TLS, and the connections of this pool have none
     */
    default void failIfServerExpectsTls(Deadline deadline) {}

    /** The address of the server, as far as it is known, for messages. */
    String serverName();

    @Override
    void close();
}
