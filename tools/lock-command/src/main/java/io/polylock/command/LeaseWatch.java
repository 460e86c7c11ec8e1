// SPDX-License-Identifier: Apache-2.0
package io.polylock.command;

import io.polylock.Lease;
import io.polylock.LossCause;
import java.time.Duration;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/** Tells how long a lease lasts. Used by one thread. */
final class LeaseWatch {

    private final Lease lease;

    private final CompletableFuture<LossCause> lost = new CompletableFuture<>();

    /** The end of the lease at the last look, on the monotonic clock. */
    private long endNanos = System.nanoTime();

    LeaseWatch(Lease lease) {
        this.lease = lease;

        lease.onLost(lost::complete);
    }

    /** Returns how long the lease lasts if it is not renewed. */
    Duration remaining() {
        return lease.remaining();
    }

    /**
     * As {@link #remaining()}. If a step of the wall clock has just cut that below a limit, the manager renews the lease at once, and this
     * method first gives it a tenth of the remaining time.
     */
    Duration remainingAfterClockStep(Duration limit) {
        Duration remaining = remaining();
        long graceNanos = Math.min(remaining.toNanos() / 10, endNanos - System.nanoTime() - limit.toNanos());
        if (remaining.compareTo(limit) < 0 && graceNanos > 0) {
            lost.thenApply(cause -> true)
                    .completeOnTimeout(false, graceNanos, TimeUnit.NANOSECONDS)
                    .join();
            remaining = remaining();
        }
        endNanos = System.nanoTime() + remaining.toNanos();
        return remaining;
    }

    /** The cause of a loss, for persons; empty if the lease is not lost. */
    Optional<String> lossCause() {
        return Optional.ofNullable(lost.getNow(null)).map(cause -> cause.name().toLowerCase(Locale.ROOT));
    }

    /** Waits for the end of a command, but not longer than the lease is held. Returns whether it has ended. */
    boolean endsWithin(CompletableFuture<?> commandEnd, Duration longest) throws InterruptedException {
        CompletableFuture<Object> either = CompletableFuture.anyOf(commandEnd, lost);
        try {
            either.get(longest.toNanos(), TimeUnit.NANOSECONDS);
        } catch (TimeoutException | ExecutionException stillRuns) {
            either.cancel(false);
        }
        return commandEnd.isDone();
    }
}
