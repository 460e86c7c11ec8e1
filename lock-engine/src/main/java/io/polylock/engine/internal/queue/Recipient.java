// SPDX-License-Identifier: Apache-2.0
package io.polylock.engine.internal.queue;

import java.util.OptionalLong;

/** The call that gets a grant. For a permit, that is decided only when the store has granted it. */
@FunctionalInterface
public interface Recipient {

    /**
     * Assigns a valid grant to its call, just before the lease is created. Not called inside a monitor.
     *
     * @return the start of the call on the monotonic clock; empty if no call needs the grant any more
     */
    OptionalLong claim();

    static Recipient startedAt(long startNanos) {
        return new Call(startNanos);
    }

    /** A call that waits for itself. */
    record Call(long startNanos) implements Recipient {

        @Override
        public OptionalLong claim() {
            return OptionalLong.of(startNanos);
        }
    }
}
