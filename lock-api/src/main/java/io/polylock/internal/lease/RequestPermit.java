// SPDX-License-Identifier: Apache-2.0
package io.polylock.internal.lease;

import io.polylock.spi.LockClock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/**
 * Orders the requests of one lease. Renewals share the permit. A release or an extension takes it alone, so that it overtakes no renewal,
 * except one that has had no answer for the usual time limit. Thread-safe.
 */
final class RequestPermit {

    private final LockClock clock;
    private final List<LockClock.Pause> waiting = new ArrayList<>();
    private boolean taken;
    private int renewals;
    private long renewalsOverdueNanos;

    RequestPermit(LockClock clock) {
        this.clock = clock;
    }

    synchronized boolean tryShare(long usualTimeLimitNanos) {
        if (taken) {
            return false;
        }
        renewals++;
        renewalsOverdueNanos = clock.nanoTime() + usualTimeLimitNanos;
        return true;
    }

    synchronized void endShare() {
        renewals--;
        waiting.forEach(LockClock.Pause::wake);
    }

    synchronized boolean tryTake() {
        if (nanosUntilFree() > 0) {
            return false;
        }
        taken = true;
        return true;
    }

    /** Waits for the permit. Returns false if it was not free in time. */
    boolean take(Duration longest) throws InterruptedException {
        long start = clock.nanoTime();
        LockClock.Pause pause = clock.newPause();
        synchronized (this) {
            waiting.add(pause);
        }
        try {
            while (!tryTake()) {
                long remaining = longest.toNanos() - (clock.nanoTime() - start);
                if (remaining <= 0) {
                    return tryTake();
                }
                pause.await(Duration.ofNanos(Math.min(remaining, nanosUntilFree())));
            }
            return true;
        } finally {
            synchronized (this) {
                waiting.remove(pause);
            }
        }
    }

    synchronized void giveBack() {
        taken = false;
        waiting.forEach(LockClock.Pause::wake);
    }

    private synchronized long nanosUntilFree() {
        if (taken) {
            return Long.MAX_VALUE;
        }
        return renewals == 0 ? 0 : Math.max(0, renewalsOverdueNanos - clock.nanoTime());
    }
}
