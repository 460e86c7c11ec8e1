// SPDX-License-Identifier: Apache-2.0
package io.polylock.bench;

import io.polylock.DistributedLock;
import io.polylock.LockException;
import java.time.Duration;
import java.util.OptionalLong;
import java.util.concurrent.atomic.AtomicLong;

/** A platform thread that acquires and releases a free lock again and again, and measures how long that takes. Thread-safe. */
final class Bystander implements AutoCloseable {

    private static final Duration PAUSE = Duration.ofMillis(50);

    private final AtomicLong longest = new AtomicLong();
    private volatile OptionalLong callingSince = OptionalLong.empty();
    private volatile boolean closed;

    private Bystander() {}

    static Bystander start(DistributedLock lock) {
        Bystander bystander = new Bystander();
        Thread.ofPlatform().daemon().name("bystander").start(() -> bystander.repeat(lock));
        return bystander;
    }

    /** The longest time until a call succeeded. A call that has not succeeded yet counts with its time so far. */
    long longestNanos() {
        long now = System.nanoTime();
        long unfinished = now - callingSince.orElse(now);
        return Math.max(unfinished, longest.get());
    }

    private void repeat(DistributedLock lock) {
        try {
            while (!closed) {
                long since = callingSince.orElseGet(System::nanoTime);
                callingSince = OptionalLong.of(since);
                try {
                    lock.acquire(Crowd.LONG_WAIT).close();
                    longest.accumulateAndGet(System.nanoTime() - since, Math::max);
                    callingSince = OptionalLong.empty();
                } catch (LockException _) {
                    // the time goes on until a later call succeeds
                }
                Pause.of(PAUSE);
            }
        } catch (InterruptedException | IllegalStateException _) {
            // the manager has closed
        }
    }

    /** Lets the thread end after its current call. */
    @Override
    public void close() {
        closed = true;
    }
}
