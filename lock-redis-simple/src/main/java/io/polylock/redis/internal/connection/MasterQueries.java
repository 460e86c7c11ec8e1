// SPDX-License-Identifier: Apache-2.0
package io.polylock.redis.internal.connection;

import io.polylock.spi.Deadline;
import io.polylock.spi.support.BackendThreads;
import java.time.Duration;

/** The use of time by a request that first has to ask sentinels or the nodes of a cluster for the master. */
public final class MasterQueries {

    private static final Duration LEAST_SHARE = Duration.ofMillis(50);

    private MasterQueries() {}

    /** The end of the first of equal parts of the remaining time, so that a silent server leaves time for the other parts. */
    public static Deadline share(BackendThreads threads, Deadline deadline, int parts) {
        long left = threads.remaining(deadline).toNanos();
        return threads.deadlineIn(Duration.ofNanos(Math.min(left, Math.max(left / parts, LEAST_SHARE.toNanos()))));
    }
}
