// SPDX-License-Identifier: Apache-2.0
package io.polylock.redisson.internal.signal;

import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.redisson.internal.execution.ScriptExecutor;
import io.polylock.redisson.internal.script.LockScripts;
import io.polylock.redisson.internal.script.ScriptCalls;
import io.polylock.spi.Deadline;
import io.polylock.spi.LockName;

/**
 * Finds out whether the user may subscribe to the channel of a lock. Redisson does not pass a refusal of the server on: it waits
 * until its timeout, and holds back subscriptions to some other channels meanwhile. So after a subscription has failed, a script
 * checks each channel first, until the user turns out to have all of them. Thread-safe.
 */
final class ChannelPermission {

    private final ScriptCalls calls;
    private final ScriptExecutor executor;
    private volatile boolean inDoubt;

    ChannelPermission(ScriptCalls calls, ScriptExecutor executor) {
        this.calls = calls;
        this.executor = executor;
    }

    void subscriptionFailed() {
        inDoubt = true;
    }

    /** Throws if the server is known to refuse the subscription. */
    void require(LockName name, Deadline deadline) {
        if (!inDoubt) {
            return;
        }
        Object reply = executor.run(calls.checkChannel(name), deadline);
        if (reply.equals(LockScripts.CHANNEL_FORBIDDEN)) {
            throw new LockBackendException(
                    Outcome.REFUSED,
                    executor.serverName() + " does not permit this user to subscribe to the releases of a lock; permit"
                            + " +@pubsub and &redisson_lock__channel:*");
        }
        inDoubt = !reply.equals(LockScripts.ALL_CHANNELS_PERMITTED);
    }
}
