// SPDX-License-Identifier: Apache-2.0
package io.polylock.bench;

import java.time.Duration;
import java.util.concurrent.locks.LockSupport;

/** Lets time pass. A single park is not enough, because it may return early. */
final class Pause {

    private Pause() {}

    static void of(Duration time) throws InterruptedException {
        until(System.nanoTime() + time.toNanos());
    }

    static void until(long due) throws InterruptedException {
        for (long left = due - System.nanoTime(); left > 0; left = due - System.nanoTime()) {
            LockSupport.parkNanos(left);
            if (Thread.interrupted()) {
                throw new InterruptedException();
            }
        }
    }
}
