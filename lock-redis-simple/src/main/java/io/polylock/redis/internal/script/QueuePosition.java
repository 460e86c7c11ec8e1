// SPDX-License-Identifier: Apache-2.0
package io.polylock.redis.internal.script;

import io.polylock.spi.support.SignalListeners;

/**
 * The entry of this backend in the waiting list of a lock, read before a request for the lock is sent.
 *
 * @param lock the key of the lock
 * @param channel the channel on which this backend receives the release
 * @param signals the signals that it has received for the lock
 */
public record QueuePosition(String lock, String channel, SignalListeners.SignalMark signals) {

    /**
     * The command that adds the channel to the list. A backend that was signalled, but finds the lock taken again, goes to the
     * front, because it was its turn.
     */
    String pushCommand() {
        return signals.pending() ? "lpush" : "rpush";
    }
}
