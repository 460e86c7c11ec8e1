// SPDX-License-Identifier: Apache-2.0
package io.polylock.redis.internal.execution;

/** The queue in which a script waits if no connection is free. */
public enum QueueKind {
    /**
     * Scripts that acquire or inspect a lock. They use only a part of the connections, because otherwise renewals and releases would
     * wait behind many requests for one contended lock.
     */
    ACQUIRE,
    /** Scripts of the holder of a lock, such as releases. */
    HOLDER,

    /** Renewals. They share the queue of the holders, except on the client of an application. */
    RENEWAL
}
