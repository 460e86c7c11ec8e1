// SPDX-License-Identifier: Apache-2.0
package io.polylock.command;

import io.polylock.DistributedLock;
import io.polylock.Lease;
import io.polylock.LockException;
import io.polylock.ReleaseOutcome;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.locks.LockSupport;

/**
 * A lease that ends with its minimum hold, although this process may end before. Only the TTL frees the lock then, and a
 * store never shortens it. So the first TTL fits the minimum hold, and only a command that runs longer gets the full one.
 */
final class HeldLock {

    /** Leaves time for the first request of a JVM on a busy machine. */
    private static final Duration SHORTEST_FIRST_TTL = Duration.ofSeconds(5);

    /** The lock may outlast its minimum hold by this time. */
    private static final Duration TOLERANCE = Duration.ofMillis(500);

    private final DistributedLock lock;
    private final Lease lease;
    private final Duration fullTtl;
    private final long startNanos = System.nanoTime();
    private volatile long holdEndNanos;
    private volatile Duration ttl;
    private Optional<CompletableFuture<Void>> extension = Optional.empty();

    HeldLock(DistributedLock lock, Lease lease, Duration firstTtl, Duration fullTtl, Duration minHold) {
        this.lock = lock;
        this.lease = lease;
        this.fullTtl = fullTtl;
        this.ttl = firstTtl;
        this.holdEndNanos = startNanos + minHold.toNanos();
    }

    static Duration firstTtl(Duration fullTtl, Duration minHold) {
        Duration fitting = minHold.compareTo(SHORTEST_FIRST_TTL) < 0 ? SHORTEST_FIRST_TTL : minHold;
        return minHold.isZero() || fullTtl.compareTo(fitting) < 0 ? fullTtl : fitting;
    }

    Lease lease() {
        return lease;
    }

    Duration ttl() {
        return ttl;
    }

    /** Asks for the full TTL when the first renewal is due, and again after a failure. Does not block. */
    void extendIfDue() {
        if (!ttl.equals(fullTtl)
                && System.nanoTime() - startNanos > ttl.toNanos() / 3
                && extension.map(CompletableFuture::isCompletedExceptionally).orElse(true)) {
            extension = Optional.of(CompletableFuture.runAsync(() -> {
                Duration rest = remainingHold();
                lock.withTtl(fullTtl).withMinHold(rest).extend(lease);
                holdEndNanos = System.nanoTime() + rest.toNanos();
                ttl = fullTtl;
            }));
        }
    }

    /** Releases the lease. Waits for the end of the minimum hold if the TTL in the store is longer, so for less than one TTL. */
    ReleaseOutcome releaseOnTime() {
        Duration rest = remainingHold();
        boolean outlasts = extension.isPresent() || lease.remaining().compareTo(rest.plus(TOLERANCE)) > 0;
        if (rest.isZero() || rest.compareTo(fullTtl) > 0 || !outlasts || !lease.isHeld()) {
            return lease.release();
        }
        while (!remainingHold().isZero()) {
            LockSupport.parkNanos(remainingHold().toNanos());
        }
        // A loss after the end of the command does not concern it.
        return lease.release() == ReleaseOutcome.UNKNOWN ? ReleaseOutcome.UNKNOWN : ReleaseOutcome.RELEASED;
    }

    /** Frees the lock in spite of its minimum hold, so that another machine can run a command that did not start here. */
    void releaseUnused(Messages messages) {
        try {
            if (!remainingHold().isZero()) {
                lock.withMinHold(Duration.ZERO).extend(lease);
            }
        } catch (LockException e) {
            messages.print("the lock may stay taken for its minimum hold: " + e.getMessage());
        }
        lease.release();
    }

    private Duration remainingHold() {
        return Duration.ofNanos(Math.max(0, holdEndNanos - System.nanoTime()));
    }
}
