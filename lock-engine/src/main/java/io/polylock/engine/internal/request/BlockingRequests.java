// SPDX-License-Identifier: Apache-2.0
package io.polylock.engine.internal.request;

import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.engine.internal.common.Slot;
import io.polylock.engine.internal.concurrent.BlockingTask;
import io.polylock.engine.internal.concurrent.VirtualCallers;
import io.polylock.internal.DurationText;
import io.polylock.spi.LockClock;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;

/**
 * Sends the requests that a backend has only in a blocking form, such as extensions, while their caller waits. A platform thread sends
 * its own. Those of virtual threads take turns on threads of the manager. Thread-safe.
 */
public final class BlockingRequests {

    private final VirtualCallers callers;
    private final ServerLimiters limiters;
    private final LockClock clock;
    private final Duration answerWithin;

    /** The number of requests that have taken more than half of the timeout. */
    private final AtomicLong slowRequests = new AtomicLong();

    /** @param limiters have a thread for each place */
    public BlockingRequests(VirtualCallers callers, ServerLimiters limiters, LockClock clock, Duration answerWithin) {
        this.callers = callers;
        this.limiters = limiters;
        this.clock = clock;
        this.answerWithin = answerWithin;
    }

    public void run(Slot slot, Runnable request) {
        boolean _ = get(slot, () -> {
            request.run();
            return true;
        });
    }

    public <T> T get(Slot slot, Supplier<T> request) {
        if (!callers.mustHandOff()) {
            return request.get();
        }
        long startNanos = clock.nanoTime();
        long slowBefore = slowRequests.get();
        Executor threads = task -> limiters.execute(slot, () -> {
            task.run();
            return CompletableFuture.completedFuture(true);
        });
        return BlockingTask.run(callers, threads, () -> {
            // A long queue is no reason to fail while the store answers quickly.
            if (slowRequests.get() != slowBefore && clock.nanoTime() - startNanos >= answerWithin.toNanos()) {
                throw new LockBackendException(
                        Outcome.NOT_APPLIED,
                        "lock '" + slot.lockName() + "': the store did not answer the requests before this one within "
                                + DurationText.exact(answerWithin));
            }
            return timed(request);
        });
    }

    private <T> T timed(Supplier<T> request) {
        long sentNanos = clock.nanoTime();
        try {
            return request.get();
        } finally {
            if (clock.nanoTime() - sentNanos >= answerWithin.toNanos() / 2) {
                slowRequests.incrementAndGet();
            }
        }
    }
}
