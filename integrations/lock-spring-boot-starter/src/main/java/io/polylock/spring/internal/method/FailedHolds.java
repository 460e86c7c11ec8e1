// SPDX-License-Identifier: Apache-2.0
package io.polylock.spring.internal.method;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.time.Duration;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;

/** The locks of one method that failed calls of this process keep for their minimum hold. Thread-safe. */
public final class FailedHolds {

    /** The manager sends the release only when the minimum hold is over. */
    private static final Duration TIME_FOR_RELEASE = Duration.ofSeconds(2);

    private record Hold(Throwable failure, long endNanos) {
        boolean isOver() {
            return System.nanoTime() - endNanos >= 0;
        }
    }

    /** The oldest first. */
    @GuardedBy("this")
    private final Map<String, Hold> holds = new LinkedHashMap<>();

    public synchronized void add(String lockName, Throwable failure, long acquiredNanos, Duration minHold) {
        Iterator<Hold> oldest = holds.values().iterator();
        while (oldest.hasNext() && oldest.next().isOver()) {
            oldest.remove();
        }
        holds.remove(lockName);
        holds.put(
                lockName,
                new Hold(failure, acquiredNanos + minHold.plus(TIME_FOR_RELEASE).toNanos()));
    }

    /** Returns the failure of the call that keeps this lock. */
    public synchronized Optional<Throwable> failureOf(String lockName) {
        return Optional.ofNullable(holds.get(lockName))
                .filter(hold -> !hold.isOver())
                .map(Hold::failure);
    }
}
