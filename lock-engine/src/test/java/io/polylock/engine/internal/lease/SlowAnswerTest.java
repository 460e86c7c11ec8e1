// SPDX-License-Identifier: Apache-2.0
package io.polylock.engine.internal.lease;

import static org.assertj.core.api.Assertions.assertThat;

import io.polylock.DistributedLock;
import io.polylock.Lease;
import io.polylock.engine.internal.EngineFixture;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import java.util.function.Supplier;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/** The next renewal is timed from the start of a request, as the validity is, however late the answer comes. */
class SlowAnswerTest {

    private static final Duration TTL = Duration.ofSeconds(2);
    private static final Duration WAIT = Duration.ofSeconds(10);
    private static final Duration SLOW = Duration.ofMillis(1_500);

    @AutoClose
    private final EngineFixture engineFixture = new EngineFixture();

    private final DistributedLock lock = engineFixture.lock.withTtl(TTL);

    @Test
    void aSlowGrantIsRenewed() throws Exception {
        engineFixture.backend.onAcquire(firstAnswerAfter(SLOW));

        assertStaysHeld(engineFixture.run(() -> lock.acquire(WAIT)));
    }

    @Test
    void aSlowGrantOfAPermitIsRenewed() throws Exception {
        engineFixture.backend.onAcquire(firstAnswerAfter(SLOW));

        assertStaysHeld(engineFixture.run(() -> lock.withPermits(3).acquire(WAIT)));
    }

    @Test
    void aSlowGrantToAnAsynchronousCallIsRenewed() throws Exception {
        engineFixture.backend.onAcquire(firstAnswerAfter(SLOW));

        assertStaysHeld(engineFixture.clock.join(lock.acquireAsync(WAIT), WAIT));
    }

    @Test
    void aSlowHandOverIsRenewed() throws Exception {
        Lease giver = engineFixture.acquire();
        CompletableFuture<Lease> waiter = engineFixture.clock.fork(() -> lock.acquire(WAIT));
        engineFixture.clock.advance(Duration.ZERO);
        engineFixture.backend.onHandOver(firstAnswerAfter(SLOW));

        engineFixture.run(giver::release);

        assertThat(engineFixture.backend.handOvers).hasSize(1);
        assertStaysHeld(engineFixture.clock.join(waiter, WAIT));
    }

    @Test
    void aSlowExtensionIsRenewed() throws Exception {
        Lease lease = engineFixture.acquire();
        engineFixture.backend.onRenew(firstAnswerAfter(SLOW));

        engineFixture.run(() -> {
            lock.extend(lease);
            return true;
        });

        assertStaysHeld(lease);
    }

    @Test
    void aSlowRenewalDoesNotPostponeTheNextOne() {
        engineFixture.acquire();
        engineFixture.backend.onRenew(firstAnswerAfter(SLOW));

        engineFixture.clock.advance(EngineFixture.TTL);

        long first = engineFixture.backend.renewals.get(0).atNanos();
        long second = engineFixture.backend.renewals.get(1).atNanos();
        assertThat(Duration.ofNanos(second - first)).isBetween(Duration.ofSeconds(9), Duration.ofSeconds(10));
    }

    private <T> Function<Supplier<T>, T> firstAnswerAfter(Duration delay) {
        AtomicBoolean first = new AtomicBoolean(true);
        return step -> {
            T answer = step.get();
            if (first.getAndSet(false)) {
                engineFixture.blockFor(delay);
            }
            return answer;
        };
    }

    private void assertStaysHeld(Lease lease) {
        engineFixture.clock.advance(TTL.multipliedBy(5));

        assertThat(lease.isHeld()).isTrue();
    }
}
