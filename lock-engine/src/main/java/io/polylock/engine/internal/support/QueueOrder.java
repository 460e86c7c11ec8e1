// SPDX-License-Identifier: Apache-2.0
package io.polylock.engine.internal.support;

/**
 * Decides from which end a queue of requests with deadlines is served. Its owner guards it.
 *
 * <p>The oldest request comes first, which loses none after a burst or a short stall. Under overload, however, each request would start just
 * before its deadline, and the store would work only for requests that are given up. So once a request has expired, the newest comes first
 * while the oldest is late.
 */
public final class QueueOrder {

    /** How much of its time a request has used. */
    public enum Age {
        FRESH,
        /** More than half. */
        LATE,
        EXPIRED;

        public static Age of(long remainingNanos, long timeNanos) {
            if (remainingNanos <= 0) {
                return EXPIRED;
            }
            return remainingNanos < timeNanos / 2 ? LATE : FRESH;
        }
    }

    private boolean isOverloaded;

    /** Starts without overload. */
    public QueueOrder() {}

    public void requestExpired() {
        isOverloaded = true;
    }

    /** The overload is over, because no request waits. */
    public void queueEmptied() {
        isOverloaded = false;
    }

    /** An expired request is taken first, because that removes it. */
    public boolean takesNewest(Age ofOldest) {
        isOverloaded |= ofOldest == Age.EXPIRED;
        return isOverloaded && ofOldest == Age.LATE;
    }
}
