// SPDX-License-Identifier: Apache-2.0
package io.polylock.redissupport.internal;

import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Lock;

/** Lets one request at a time do a job that others wait for. */
public final class RequestLocks {

    private RequestLocks() {}

    /**
     * Takes a lock. An interrupted thread gets a free lock too, because it may have to release a lease.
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
}
