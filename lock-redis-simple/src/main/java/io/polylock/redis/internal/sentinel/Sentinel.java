// SPDX-License-Identifier: Apache-2.0
package io.polylock.redis.internal.sentinel;

import io.polylock.spi.BackendUrl.Host;
import io.polylock.spi.Deadline;

/** The questions to one sentinel about a service. Thread-safe. */
public interface Sentinel extends AutoCloseable {

    /**
     * The master that a sentinel named.
     *
     * @param epoch the version of the sentinel's configuration, which grows with each failover
     */
    record Master(Host server, long epoch) {}

    /**
     * Finds the master.
     *
     * @throws io.polylock.LockBackendException if the sentinel does not name one
     */
    Master master(Deadline deadline);

    /** Returns whether the sentinel reaches a majority of the sentinels, which could elect a master. */
    boolean hasQuorum(Deadline deadline);

    @Override
    void close();
}
