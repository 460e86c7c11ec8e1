// SPDX-License-Identifier: Apache-2.0
package io.polylock.engine.internal.lease;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.polylock.engine.internal.concurrent.Interrupts;
import io.polylock.spi.LockClock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalInt;

/**
 * Orders the requests of one lease. Renewals share the permit, and a release or an extension takes it alone, so it waits for running
 * renewals. It stops waiting when the newest renewal has ended or has exceeded the usual timeout. Thread-safe.
 */
final class RequestPermit {

    private final LockClock clock;

    @GuardedBy("this")
    private final List<LockClock.Pause> waiting = new ArrayList<>();

    @GuardedBy("this")
    private boolean taken;

    @GuardedBy("this")
    private int renewals;

    @GuardedBy("this")
    private int lastShare;

    @GuardedBy("this")
    private long renewalsOverdueNanos;

    RequestPermit(LockClock clock) {
        this.clock = clock;
    }

    /** Returns the number of the share, or empty if the permit is taken. */
    synchronized OptionalInt tryShare(long usualTimeLimitNanos) {
        if (taken) {
            return OptionalInt.empty();
        }
        renewals++;
        renewalsOverdueNanos = clock.nanoTime() + usualTimeLimitNanos;
        return OptionalInt.of(++lastShare);
    }

    synchronized void endShare(int share) {
        renewals--;
        if (share == lastShare) {
            // The newest renewal has ended, so a release need not wait for older ones.
            renewalsOverdueNanos = clock.nanoTime();
        }
        waiting.forEach(LockClock.Pause::wake);
    }

    synchronized boolean tryTake() {
        if (nanosUntilFree() > 0) {
            return false;
        }
        taken = true;
        return true;
    }

    /** Waits for the permit. Returns false if it was not free in time, or a new interrupt has ended the wait. */
    boolean take(Duration longest) {
        return Interrupts.defer(() -> await(longest)).orElse(false);
    }

    private boolean await(Duration longest) throws InterruptedException {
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
