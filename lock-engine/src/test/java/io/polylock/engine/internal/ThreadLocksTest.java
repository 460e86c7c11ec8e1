// SPDX-License-Identifier: Apache-2.0
package io.polylock.engine.internal;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.polylock.DistributedLock;
import io.polylock.Lease;
import io.polylock.LeaseLostException;
import io.polylock.LockBackendException;
import io.polylock.ThreadLocks;
import io.polylock.engine.internal.integration.ThreadHolds;
import io.polylock.memory.MemoryStore.Network;
import io.polylock.spi.Ownership;
import java.lang.ref.WeakReference;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.Lock;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

@SuppressWarnings("LockNotBeforeTry") // The tests check each call alone.
class ThreadLocksTest {

    @AutoClose
    private final EngineFixture engineFixture = new EngineFixture();

    private final ThreadLocks locks = ThreadLocks.of(engineFixture.manager);
    private final Lock lock = locks.lock(EngineFixture.NAME);

    @AfterEach
    void checkThatTheInterruptFlagIsClear() {
        assertThat(Thread.interrupted()).isFalse();
    }

    private boolean isTaken() {
        return engineFixture.holder().isPresent();
    }

    @Test
    void theLastUnlockFreesALockThatAThreadHasAcquiredSeveralTimes() throws Exception {
        lock.lock();
        lock.lockInterruptibly();
        assertThat(lock.tryLock()).isTrue();
        assertThat(lock.tryLock(1, TimeUnit.SECONDS)).isTrue();
        assertThat(engineFixture.backend.acquires).hasSize(1);
        for (int i = 0; i < 3; i++) {
            lock.unlock();
            assertThat(isTaken()).isTrue();
        }
        lock.unlock();
        assertThat(isTaken()).isFalse();
    }

    @Test
    void holdsBelongToTheNameAndNotToTheObject() {
        locks.lock(EngineFixture.NAME).lock();
        assertThat(locks.lock(EngineFixture.NAME).tryLock()).isTrue();
        assertThat(engineFixture.backend.acquires).hasSize(1);
        lock.unlock();
        lock.unlock();
        assertThat(isTaken()).isFalse();
    }

    @Test
    void onlyTheThreadThatHoldsTheLockCanUnlockIt() throws Exception {
        assertThatThrownBy(lock::unlock).isInstanceOf(IllegalMonitorStateException.class);
        lock.lock();
        assertThat(engineFixture.failureOf(() -> {
                    lock.unlock();
                    return true;
                }))
                .isInstanceOf(IllegalMonitorStateException.class);
        assertThat(isTaken()).isTrue();
        lock.unlock();
        assertThatThrownBy(lock::unlock).isInstanceOf(IllegalMonitorStateException.class);
    }

    @Test
    void anotherThreadOfTheSameManagerWaits() throws Exception {
        lock.lock();
        boolean acquired = engineFixture.run(() -> lock.tryLock());
        assertThat(acquired).isFalse();
        var waiter = engineFixture.clock.fork(() -> {
            lock.lock();
            lock.unlock();
            return true;
        });
        engineFixture.clock.advance(Duration.ofHours(1));
        assertThat(waiter).isNotDone();
        lock.unlock();
        assertThat(engineFixture.clock.join(waiter, Duration.ofSeconds(1))).isTrue();
    }

    @Test
    void lockWaitsInSpiteOfInterruptsAndKeepsTheFlag() throws Exception {
        var holder = engineFixture.acquireByOtherClient(Duration.ofHours(1));
        var call = engineFixture.startInterruptible(() -> {
            lock.lock();
            boolean interrupted = Thread.currentThread().isInterrupted();
            lock.unlock();
            return interrupted && Thread.interrupted();
        });
        for (int i = 0; i < 2; i++) {
            engineFixture.clock.advance(Duration.ofSeconds(1));
            call.interrupt();
        }
        engineFixture.clock.advance(Duration.ofSeconds(1));
        assertThat(call.result()).isNotDone();
        assertThat(engineFixture.otherClient.release(holder)).isEqualTo(Ownership.HELD);
        assertThat(engineFixture.clock.join(call.result(), Duration.ofSeconds(1)))
                .isTrue();
    }

    @Test
    void theOtherMethodsThatWaitEndWithAnInterrupt() {
        engineFixture.acquireByOtherClient(Duration.ofHours(1));
        var interruptible = engineFixture.startInterruptible(() -> {
            lock.lockInterruptibly();
            return true;
        });
        var timed = engineFixture.startInterruptible(() -> lock.tryLock(1, TimeUnit.HOURS));
        engineFixture.clock.advance(Duration.ofSeconds(1));
        interruptible.interrupt();
        timed.interrupt();
        engineFixture.clock.advance(Duration.ZERO);
        assertThatThrownBy(interruptible.result()::join).hasCauseInstanceOf(InterruptedException.class);
        assertThatThrownBy(timed.result()::join).hasCauseInstanceOf(InterruptedException.class);
    }

    @Test
    void theOtherMethodsThatWaitRefuseAnInterruptedThreadAlsoIfItHoldsTheLock() throws Exception {
        for (int i = 0; i < 2; i++) {
            Thread.currentThread().interrupt();
            assertThatThrownBy(lock::lockInterruptibly).isInstanceOf(InterruptedException.class);
            Thread.currentThread().interrupt();
            assertThatThrownBy(() -> lock.tryLock(1, TimeUnit.SECONDS)).isInstanceOf(InterruptedException.class);
            lock.lockInterruptibly();
        }
        lock.unlock();
        lock.unlock();
        assertThat(isTaken()).isFalse();
    }

    @Test
    void tryLockIgnoresInterruptsAndKeepsTheFlag() {
        Thread.currentThread().interrupt();
        assertThat(lock.tryLock()).isTrue();
        assertThat(Thread.interrupted()).isTrue();
        lock.unlock();

        AtomicBoolean first = new AtomicBoolean(true);
        engineFixture.backend.onAcquire(step -> {
            var answer = step.get();
            if (first.getAndSet(false)) {
                Thread.currentThread().interrupt();
            }
            return answer;
        });
        assertThat(lock.tryLock()).isTrue();
        assertThat(Thread.interrupted()).isTrue();
        lock.unlock();
        assertThat(isTaken()).isFalse();
    }

    @Test
    void aTimedTryLockEndsAtItsDeadline() throws Exception {
        engineFixture.acquireByOtherClient(Duration.ofHours(1));
        boolean acquired = engineFixture.run(() -> lock.tryLock(3, TimeUnit.SECONDS));
        assertThat(acquired).isFalse();
        assertThat(engineFixture.clock.nanoTime())
                .isEqualTo(Duration.ofSeconds(3).toNanos());
        assertThat(lock.tryLock(0, TimeUnit.SECONDS)).isFalse();
        assertThat(lock.tryLock(-1, TimeUnit.SECONDS)).isFalse();
        assertThat(lock.tryLock()).isFalse();
    }

    @Test
    void theLastUnlockReportsALossAndEndsTheHold() {
        lock.lock();
        lock.lock();
        engineFixture.store.evict(EngineFixture.NAME);
        lock.unlock();
        assertThatThrownBy(lock::unlock).isInstanceOf(LeaseLostException.class);
        assertThat(lock.tryLock()).isTrue();
        lock.unlock();
        assertThat(isTaken()).isFalse();
    }

    @Test
    void aNestedTryLockAfterALossFailsOnceAndEndsTheHold() throws Exception {
        for (int i = 0; i < 2; i++) {
            boolean isTimed = i == 1;
            lock.lock();
            engineFixture.store.evict(EngineFixture.NAME);
            engineFixture.clock.advance(EngineFixture.TTL);
            assertThat(isTimed ? lock.tryLock(1, TimeUnit.SECONDS) : lock.tryLock())
                    .isFalse();
            assertThatThrownBy(lock::unlock).isInstanceOf(IllegalMonitorStateException.class);
            assertThat(lock.tryLock()).isTrue();
            lock.unlock();
        }
        assertThat(isTaken()).isFalse();
    }

    @Test
    void aNestedTryLockWorksAfterASmallStepOfTheClockAndEndsTheHoldAfterALargeOne() {
        lock.lock();

        engineFixture.clock.moveWallClock(Duration.ofSeconds(1));
        assertThat(lock.tryLock()).isTrue();

        engineFixture.clock.moveWallClock(Duration.ofMinutes(1));
        assertThat(lock.tryLock()).isFalse();
        assertThat(isTaken()).isFalse();
    }

    @Test
    void aNestedLockAfterALossThrowsAndLeavesTheHoldToTheOuterUnlock() {
        lock.lock();
        engineFixture.store.evict(EngineFixture.NAME);
        engineFixture.clock.advance(EngineFixture.TTL);
        assertThatThrownBy(lock::lock).isInstanceOf(LeaseLostException.class);
        assertThatThrownBy(lock::unlock).isInstanceOf(LeaseLostException.class);
    }

    @Test
    void aLossFailsOneCallAndStillReachesTheOuterUnlock() {
        lock.lock();
        engineFixture.store.evict(EngineFixture.NAME);
        engineFixture.clock.advance(EngineFixture.TTL);
        assertThatThrownBy(lock::lock).isInstanceOf(LeaseLostException.class);

        lock.lock();
        assertThat(isTaken()).isTrue();
        lock.unlock();

        assertThat(isTaken()).isFalse();
        assertThatThrownBy(lock::unlock).isInstanceOf(LeaseLostException.class);
    }

    @Test
    void aNestedCallWithRenewalRenewsAFixedHoldUntilItsUnlock() {
        fixed(each -> each).lock(EngineFixture.NAME).lock();
        lock.lock();
        engineFixture.clock.advance(Duration.ofMinutes(5));
        assertThat(isTaken()).isTrue();

        lock.unlock();
        engineFixture.clock.advance(EngineFixture.TTL);

        assertThat(isTaken()).isFalse();
    }

    @Test
    void aLeaseThatAProxyHasReplacedIsNotShared() {
        Lease lease = engineFixture.acquire();
        Lease replaced = (Lease) Proxy.newProxyInstance(
                Lease.class.getClassLoader(),
                new Class<?>[] {Lease.class},
                (_, method, arguments) -> method.invoke(lease, arguments));
        Runnable endOfMethod = ThreadHolds.OF_ANNOTATIONS.add(
                engineFixture.manager, new ThreadHolds.Offer(replaced, 1, () -> () -> {}));
        try {
            assertThatThrownBy(lock::tryLock)
                    .isInstanceOf(IllegalStateException.class)
                    .hasMessageEndingWith("let the proxy return the manager's leases");
            assertThat(lease.isHeld()).isTrue();
        } finally {
            endOfMethod.run();
        }
    }

    @Test
    void aLockedMethodKeepsThatRenewalUntilItEnds() {
        fixed(each -> each).lock(EngineFixture.NAME).lock();
        lock.lock();
        Runnable endOfMethod = ThreadHolds.OF_THREAD_LOCKS
                .find(engineFixture.manager, EngineFixture.NAME)
                .orElseThrow()
                .sharing()
                .get();
        lock.unlock();
        engineFixture.clock.advance(Duration.ofMinutes(5));
        assertThat(isTaken()).isTrue();

        endOfMethod.run();
        engineFixture.clock.advance(EngineFixture.TTL);

        assertThat(isTaken()).isFalse();
    }

    @Test
    void aNestedCallDoesNotRestartTheMaximumHold() {
        Lock limited = fixed(each -> each.withMaxHold(Duration.ofSeconds(12))).lock(EngineFixture.NAME);
        limited.lock();
        engineFixture.clock.advance(Duration.ofSeconds(7));

        limited.lock();

        assertThat(locks.lease(EngineFixture.NAME).orElseThrow().remaining()).isEqualTo(Duration.ofSeconds(5));
    }

    @Test
    void locksThatAreLeftToExpireDoNotStayInTheHeap() {
        List<WeakReference<Lease>> leases = new ArrayList<>();
        for (int i = 0; i < 600; i++) {
            fixed(each -> each).lock("message " + i).lock();
            leases.add(new WeakReference<>(locks.lease("message " + i).orElseThrow()));
        }
        engineFixture.clock.advance(EngineFixture.TTL);

        lock.lock();
        lock.unlock();
        System.gc();

        assertThat(leases.stream().filter(lease -> !lease.refersTo(null))).hasSizeLessThanOrEqualTo(256);
    }

    @Test
    void earlierLossesOfANameDoNotHideItsLatestLoss() {
        lock.lock();
        Lock job = fixed(each -> each).lock("job");
        for (int i = 0; i < 260; i++) {
            job.lock();
            engineFixture.clock.advance(EngineFixture.TTL);
            locks.lock("other").lock();
            locks.lock("other").unlock();
            assertThatThrownBy(job::unlock).isInstanceOf(LeaseLostException.class);
        }
        lock.unlock();
    }

    @Test
    void aNestedCallInALongFixedHoldStartsItsRenewalWithoutTheStore() {
        Lock outer = ThreadLocks.of(
                        engineFixture.manager,
                        each -> each.withTtl(Duration.ofMinutes(10)).withoutRenewal())
                .lock(EngineFixture.NAME);
        outer.lock();
        engineFixture.store.setNetwork(Network.REFUSES);
        lock.lock();
        engineFixture.store.setNetwork(Network.UP);

        engineFixture.clock.advance(Duration.ofMinutes(30));

        assertThat(isTaken()).isTrue();
        lock.unlock();
        outer.unlock();
    }

    @Test
    void anInterruptDuringTheExtensionDoesNotFailANestedLock() {
        fixed(each -> each).lock(EngineFixture.NAME).lock();
        engineFixture.backend.onRenew(_ -> {
            engineFixture.backend.onRenew(Supplier::get);
            Thread.currentThread().interrupt();
            throw new LockBackendException(LockBackendException.Outcome.UNKNOWN, "interrupted");
        });

        lock.lock();

        assertThat(Thread.interrupted()).isTrue();
        assertThat(engineFixture.backend.renewals).hasSize(2);
        lock.unlock();
        lock.unlock();
    }

    private ThreadLocks fixed(UnaryOperator<DistributedLock> options) {
        return ThreadLocks.of(
                engineFixture.manager,
                each -> options.apply(each.withTtl(Duration.ofSeconds(10)).withoutRenewal()));
    }

    @Test
    void aLeaseOfAThreadThatHasEndedIsNotRenewed() throws Exception {
        Thread thread = new Thread(lock::tryLock);
        thread.start();
        thread.join(Duration.ofSeconds(10).toMillis());
        assertThat(isTaken()).isTrue();
        engineFixture.clock.advance(EngineFixture.TTL);
        assertThat(isTaken()).isFalse();
    }

    @Test
    void aLeaseOfAThreadThatWorksIsRenewed() {
        lock.lock();
        System.gc();
        engineFixture.clock.advance(EngineFixture.TTL.multipliedBy(5));
        assertThat(isTaken()).isTrue();
        lock.unlock();
    }

    @Test
    void theOptionsApplyToEachLock() {
        Duration ttl = Duration.ofSeconds(7);
        Lock configured =
                ThreadLocks.of(engineFixture.manager, each -> each.withTtl(ttl)).lock(EngineFixture.NAME);
        configured.lock();
        configured.unlock();
        assertThat(engineFixture.backend.acquires)
                .extracting(call -> call.request().ttl())
                .containsExactly(ttl);
        assertThatThrownBy(() -> ThreadLocks.of(engineFixture.manager, DistributedLock::withoutRenewal)
                        .lock(" "))
                .isInstanceOf(IllegalArgumentException.class);
    }

    @Test
    void tryLockReportsAStoreThatDoesNotAnswer() {
        engineFixture.store.setNetwork(Network.REFUSES);
        assertThatThrownBy(lock::tryLock).isInstanceOf(LockBackendException.class);
        assertThatThrownBy(lock::unlock).isInstanceOf(IllegalMonitorStateException.class);
    }

    @Test
    void aDistributedLockHasNoConditions() {
        assertThatThrownBy(lock::newCondition).isInstanceOf(UnsupportedOperationException.class);
    }

    @Test
    void allThreadLocksOfAManagerShareTheirHolds() {
        Lock inner = ThreadLocks.of(engineFixture.manager).lock(EngineFixture.NAME);
        lock.lock();

        assertThat(inner.tryLock()).isTrue();

        inner.unlock();
        assertThat(isTaken()).isTrue();
        lock.unlock();
        assertThat(isTaken()).isFalse();
    }

    @Test
    void locksOfOneNameAreEqual() {
        assertThat(locks.lock(EngineFixture.NAME))
                .isEqualTo(lock)
                .hasSameHashCodeAs(lock)
                .isNotEqualTo(locks.lock("other"));
    }

    @Test
    void onlyTheFirstRequestOfAShortTryLockHasTheFullTimeLimit() throws Exception {
        engineFixture.acquireByOtherClient(Duration.ofHours(1));

        boolean acquired = engineFixture.run(() -> lock.tryLock(10, TimeUnit.MILLISECONDS));

        assertThat(acquired).isFalse();
        assertThat(engineFixture.backend.acquires)
                .extracting(call -> call.request().answerWithin())
                .containsExactly(EngineFixture.TIMEOUT, Duration.ofMillis(10));
    }
}
