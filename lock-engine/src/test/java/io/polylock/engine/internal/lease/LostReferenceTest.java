// SPDX-License-Identifier: Apache-2.0
package io.polylock.engine.internal.lease;

import static org.assertj.core.api.Assertions.assertThat;

import io.polylock.Lease;
import io.polylock.ReleaseOutcome;
import io.polylock.engine.internal.EngineFixture;
import io.polylock.engine.internal.GarbageCollection;
import io.polylock.spi.LockRequest;
import io.polylock.spi.Ownership;
import java.lang.ref.WeakReference;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/** Leases that the application lost without a release, while other calls wait for the same lock. */
class LostReferenceTest {

    private static final Duration HOUR = Duration.ofHours(1);

    @AutoClose
    private final EngineFixture engineFixture = new EngineFixture();

    @Test
    void theSubscriptionOfAQueueDoesNotKeepALeaseThatWasAcquired() throws Exception {
        LockRequest holder = engineFixture.acquireByOtherClient(HOUR);
        CompletableFuture<Lease> first = engineFixture.lock.acquireAsync(HOUR);
        engineFixture.clock.advance(Duration.ofSeconds(1));
        CompletableFuture<Lease> second = engineFixture.lock.acquireAsync(HOUR);
        engineFixture.clock.advance(Duration.ofSeconds(1));
        assertThat(engineFixture.otherClient.release(holder)).isEqualTo(Ownership.HELD);
        WeakReference<Lease> lost = new WeakReference<>(engineFixture.clock.join(first, HOUR));
        first = CompletableFuture.failedFuture(new IllegalStateException("lost"));

        GarbageCollection.assertCollected(lost);

        assertThat(engineFixture
                        .clock
                        .join(second, EngineFixture.TTL.multipliedBy(2))
                        .isHeld())
                .isTrue();
        assertThat(first).isCompletedExceptionally();
    }

    @Test
    void theSubscriptionOfAQueueDoesNotKeepALeaseThatWasHandedOver() throws Exception {
        engineFixture.acquireByOtherClient(HOUR);
        CompletableFuture<Lease> first = engineFixture.clock.fork(() -> engineFixture.lock.acquire(HOUR));
        engineFixture.clock.advance(Duration.ofSeconds(1));
        CompletableFuture<Lease> second = engineFixture.clock.fork(() -> engineFixture.lock.acquire(HOUR));
        engineFixture.clock.advance(Duration.ofSeconds(1));
        engineFixture.store.evict(EngineFixture.NAME);
        assertThat(engineFixture.run(engineFixture.acquire()::release)).isEqualTo(ReleaseOutcome.RELEASED);
        assertThat(engineFixture.backend.handOvers).hasSize(1);
        WeakReference<Lease> lost = new WeakReference<>(engineFixture.clock.join(first, HOUR));
        first = CompletableFuture.failedFuture(new IllegalStateException("lost"));

        GarbageCollection.assertCollected(lost);

        assertThat(engineFixture
                        .clock
                        .join(second, EngineFixture.TTL.multipliedBy(2))
                        .isHeld())
                .isTrue();
        assertThat(first).isCompletedExceptionally();
    }
}
