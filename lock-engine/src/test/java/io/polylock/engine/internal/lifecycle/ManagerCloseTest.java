// SPDX-License-Identifier: Apache-2.0
package io.polylock.engine.internal.lifecycle;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.polylock.Lease;
import io.polylock.LeaseLostException;
import io.polylock.LockManager;
import io.polylock.LossCause;
import io.polylock.ManagerOptions;
import io.polylock.engine.internal.EngineFixture;
import io.polylock.engine.internal.GarbageCollection;
import io.polylock.engine.internal.ScriptedBackend;
import io.polylock.memory.MemoryLockBackend;
import io.polylock.spi.LockClock;
import io.polylock.spi.Ownership;
import java.lang.ref.WeakReference;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

class ManagerCloseTest {

    @AutoClose
    private final EngineFixture engineFixture = new EngineFixture();

    private CompletableFuture<Long> startClosing() {
        return engineFixture.clock.fork(() -> {
            engineFixture.manager.close();
            return engineFixture.clock.nanoTime();
        });
    }

    @Test
    void closesTheBackendOnce() throws Exception {
        engineFixture.clock.join(startClosing(), Duration.ZERO);
        engineFixture.clock.join(startClosing(), Duration.ZERO);
        assertThat(engineFixture.backend.closeCalls).hasValue(1);
    }

    @Test
    void aClosedManagerRefusesCalls() throws Exception {
        engineFixture.clock.join(startClosing(), Duration.ZERO);
        assertThatThrownBy(engineFixture.lock::tryAcquire).isInstanceOf(IllegalStateException.class);
        assertThatThrownBy(() -> engineFixture.lock.acquire(Duration.ZERO)).isInstanceOf(IllegalStateException.class);
        assertThat(engineFixture.backend.acquires).isEmpty();
    }

    @Test
    void aClosingManagerRefusesNewCalls() {
        engineFixture.acquire();
        var done = startClosing();
        engineFixture.clock.advance(Duration.ZERO);
        assertThat(done).isNotDone();
        assertThatThrownBy(engineFixture.lock::tryAcquire).isInstanceOf(IllegalStateException.class);
    }

    @Test
    void closingFailsWaitersAtOnce() throws Exception {
        engineFixture.acquireByOtherClient(EngineFixture.TTL);
        var waiter = engineFixture.clock.fork(() -> engineFixture.lock.acquire(Duration.ofHours(1)));
        engineFixture.clock.advance(Duration.ofSeconds(5));
        int requestsBefore = engineFixture.backend.acquires.size();
        engineFixture.clock.join(startClosing(), Duration.ZERO);
        assertThat(waiter).isCompletedExceptionally();
        assertThatThrownBy(waiter::join).hasCauseInstanceOf(IllegalStateException.class);
        assertThat(engineFixture.backend.acquires).hasSize(requestsBefore);
    }

    @Test
    void closingEndsWhenTheLastLeaseIsReleased() throws Exception {
        Lease lease = engineFixture.acquire();
        var done = startClosing();
        engineFixture.clock.advance(Duration.ofSeconds(3));
        assertThat(done).isNotDone();
        lease.close();
        assertThat(engineFixture.clock.join(done, Duration.ZERO))
                .isEqualTo(Duration.ofSeconds(3).toNanos());
    }

    @Test
    void closingDoesNotWaitForALeaseWithoutReferences() throws Exception {
        GarbageCollection.assertCollected(new WeakReference<>(engineFixture
                .lock
                .withTtl(Duration.ofHours(1))
                .withoutRenewal()
                .tryAcquire()
                .orElseThrow()));
        assertThat(engineFixture.clock.join(startClosing(), Duration.ZERO)).isZero();
        assertThat(engineFixture.holder()).isPresent();
    }

    @Test
    void leasesAreRenewedDuringTheCloseGrace() {
        Lease lease = engineFixture.acquire(engineFixture.lock.withTtl(Duration.ofSeconds(3)));
        var done = startClosing();
        engineFixture.clock.advance(Duration.ofSeconds(9));
        assertThat(done).isNotDone();
        assertThat(lease.isHeld()).isTrue();
    }

    @Test
    void leasesAreLostWhenTheCloseGraceEnds() throws Exception {
        Lease lease = engineFixture.acquire();
        List<LossCause> losses = new CopyOnWriteArrayList<>();
        lease.onLost(losses::add);
        assertThat(engineFixture.clock.join(startClosing(), EngineFixture.TTL))
                .isEqualTo(EngineFixture.CLOSE_GRACE.toNanos());
        assertThat(losses).containsExactly(LossCause.CLOSED);
        assertThat(lease.isHeld()).isFalse();
    }

    @Test
    void aLockThatIsHeldAfterTheCloseGraceStaysInTheStoreUntilItsTtlEnds() throws Exception {
        engineFixture.acquire(engineFixture.lock.withoutRenewal());
        engineFixture.clock.join(startClosing(), EngineFixture.TTL);
        assertThat(engineFixture.holder()).isPresent();
        assertThat(engineFixture.backend.releases).isEmpty();
        engineFixture.clock.advance(EngineFixture.TTL);
        assertThat(engineFixture.holder()).isEmpty();
    }

    @Test
    void aRenewalThatIsAnsweredAfterTheCloseGraceDoesNotReleaseTheLock() throws Exception {
        engineFixture.acquire(engineFixture.lock.withTtl(Duration.ofSeconds(27)));
        engineFixture.backend.onRenew(step -> {
            Ownership found = step.get();
            try {
                engineFixture.clock.newPause().await(Duration.ofHours(1));
            } catch (InterruptedException shutDown) {
                return found;
            }
            return found;
        });
        engineFixture.clock.join(startClosing(), EngineFixture.TTL);
        assertThat(engineFixture.backend.renewals).hasSize(1);
        assertThat(engineFixture.holder()).isPresent();
        assertThat(engineFixture.backend.releases).isEmpty();
    }

    @Test
    void closingALeaseThrowsAfterItsManagerIsClosed() throws Exception {
        Lease lease = engineFixture.acquire();
        engineFixture.clock.join(startClosing(), EngineFixture.TTL);
        assertThatThrownBy(lease::close)
                .isInstanceOfSatisfying(
                        LeaseLostException.class, e -> assertThat(e.lossCause()).isEqualTo(LossCause.CLOSED));
    }

    @Test
    void closingWaitsAtMostOneTimeLimitForAPendingRequest() throws Exception {
        engineFixture.backend.onAcquire(step -> {
            engineFixture.blockFor(Duration.ofHours(1));
            return step.get();
        });
        var pending = engineFixture.clock.fork(engineFixture.lock::tryAcquire);
        engineFixture.clock.advance(Duration.ZERO);
        assertThat(engineFixture.clock.join(startClosing(), EngineFixture.TTL))
                .isEqualTo(EngineFixture.TIMEOUT.toNanos());
        assertThat(pending).isNotDone();
    }

    @Test
    void anInterruptEndsTheCloseGraceAndTheInterruptFlagIsKept() throws Exception {
        Lease lease = engineFixture.acquire();
        var closing = engineFixture.startInterruptible(() -> {
            engineFixture.manager.close();
            return Thread.interrupted();
        });
        engineFixture.clock.advance(Duration.ofSeconds(1));
        closing.interrupt();
        assertThat(engineFixture.clock.join(closing.result(), Duration.ZERO)).isTrue();
        assertThat(lease.isHeld()).isFalse();
        assertThat(engineFixture.backend.closeCalls).hasValue(1);
    }

    @Test
    void theBackendIsClosedWithAClearInterruptFlag() throws Exception {
        List<Boolean> flags = new CopyOnWriteArrayList<>();
        engineFixture.backend.onClose(() -> flags.add(Thread.currentThread().isInterrupted()));
        boolean kept = engineFixture.run(() -> {
            Thread.currentThread().interrupt();
            engineFixture.manager.close();
            return Thread.interrupted();
        });
        assertThat(flags).containsExactly(false);
        assertThat(kept).isTrue();
    }

    @Test
    void theInterruptFlagIsKeptIfTheBackendFailsToClose() throws Exception {
        engineFixture.backend.onClose(() -> {
            throw new NoClassDefFoundError("of the client");
        });
        boolean kept = engineFixture.run(() -> {
            Thread.currentThread().interrupt();
            try {
                engineFixture.manager.close();
            } catch (NoClassDefFoundError expected) {
                assertThat(expected).hasMessage("of the client");
            }
            return Thread.interrupted();
        });
        assertThat(kept).isTrue();
    }

    @Test
    void anExceptionFromClosingTheBackendIsNotThrown() {
        engineFixture.backend.onClose(() -> {
            throw new IllegalStateException("cannot close");
        });
        assertThatCode(() -> engineFixture.clock.join(startClosing(), Duration.ZERO))
                .doesNotThrowAnyException();
    }

    @Test
    void theVirtualClockWorksAfterAManagerWasClosedWithPendingTasks() throws Exception {
        engineFixture.backend.onRelease(step -> {
            engineFixture.blockFor(Duration.ofHours(1));
            return step.get();
        });
        engineFixture.backend.onAcquire(_ -> {
            throw ScriptedBackend.noAnswer();
        });
        for (int i = 0; i < 3; i++) {
            assertThatThrownBy(engineFixture.lock::tryAcquire).hasMessage("no answer");
        }
        engineFixture.clock.join(startClosing(), EngineFixture.TIMEOUT.plusSeconds(1));
        assertThatCode(() -> engineFixture.clock.advance(Duration.ofDays(1))).doesNotThrowAnyException();
    }

    @Test
    void aClosedManagerLeavesNoThreadBehind() throws Exception {
        // A thread of an earlier test may still wait for a virtual clock that no longer moves.
        Set<Thread> before = Set.copyOf(Thread.getAllStackTraces().keySet());
        ManagerOptions withoutGrace = ManagerOptions.DEFAULTS.withCloseGrace(Duration.ZERO);
        ScriptedBackend scriptedBackend = new ScriptedBackend(MemoryLockBackend.create(), LockClock.system());
        try (LockManager locks = LockManager.of(scriptedBackend, withoutGrace)) {
            Lease lease = locks.lock("threads").withTtl(Duration.ofSeconds(6)).acquire(Duration.ZERO);
            lease.onLost(_ -> {});
            waitUntil(() -> !scriptedBackend.renewals.isEmpty());
            assertThat(polylockThreadsExcept(before)).isNotEmpty();
        }
        waitUntil(() -> polylockThreadsExcept(before).isEmpty());
        assertThat(polylockThreadsExcept(before)).isEmpty();
    }

    private static void waitUntil(BooleanSupplier done) {
        long start = System.nanoTime();
        while (!done.getAsBoolean()
                && System.nanoTime() - start < Duration.ofSeconds(10).toNanos()) {
            LockSupport.parkNanos(1_000_000);
        }
    }

    private static List<String> polylockThreadsExcept(Set<Thread> before) {
        return Thread.getAllStackTraces().keySet().stream()
                .filter(thread -> thread.isAlive() && !before.contains(thread))
                .map(Thread::getName)
                .filter(name -> name.startsWith("polylock-"))
                .toList();
    }
}
