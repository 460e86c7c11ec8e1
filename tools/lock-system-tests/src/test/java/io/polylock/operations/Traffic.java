// SPDX-License-Identifier: Apache-2.0
package io.polylock.operations;

import java.time.Duration;

/**
 * How the clients of a trial use their locks.
 *
 * @param ttl the TTL of all locks
 * @param slowdown the factor by which the clients work more slowly than usual
 */
record Traffic(Duration ttl, int slowdown) {

    /** Has the default TTL. */
    static final Traffic USUAL = new Traffic(Duration.ofSeconds(30), 1);

    /** For a quorum or a replica set, on which each call makes work for several servers. */
    static final Traffic LIGHT = new Traffic(USUAL.ttl, 4);

    /** For a procedure that takes minutes. */
    static final Traffic SPARSE = new Traffic(USUAL.ttl, 10);

    Duration paced(Duration usual) {
        return usual.multipliedBy(slowdown);
    }

    /** A little less than the validity of a lease. */
    Duration validity() {
        return ttl.minus(ttl.dividedBy(100)).minusMillis(100);
    }
}
