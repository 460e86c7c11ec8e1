// SPDX-License-Identifier: Apache-2.0
package io.polylock.redis.internal.execution;

import java.time.Duration;
import java.util.Optional;

/** The reply to a script that was sent or queued. For one thread at a time. */
public interface PendingReply {

    /**
     * Returns the reply, or empty if it did not arrive within the given time and the deadline has not passed.
     *
     * @throws io.polylock.LockBackendException if the request has failed
     */
    Optional<Object> reply(Duration longest);
}
