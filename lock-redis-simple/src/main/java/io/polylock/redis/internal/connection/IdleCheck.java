// SPDX-License-Identifier: Apache-2.0
package io.polylock.redis.internal.connection;

import io.polylock.LockBackendException;
import io.polylock.spi.Deadline;
import io.polylock.spi.LockClock;
import java.time.Duration;
import java.util.Collections;
import java.util.Map;
import java.util.WeakHashMap;
import java.util.concurrent.atomic.AtomicLong;
import redis.clients.jedis.Connection;

/**
 * Tests a connection of the application's pool that the backend has not used for long, before a request is sent on it. The test
 * needs a round trip, because the client does not give access to the socket. Thread-safe.
 */
final class IdleCheck {

    private static final Duration LEAST_TIME_LIMIT = Duration.ofMillis(250);

    /** With less time than this, the test could make a request fail on a healthy connection. */
    private static final int LEAST_ROUND_TRIPS = 4;

    private final LockClock clock;
    private final Map<Connection, Long> lastUseNanos = Collections.synchronizedMap(new WeakHashMap<>());
    private final AtomicLong shortestRoundTripNanos = new AtomicLong(Long.MAX_VALUE);

    enum Result {
        USABLE,
        /** The replies are not the expected ones. */
        UNFIT,
        /** The connection is closed or silent. */
        BROKEN
    }

    IdleCheck(LockClock clock) {
        this.clock = clock;
    }

    void used(Connection connection) {
        lastUseNanos.put(connection, clock.nanoTime());
    }

    void roundTripEnded(long startNanos) {
        shortestRoundTripNanos.accumulateAndGet(clock.nanoTime() - startNanos, Math::min);
    }

    Result run(SharedRedisConnection connection, Deadline deadline) {
        long start = clock.nanoTime();
        Long lastUse = lastUseNanos.get(connection.connection());
        boolean isRecent = lastUse != null && start - lastUse <= ConnectionPool.LONG_IDLE.toNanos();
        if (isRecent || deadline.remainingNanos() / LEAST_ROUND_TRIPS < shortestRoundTripNanos.get()) {
            return Result.USABLE;
        }
        try {
            connection.setDeadline(deadline.share(2, LEAST_TIME_LIMIT));
            if (!connection.verifyInAdvance()) {
                return Result.UNFIT;
            }
            roundTripEnded(start);
            return Result.USABLE;
        } catch (LockBackendException notSelected) {
            return Result.UNFIT;
        } catch (RuntimeException noAnswer) {
            return Result.BROKEN;
        } finally {
            connection.setDeadline(deadline);
        }
    }
}
