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

    LeaseWatch(Lease lease) {
        this.lease = lease;

        lease.onLost(lost::complete);
    }

    /** Returns how long the lease lasts if it is not renewed. */
    Duration remaining() {
        return lease.remaining();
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
