// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.hosts;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.polylock.engine.internal.support.ExpiringFlag;
import io.polylock.spi.LockClock;
import java.time.Duration;

/** The statements that a primary has left without an answer since it was chosen. Thread-safe. */
final class PrimaryStalls {

    private static final Duration STALL = Duration.ofSeconds(3);

    /** Statements without an answer belong to one stall if they are at most this far apart. */
    private static final Duration STALL_GAP = Duration.ofSeconds(10);

    private final long chosenNanos;

    /** Set until a stall has lasted long enough to count. */
    private final ExpiringFlag isShort;

    private final ExpiringFlag isStalled;

    @GuardedBy("this")
    private boolean hasLasted;

    @GuardedBy("this")
    private boolean isNew;

    PrimaryStalls(LockClock clock) {
        this.chosenNanos = clock.nanoTime();
        this.isShort = new ExpiringFlag(clock);
        this.isStalled = new ExpiringFlag(clock);
    }

    /** Records an unanswered statement. One from before this primary was chosen went to another host, and is ignored. */
    synchronized void add(long sentNanos) {
        if (sentNanos - chosenNanos > 0) {
            if (!isStalled.isSet()) {
                isShort.setFor(STALL);
            }
            isStalled.setFor(STALL_GAP);
            hasLasted = !isShort.isSet();
            isNew = true;
        }
    }

    /** Whether a statement has stayed unanswered since {@link #markHandled}. */
    synchronized boolean hasNew() {
        return isNew;
    }

    synchronized void markHandled() {
        isNew = false;
    }

    /** Whether statements have stayed unanswered over several seconds, and the last one only recently. */
    synchronized boolean showStall() {
        return hasLasted && isStalled.isSet();
    }
}
