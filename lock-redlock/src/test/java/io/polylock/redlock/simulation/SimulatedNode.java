// SPDX-License-Identifier: Apache-2.0
package io.polylock.redlock.simulation;

import io.polylock.memory.MemoryLockBackend;
import io.polylock.memory.MemoryStore;
import io.polylock.spi.Inspection;
import io.polylock.spi.LockClock;
import io.polylock.spi.LockRequest;
import io.polylock.spi.QuorumMember;
import java.time.Duration;

/** A node that can stop and start again, with or without its data. Not thread-safe. */
final class SimulatedNode {

    private static final Duration ANSWER_WITHIN = Duration.ofSeconds(1);

    private final int number;
    private final MemoryStore store;
    private final MemoryLockBackend backend;
    private int stops;
    private long delayNanos;

    SimulatedNode(int number, LockClock clock) {
        this.number = number;
        this.store = MemoryStore.on(clock);
        this.backend = MemoryLockBackend.of(store);
        var _ = member().vouch(ANSWER_WITHIN);
    }

    int number() {
        return number;
    }

    /** Returns true if the owner had the lock here. */
    boolean revoke(LockRequest lease) {
        return isUp()
                && backend.feature(Inspection.class)
                        .orElseThrow()
                        .revokeIfHeldBy(lease.name(), lease.owner().toString(), ANSWER_WITHIN)
                        .isPresent();
    }

    MemoryStore store() {
        return store;
    }

    MemoryLockBackend backend() {
        return backend;
    }

    QuorumMember member() {
        return backend.feature(QuorumMember.class).orElseThrow();
    }

    boolean isUp() {
        return stops == 0;
    }

    void stop() {
        stops++;
    }

    void start() {
        stops--;
    }

    /** The additional time for each message. */
    long delayNanos() {
        return delayNanos;
    }

    void setDelay(long nanos) {
        delayNanos = nanos;
    }
}
