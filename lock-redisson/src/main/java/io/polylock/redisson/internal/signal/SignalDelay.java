// SPDX-License-Identifier: Apache-2.0
package io.polylock.redisson.internal.signal;

import com.google.errorprone.annotations.concurrent.GuardedBy;

/**
 * The delay between a release and the request for the lock. A release wakes all waiting managers, and without the delay a manager
 * that had the lock recently could overtake one that waits longer. Thread-safe.
 *
 * <ol>
 *   <li>When this manager releases the lock, it learns how many other managers wait.
 *   <li>Each later release serves one of them.
 *   <li>For each manager that is still ahead, this manager delays its request by 5 ms, up to 50 ms. The next release starts a new delay,
 *       so while all managers use their turns, only one of them asks.
 *   <li>After its own release it asks after 50 ms, because the others may have stopped waiting. While none of them takes the lock, it
 *       waits that long only now and then.
 * </ol>
 */
final class SignalDelay {

    private static final long MILLIS_PER_MANAGER = 5;
    private static final long LONGEST_MILLIS = 50;
    private static final int RELEASES_PER_LONG_DELAY = 16;

    @GuardedBy("this")
    private long ahead;

    @GuardedBy("this")
    private long ownReleasesInARow;

    /** @param ahead the number of managers that waited when this one released the lock last */
    SignalDelay(long ahead) {
        this.ahead = ahead;
    }

    /** Called when this manager has released the lock. Returns the delay in milliseconds if other managers have received the signal. */
    synchronized long released(long others) {
        ahead = others;
        ownReleasesInARow = others == 0 ? 0 : ownReleasesInARow + 1;
        return ownReleasesInARow % RELEASES_PER_LONG_DELAY == 1 ? LONGEST_MILLIS : 1;
    }

    /** Called when another manager has released the lock. Returns the delay in milliseconds. */
    synchronized long nextMillis() {
        ownReleasesInARow = 0;
        ahead = Math.max(0, ahead - 1);
        return Math.min(MILLIS_PER_MANAGER * ahead, LONGEST_MILLIS);
    }
}
