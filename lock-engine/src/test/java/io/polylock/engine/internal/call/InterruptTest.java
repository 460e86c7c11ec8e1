// SPDX-License-Identifier: Apache-2.0
package io.polylock.engine.internal.call;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.polylock.Lease;
import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.ReleaseOutcome;
import io.polylock.engine.internal.EngineFixture;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

class InterruptTest {

    @AutoClose
    private final EngineFixture engineFixture = new EngineFixture();

    @AfterEach
    void checkThatTheInterruptFlagIsClear() {
        assertThat(Thread.interrupted()).isFalse();
    }

    @Test
    void anInterruptBeforeTheRequestPreventsIt() {
        Thread.currentThread().interrupt();
        assertThatThrownBy(engineFixture.lock::tryAcquire).isInstanceOf(InterruptedException.class);
        assertThat(engineFixture.backend.acquires).isEmpty();
    }

    @Test
    void aLockThatIsGrantedToAnInterruptedCallIsReleased() {
        engineFixture.backend.onAcquire(step -> {
            Thread.currentThread().interrupt();
            return step.get();
        });
        assertThatThrownBy(engineFixture.lock::tryAcquire).isInstanceOf(InterruptedException.class);
        assertThat(engineFixture.holder()).isEmpty();
    }

    @Test
    void theReleaseAfterAnInterruptRunsWithAClearInterruptFlag() {
        List<Boolean> flags = recordInterruptFlagsOfReleases();
        engineFixture.backend.onAcquire(step -> {
            Thread.currentThread().interrupt();
            return step.get();
        });
        assertThatThrownBy(engineFixture.lock::tryAcquire).isInstanceOf(InterruptedException.class);
        assertThat(flags).containsExactly(false);
    }

    @Test
    void anInterruptedRequestForAContendedLockThrowsTheInterrupt() {
        engineFixture.acquireByOtherClient(EngineFixture.TTL);
        engineFixture.backend.onAcquire(step -> {
            Thread.currentThread().interrupt();
            return step.get();
        });
        assertThatThrownBy(engineFixture.lock::tryAcquire).isInstanceOf(InterruptedException.class);
    }

    @Test
    void anInterruptedRequestWithUnknownOutcomeThrowsTheInterruptAndIsUndone() {
        engineFixture.backend.onAcquire(step -> {
            Thread.currentThread().interrupt();
            throw new LockBackendException(Outcome.UNKNOWN, "closed by interrupt after " + step.get());
        });
        assertThatThrownBy(engineFixture.lock::tryAcquire)
                .isInstanceOf(InterruptedException.class)
                .satisfies(e -> assertThat(e.getSuppressed()).hasSize(1));
        engineFixture.clock.advance(Duration.ZERO);
        assertThat(engineFixture.holder()).isEmpty();
    }

    @Test
    void anInterruptedRequestThatWasNotAppliedIsNotUndone() {
        engineFixture.backend.onAcquire(_ -> {
            Thread.currentThread().interrupt();
            throw new LockBackendException(Outcome.NOT_APPLIED, "no connection");
        });
        assertThatThrownBy(engineFixture.lock::tryAcquire).isInstanceOf(InterruptedException.class);
        engineFixture.clock.advance(EngineFixture.TTL);
        assertThat(engineFixture.backend.releases).isEmpty();
    }

    @Test
    void anInterruptDuringAPauseEndsTheWait() {
        engineFixture.acquireByOtherClient(EngineFixture.TTL);
        var waiter = engineFixture.startInterruptible(() -> engineFixture.lock.acquire(Duration.ofHours(1)));
        engineFixture.clock.advance(Duration.ofMillis(1_500));
        int requestsBefore = engineFixture.backend.acquires.size();
        waiter.interrupt();
        engineFixture.clock.advance(EngineFixture.TTL.multipliedBy(2));
        assertThatThrownBy(waiter.result()::join).hasCauseInstanceOf(InterruptedException.class);
        assertThat(engineFixture.backend.acquires).hasSize(requestsBefore);
        assertThat(engineFixture.holder()).isEmpty();
    }

    @Test
    void aReleaseClearsTheInterruptFlagAndRestoresIt() {
        Lease lease = engineFixture.acquire();
        List<Boolean> flags = recordInterruptFlagsOfReleases();
        Thread.currentThread().interrupt();
        assertThat(lease.release()).isEqualTo(ReleaseOutcome.RELEASED);
        assertThat(Thread.interrupted()).isTrue();
        assertThat(flags).containsExactly(false);
    }

    @Test
    void aReleaseKeepsAnInterruptFlagThatIsSetDuringItsRequest() {
        Lease lease = engineFixture.acquire();
        engineFixture.backend.onRelease(step -> {
            Thread.currentThread().interrupt();
            return step.get();
        });
        assertThat(lease.release()).isEqualTo(ReleaseOutcome.RELEASED);
        assertThat(Thread.interrupted()).isTrue();
    }

    @Test
    void aReleaseThatIsInterruptedDuringAPendingRenewalContinuesInTheBackground() throws Exception {
        Lease lease = engineFixture.acquire();
        engineFixture.backend.onRenew(step -> {
            engineFixture.blockFor(Duration.ofSeconds(1));
            return step.get();
        });
        engineFixture.clock.advance(Duration.ofSeconds(10));
        var flag = engineFixture.startInterruptible(() -> {
            assertThat(lease.release()).isEqualTo(ReleaseOutcome.UNKNOWN);
            return Thread.interrupted();
        });
        engineFixture.clock.advance(Duration.ZERO);
        flag.interrupt();
        assertThat(engineFixture.clock.join(flag.result(), Duration.ZERO)).isTrue();
        engineFixture.clock.advance(Duration.ofSeconds(5));
        assertThat(engineFixture.holder()).isEmpty();
    }

    private List<Boolean> recordInterruptFlagsOfReleases() {
        List<Boolean> flags = new CopyOnWriteArrayList<>();
        engineFixture.backend.onRelease(step -> {
            flags.add(Thread.currentThread().isInterrupted());
            return step.get();
        });
        return flags;
    }
}
