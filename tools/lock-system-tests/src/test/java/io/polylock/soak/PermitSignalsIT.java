// SPDX-License-Identifier: Apache-2.0
package io.polylock.soak;

import static org.assertj.core.api.Assertions.assertThat;

import io.polylock.DistributedLock;
import io.polylock.Lease;
import io.polylock.LockManager;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Permits that are released together all signal the manager that waits longest. It needs only one of them, so its backend must pass
 * the other signals on.
 */
@Tag("failover")
class PermitSignalsIT {

    private static final int PERMITS = 3;
    private static final Duration BEFORE_SAFETY_POLL = Duration.ofSeconds(3);
    private static final Duration TIME_TO_SUBSCRIBE = Duration.ofMillis(50);

    static Stream<Supplier<SoakStore>> stores() {
        return Stream.of(SoakStore::redis, SoakStore::redisson, SoakStore::quorum, SoakStore::postgres);
    }

    @ParameterizedTest
    @MethodSource("stores")
    void permitsThatAreReleasedTogetherReachAllWaitingManagers(Supplier<SoakStore> start) throws Exception {
        try (SoakStore store = start.get();
                LockManager holder = LockManager.open(store.url());
                LockManager first = LockManager.open(store.url());
                LockManager second = LockManager.open(store.url());
                LockManager third = LockManager.open(store.url())) {
            for (int round = 0; round < 20; round++) {
                releaseAll(holder, List.of(first, second, third), store.backend() + " " + round);
            }
        }
    }

    private static void releaseAll(LockManager holder, List<LockManager> waiting, String name)
            throws InterruptedException {
        List<Lease> held = new ArrayList<>();
        while (held.size() < PERMITS) {
            held.add(lock(holder, name).acquire(Duration.ofSeconds(30)));
        }
        List<CompletableFuture<Lease>> calls = new ArrayList<>();
        for (LockManager manager : waiting) {
            calls.add(lock(manager, name).acquireAsync(Duration.ofSeconds(30)));
            LockSupport.parkNanos(TIME_TO_SUBSCRIBE.toNanos()); // A manager that is late only makes the round easier.
        }

        held.forEach(Lease::release);

        assertThat(CompletableFuture.allOf(calls.toArray(CompletableFuture<?>[]::new)))
                .as(name)
                .succeedsWithin(BEFORE_SAFETY_POLL);
        calls.forEach(call -> call.join().release());
    }

    private static DistributedLock lock(LockManager manager, String name) {
        return manager.lock(name).withPermits(PERMITS);
    }
}
