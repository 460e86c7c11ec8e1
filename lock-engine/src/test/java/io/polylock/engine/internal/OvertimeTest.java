// SPDX-License-Identifier: Apache-2.0
package io.polylock.engine.internal;

import static org.assertj.core.api.Assertions.assertThat;

import io.polylock.DistributedLock;
import io.polylock.Lease;
import io.polylock.Leases;
import io.polylock.LockMode;
import io.polylock.LockTimeoutException;
import io.polylock.spi.BatchRenewal;
import io.polylock.spi.LockName;
import io.polylock.spi.LockRequest;
import io.polylock.spi.OwnerToken;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** The bounds of what a manager does for calls whose turn comes late. */
class OvertimeTest {

    private static final Duration WAIT = Duration.ofSeconds(1);

    private final EngineFixture engine = EngineFixture.withoutFeature(BatchRenewal.class);

    @AfterEach
    void close() {
        engine.close();
    }

    @Test
    void aFutureEndsWithItsOvertimeIfTheHandOverHangs() {
        Lease lease = engine.acquire();
        CompletableFuture<Lease> call = engine.lock.acquireAsync(WAIT);
        engine.clock.advance(WAIT.minusMillis(1));
        delayHandOvers(WAIT);

        var _ = lease.releaseAsync();

        assertThat(engine.clock.advanceUntil(call, Duration.ofMillis(249))).isFalse();
        engine.clock.advance(Duration.ofMillis(1));
        assertThat(call).isCompletedExceptionally();
    }

    @Test
    void theRemainingLocksOfACallHaveTheirOwnOvertime() throws Exception {
        Lease lease = engine.acquire();
        CompletableFuture<Leases> call =
                engine.clock.fork(() -> engine.manager.acquireAll(List.of(EngineFixture.NAME, "users/1"), WAIT));
        engine.clock.advance(WAIT.minusMillis(1));
        delayHandOvers(Duration.ofMillis(200));

        engine.run(lease::release);

        assertThat(engine.clock.join(call, WAIT).all()).hasSize(2);
        assertThat(lastTimeLimit()).isEqualTo(Duration.ofMillis(250));
    }

    @Test
    void theLastRequestOfASearchForAPermitHasOvertime() throws Exception {
        for (String slot : List.of("pool", "pool#permit-2")) {
            engine.otherClient.tryAcquire(
                    new LockRequest(new LockName(slot), OwnerToken.random(), "", EngineFixture.TTL, WAIT));
        }
        engine.backend.onAcquire(step -> {
            engine.blockFor(Duration.ofMillis(60));
            return step.get();
        });
        DistributedLock pool = engine.manager.lock("pool").withPermits(2);

        assertThat(engine.failureOf(() -> pool.acquire(Duration.ofMillis(100))))
                .isInstanceOf(LockTimeoutException.class);
        assertThat(lastTimeLimit()).isEqualTo(Duration.ofMillis(100));
    }

    @Test
    void shortWaitsThatEndBehindLongerOnesDoNotChangeTheOrder() throws Exception {
        Lease holder = engine.acquire();
        CompletableFuture<Lease> first = engine.startWaiter(WAIT);
        CompletableFuture<Lease> second = engine.startWaiter(WAIT);
        var _ = engine.lock.withMode(LockMode.READ).acquireAsync(WAIT);
        for (int i = 0; i < 7; i++) {
            engine.failureOf(() -> engine.lock.acquire(WAIT.dividedBy(10)));
        }
        CompletableFuture<Lease> last = engine.startWaiter(WAIT);

        engine.run(holder::release);
        engine.run(engine.clock.join(first, WAIT)::release);

        assertThat(engine.clock.join(second, WAIT).isHeld()).isTrue();
        assertThat(last).isNotDone();
    }

    private void delayHandOvers(Duration time) {
        engine.backend.onHandOver(step -> {
            engine.blockFor(time);
            return step.get();
        });
    }

    private Duration lastTimeLimit() {
        return ScriptedBackend.last(engine.backend.acquires).request().answerWithin();
    }
}
