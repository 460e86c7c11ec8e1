// SPDX-License-Identifier: Apache-2.0
package io.polylock.simulation;

import io.polylock.DistributedLock;
import io.polylock.engine.internal.common.LockOptions;
import java.time.Duration;
import java.util.List;

/** One call of the application, from its start until it has its leases or has failed. */
final class Call {

    final Client client;
    final String title;
    final List<String> locks;
    final LockOptions terms;
    final Duration wait;
    final long start;

    /** Whether the application has cancelled or interrupted it. */
    boolean givenUp;

    long end = Long.MAX_VALUE;

    Call(Client client, String title, List<String> locks, LockOptions terms, Duration wait, long start) {
        this.client = client;
        this.title = title;
        this.locks = locks;
        this.terms = terms;
        this.wait = wait;
        this.start = start;
    }

    /** The name for the {@link Trace}. */
    String lockName() {
        return locks.size() == 1 ? locks.getFirst() : "";
    }

    DistributedLock lock() {
        return client.lock(locks.getFirst(), terms);
    }

    @Override
    public String toString() {
        return title + " " + terms.mode() + " " + locks + " within " + wait;
    }
}
