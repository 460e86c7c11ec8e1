// SPDX-License-Identifier: Apache-2.0
package io.polylock.redis.internal.connection;

import io.polylock.redissupport.internal.RequestFailures;
import io.polylock.spi.Deadline;
import io.polylock.spi.support.BackendThreads;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Lock;

/** The use of time by a request that first has to ask sentinels or the nodes of a cluster for the master. */
public final class MasterQueries {

    private static final Duration LEAST_SHARE = Duration.ofMillis(50);

    private MasterQueries() {}

    /**
     * Takes the lock that lets one request at a time ask. An interrupted thread gets a free lock too, because it may have to release a
     * lease.
     *
     * @throws io.polylock.LockBackendException if the time is over, or the wait is interrupted
     */
    public static void lock(Lock lock, Duration longest, String serverName) {
        try {
            if (!lock.tryLock() && !lock.tryLock(longest.toNanos(), TimeUnit.NANOSECONDS)) {
                throw RequestFailures.noTimeLeft(serverName);
            }
        } catch (InterruptedException e) {
            throw RequestFailures.interrupted(serverName, e);
        }
    }

    /** The end of the first of equal parts of the remaining time, so that a silent server leaves time for the other parts. */
    public static Deadline share(BackendThreads threads, Deadline deadline, int parts) {
        long left = threads.remaining(deadline).toNanos();
        return threads.deadlineIn(Duration.ofNanos(Math.min(left, Math.max(left / parts, LEAST_SHARE.toNanos()))));
    }
}
