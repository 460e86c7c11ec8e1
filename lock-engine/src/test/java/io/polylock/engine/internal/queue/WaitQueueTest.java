// SPDX-License-Identifier: Apache-2.0
package io.polylock.engine.internal.queue;

import static org.assertj.core.api.Assertions.assertThat;

import io.polylock.Lease;
import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.LockManager;
import io.polylock.LockTimeoutException;
import io.polylock.ManagerOptions;
import io.polylock.ReleaseOutcome;
import io.polylock.engine.internal.DelegatingBackend;
import io.polylock.engine.internal.EngineFixture;
import io.polylock.engine.internal.ScriptedBackend;
import io.polylock.engine.internal.common.LockOptions;
import io.polylock.engine.internal.common.Slot;
import io.polylock.engine.internal.lease.LeaseHandle;
import io.polylock.memory.MemoryLockBackend;
import io.polylock.spi.Acquisition;
import io.polylock.spi.LockName;
import io.polylock.spi.Ownership;
import io.polylock.spi.ReadLeases;
import io.polylock.spi.ReleaseSignals;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

class WaitQueueTest {

    private static final Duration MINUTE = Duration.ofMinutes(1);
    private static final Duration HOUR = Duration.ofHours(1);

    @AutoClose
    private final EngineFixture engineFixture = new EngineFixture();

    private List<CompletableFuture<Lease>> startWaiters(int howMany, Duration wait) {
        List<CompletableFuture<Lease>> waiting = new ArrayList<>();
        for (int i = 0; i < howMany; i++) {
            waiting.add(engineFixture.startWaiter(wait));
        }
        return waiting;
    }

    @Test
    void waitersGetTheLockInTheOrderOfTheirCalls() throws Exception {
        Lease first = engineFixture.acquire();
        List<Integer> served = new CopyOnWriteArrayList<>();
        List<CompletableFuture<Void>> all = new ArrayList<>();
        for (int i = 0; i < 40; i++) {
            int number = i;
            all.add(engineFixture.clock.fork(() -> {
                engineFixture.lock.run(MINUTE, _ -> {
                    served.add(number);
                    engineFixture.clock.pass(Duration.ofMillis(1));
                });
                return null;
            }));
            engineFixture.clock.advance(Duration.ZERO);
        }
        first.close();
        for (CompletableFuture<Void> each : all) {
            engineFixture.clock.join(each, MINUTE);
        }
        assertThat(served).isSorted().hasSize(40);
    }

    @Test
    void aCallThatPassesOthersLooksOnlyAtTheFrontOfTheQueue() {
        WaitQueues queues = engineFixture.newWaitQueues();
        Slot slot = Slot.first(new LockName(EngineFixture.NAME));
        Waiter oldest = new Waiter(slot, LockOptions.DEFAULTS, -2_000, HOUR, () -> {});
        List<Waiter> expired = LongStream.range(-1_000, 0)
                .mapToObj(start -> new Waiter(slot, LockOptions.DEFAULTS, start, Duration.ZERO, () -> {}))
                .toList();
        expired.forEach(queues::join);

        queues.join(oldest);
        expired.subList(0, ReadLeases.MAX_READERS + 1).forEach(queues::leave);

        assertThat(queues.nextStep(oldest)).isInstanceOf(WaitStep.Ask.class);
    }

    @Test
    void oneWaiterSendsTheRequestsForAll() {
        engineFixture.acquireByOtherClient(HOUR);
        List<CompletableFuture<Lease>> all = startWaiters(100, Duration.ofSeconds(30));
        engineFixture.clock.advance(Duration.ofSeconds(31));
        assertThat(all).allSatisfy(each -> assertThat(each).isCompletedExceptionally());
        // two requests before and after the subscription, then one every 4 to 6 seconds
        assertThat(engineFixture.backend.acquires.size()).isBetween(2 + 4, 2 + 8);
    }

    @Test
    void waitersSendNoRequestWhileTheirManagerHoldsTheLock() {
        Lease held = engineFixture.acquire();
        startWaiters(10, HOUR);
        engineFixture.clock.advance(Duration.ofSeconds(3));
        assertThat(engineFixture.backend.acquires).hasSize(1);
        assertThat(held.isHeld()).isTrue();
    }

    @Test
    void aTimeoutNamesTheSameManagerAsTheHolder() throws Exception {
        Lease held = engineFixture.acquire();
        assertThat(engineFixture.failureOf(() -> engineFixture.lock.acquire(Duration.ofSeconds(1))))
                .isInstanceOfSatisfying(LockTimeoutException.class, e -> {
                    assertThat(e.holderLabel()).contains("me");
                    assertThat(e.freeIn()).contains(held.remaining());
                });
        assertThat(engineFixture.backend.acquires).hasSize(1);
    }

    @Test
    void aWaiterAsksAgainSoonAfterTheLastMillisecondOfATtl() throws Exception {
        engineFixture.acquireByOtherClient(Duration.ofNanos(10_500_000));
        engineFixture.clock.advance(Duration.ofMillis(10));
        reportTtlsOfZero();
        assertThat(engineFixture
                        .clock
                        .join(engineFixture.startWaiter(HOUR), Duration.ofMillis(10))
                        .isHeld())
                .isTrue();
    }

    @Test
    void aStoreThatAlwaysReportsATtlOfZeroIsAskedLessAndLess() {
        engineFixture.acquireByOtherClient(HOUR);
        reportTtlsOfZero();
        startWaiters(1, HOUR);
        engineFixture.clock.advance(Duration.ofSeconds(10));
        int requestsAtFirst = engineFixture.backend.acquires.size();
        engineFixture.clock.advance(Duration.ofSeconds(60));
        assertThat(requestsAtFirst).isLessThanOrEqualTo(14);
        assertThat(engineFixture.backend.acquires.size() - requestsAtFirst).isBetween(9, 16);
    }

    private void reportTtlsOfZero() {
        engineFixture.backend.onAcquire(step -> {
            Acquisition answer = step.get();
            return answer instanceof Acquisition.Contended
                    ? new Acquisition.Contended(Optional.of(Duration.ZERO))
                    : answer;
        });
    }

    @Test
    void aReleaseSignalWakesAWaiterAtOnce() throws Exception {
        var holder = engineFixture.acquireByOtherClient(HOUR);
        CompletableFuture<Lease> waiting = engineFixture.startWaiter(HOUR);
        engineFixture.clock.advance(Duration.ofMillis(1_234));
        assertThat(engineFixture.otherClient.release(holder)).isEqualTo(Ownership.HELD);
        assertThat(engineFixture.clock.join(waiting, Duration.ZERO).isHeld()).isTrue();
    }

    @Test
    void aReleaseBeforeTheContendedAnswerArrivesIsNotMissed() throws Exception {
        var holder = engineFixture.acquireByOtherClient(HOUR);
        engineFixture.backend.onAcquire(step -> {
            var answer = step.get();
            if (engineFixture.backend.acquires.size() == 2) { // the first request after the subscription
                assertThat(engineFixture.otherClient.release(holder)).isEqualTo(Ownership.HELD);
            }
            return answer;
        });
        engineFixture.clock.join(engineFixture.startWaiter(HOUR), Duration.ZERO);
        assertThat(engineFixture.backend.acquires).hasSize(3);
    }

    @Test
    void aReleaseBeforeTheSubscriptionIsNotMissed() throws Exception {
        var holder = engineFixture.acquireByOtherClient(HOUR);
        engineFixture.backend.onAcquire(step -> {
            var answer = step.get();
            if (engineFixture.backend.acquires.size() == 1) {
                assertThat(engineFixture.otherClient.release(holder)).isEqualTo(Ownership.HELD);
            }
            return answer;
        });
        engineFixture.clock.join(engineFixture.startWaiter(HOUR), Duration.ZERO);
    }

    @Test
    void aManagerWithoutReleaseSignalsPolls() throws Exception {
        try (EngineFixture withoutSignals = EngineFixture.withoutFeature(ReleaseSignals.class)) {
            var holder = withoutSignals.acquireByOtherClient(HOUR);
            CompletableFuture<Lease> waiting = withoutSignals.clock.fork(() -> withoutSignals.lock.acquire(HOUR));
            withoutSignals.clock.advance(MINUTE);
            assertThat(withoutSignals.backend.acquires.size()).isBetween(50, 90);
            assertThat(withoutSignals.otherClient.release(holder)).isEqualTo(Ownership.HELD);
            assertThat(withoutSignals
                            .clock
                            .join(waiting, Duration.ofMillis(1_201))
                            .isHeld())
                    .isTrue();
        }
    }

    @Test
    void aWaiterAcquiresTheLockWhenTheTtlOfTheHolderEnds() throws Exception {
        engineFixture.acquireByOtherClient(Duration.ofMillis(2_500));
        assertThat(engineFixture
                        .clock
                        .join(engineFixture.startWaiter(HOUR), Duration.ofMillis(2_502))
                        .isHeld())
                .isTrue();
    }

    @Test
    void aWaiterTimesOutWhileTheRequestOfTheFirstWaiterIsPending() throws Exception {
        engineFixture.backend.onAcquire(_ -> {
            engineFixture.blockFor(EngineFixture.TIMEOUT);
            throw ScriptedBackend.noAnswer();
        });
        CompletableFuture<Lease> first = engineFixture.startWaiter(HOUR);
        CompletableFuture<Lease> second = engineFixture.startWaiter(Duration.ofMillis(100));
        assertThat(engineFixture.clock.advanceUntil(second, Duration.ofMillis(100)))
                .isTrue();
        assertThat(second)
                .isCompletedExceptionally()
                .failsWithin(Duration.ZERO)
                .withThrowableOfType(ExecutionException.class)
                .havingCause()
                .isInstanceOf(LockBackendException.class)
                .withMessageContaining("the store did not answer the calls before this one");
        assertThat(first).isNotDone();
    }

    @Test
    void theNextWaiterSendsTheRequestsAfterTheFirstIsInterrupted() throws Exception {
        var holder = engineFixture.acquireByOtherClient(HOUR);
        var first = engineFixture.startInterruptible(() -> engineFixture.lock.acquire(HOUR));
        engineFixture.clock.advance(Duration.ofSeconds(1));
        CompletableFuture<Lease> second = engineFixture.startWaiter(HOUR);
        first.interrupt();
        engineFixture.clock.advance(Duration.ofMillis(1));
        assertThat(first.result()).isCompletedExceptionally();
        int requestsBefore = engineFixture.backend.acquires.size();
        assertThat(engineFixture.otherClient.release(holder)).isEqualTo(Ownership.HELD);
        assertThat(engineFixture.clock.join(second, Duration.ZERO).isHeld()).isTrue();
        assertThat(engineFixture.backend.acquires).hasSize(requestsBefore + 1);
    }

    @Test
    void aRefusalByTheStoreEndsOnlyTheWaitOfTheFirstWaiter() throws Exception {
        engineFixture.backend.onAcquire(step -> {
            if (engineFixture.backend.acquires.size() == 1) {
                engineFixture.blockFor(Duration.ofMillis(10));
                throw new LockBackendException(Outcome.REFUSED, "no right");
            }
            return step.get();
        });
        CompletableFuture<Lease> first = engineFixture.startWaiter(HOUR);
        CompletableFuture<Lease> second = engineFixture.startWaiter(HOUR);
        engineFixture.clock.advance(Duration.ofMillis(10));
        assertThat(first).isCompletedExceptionally();
        assertThat(engineFixture.clock.join(second, Duration.ofMillis(12)).isHeld())
                .isTrue();
    }

    @Test
    void aWaiterWhoseTimeEndsBetweenTwoLeasesOfItsManagerGetsATimeout() throws Exception {
        Lease held = engineFixture.acquire();
        CompletableFuture<Lease> head = engineFixture.startWaiter(HOUR);
        CompletableFuture<Lease> second = engineFixture.startWaiter(Duration.ofMillis(100));
        engineFixture.clock.advance(Duration.ofMillis(95));
        engineFixture.store.evict(EngineFixture.NAME); // without a lock to hand over, the first waiter sends a request
        engineFixture.backend.onAcquire(step -> {
            engineFixture.blockFor(Duration.ofMillis(50));
            return step.get();
        });
        engineFixture.run(held::release);
        engineFixture.clock.advance(Duration.ofMillis(5));
        assertThat(second)
                .failsWithin(Duration.ZERO)
                .withThrowableOfType(ExecutionException.class)
                .withCauseInstanceOf(LockTimeoutException.class);
        assertThat(engineFixture.clock.join(head, Duration.ofMillis(50)).isHeld())
                .isTrue();
    }

    @Test
    void aWaitContinuesIfAnotherClientAcquiresTheReleasedLock() throws Exception {
        var holder = engineFixture.acquireByOtherClient(HOUR);
        CompletableFuture<Lease> waiting = engineFixture.startWaiter(Duration.ofSeconds(20));
        engineFixture.backend.onAcquire(step -> {
            engineFixture.backend.onAcquire(step2 -> step2.get());
            engineFixture.acquireByOtherClient(Duration.ofSeconds(10));
            return step.get();
        });
        assertThat(engineFixture.otherClient.release(holder)).isEqualTo(Ownership.HELD);
        engineFixture.clock.advance(Duration.ofSeconds(1));
        assertThat(waiting).isNotDone();
        assertThat(engineFixture.clock.join(waiting, Duration.ofSeconds(10)).isHeld())
                .isTrue();
    }

    @Test
    void tryAcquireAndAWaitOfZeroSkipTheQueue() throws Exception {
        engineFixture.acquireByOtherClient(HOUR);
        startWaiters(3, HOUR);
        int requestsBefore = engineFixture.backend.acquires.size();
        assertThat(engineFixture.failureOf(() -> engineFixture.lock.acquire(Duration.ZERO)))
                .isInstanceOf(LockTimeoutException.class);
        assertThat(engineFixture.run(() -> engineFixture.lock.tryAcquire())).isEmpty();
        assertThat(engineFixture.backend.acquires).hasSize(requestsBefore + 2);
    }

    @Test
    void aWaiterAcquiresTheLockAfterItsManagerHasLostTheLease() throws Exception {
        Lease held = engineFixture.acquire(engineFixture.lock.withoutRenewal().withTtl(Duration.ofSeconds(2)));
        CompletableFuture<Lease> next = engineFixture.startWaiter(HOUR);
        assertThat(engineFixture.clock.join(next, Duration.ofMillis(2_002)).isHeld())
                .isTrue();
        assertThat(held.isHeld()).isFalse();
    }

    @Test
    void theNextWaiterSendsARequestAtOnceIfTheNewLeaseIsAlreadyLost() {
        WaitQueues waitQueues = engineFixture.newWaitQueues();
        Waiter first =
                new Waiter(Slot.first(new LockName(EngineFixture.NAME)), LockOptions.DEFAULTS, 0, MINUTE, () -> {});
        Waiter second =
                new Waiter(Slot.first(new LockName(EngineFixture.NAME)), LockOptions.DEFAULTS, 0, MINUTE, () -> {});
        waitQueues.join(first);
        waitQueues.join(second);
        assertThat(waitQueues.nextStep(first)).isInstanceOf(WaitStep.Ask.class);
        waitQueues.attemptEnded(first, new AttemptResult.Acquired((LeaseHandle)
                engineFixture.acquire())); // the lease is lost before its waiter leaves the queue
        assertThat(waitQueues.nextStep(second)).isInstanceOf(WaitStep.Ask.class);
    }

    @Test
    void aLeaseIsReturnedAlthoughClosingTheSubscriptionFails() throws Exception {
        MemoryLockBackend store = MemoryLockBackend.of(engineFixture.store);
        ReleaseSignals real = store.feature(ReleaseSignals.class).orElseThrow();
        ReleaseSignals failingToClose = (name, listener, answerWithin) -> {
            ReleaseSignals.Subscription subscription = real.watch(name, listener, answerWithin);
            return () -> {
                subscription.close();
                throw new IllegalStateException("as intended");
            };
        };
        try (LockManager manager = LockManager.of(
                DelegatingBackend.withFeature(store, ReleaseSignals.class, failingToClose),
                ManagerOptions.DEFAULTS.withClock(engineFixture.clock))) {
            var holder = engineFixture.acquireByOtherClient(HOUR);
            CompletableFuture<Lease> waiting = engineFixture.clock.fork(
                    () -> manager.lock(EngineFixture.NAME).acquire(HOUR));
            engineFixture.clock.advance(Duration.ofSeconds(1));
            assertThat(engineFixture.otherClient.release(holder)).isEqualTo(Ownership.HELD);
            Lease lease = engineFixture.clock.join(waiting, Duration.ZERO);
            assertThat(engineFixture.run(lease::release)).isEqualTo(ReleaseOutcome.RELEASED);
        }
    }

    @Test
    void aQueueIsRemovedWhenItsLastWaiterLeaves() throws Exception {
        WaitQueues waitQueues = engineFixture.newWaitQueues();
        List<Waiter> all = new ArrayList<>();
        for (int i = 0; i < 3; i++) {
            all.add(new Waiter(
                    Slot.first(new LockName(EngineFixture.NAME)), LockOptions.DEFAULTS, 0, MINUTE, () -> {}));
            waitQueues.join(all.get(i));
        }
        assertThat(waitQueues.size()).isEqualTo(1);
        all.forEach(waiter -> assertThat(waitQueues.leave(waiter)).isEmpty());
        assertThat(waitQueues.size()).isZero();
        waitQueues.join(all.getFirst()); // a waiter that has left cannot join again
        assertThat(waitQueues.size()).isZero();
    }

    @Test
    void aFailedSubscriptionIsRepeatedWithEachPoll() throws Exception {
        AtomicReference<LockBackendException> failure =
                new AtomicReference<>(new LockBackendException(Outcome.NOT_APPLIED, "no connection"));
        List<Long> watches = new CopyOnWriteArrayList<>();
        MemoryLockBackend store = MemoryLockBackend.of(engineFixture.store);
        ReleaseSignals real = store.feature(ReleaseSignals.class).orElseThrow();
        ReleaseSignals failing = (name, listener, answerWithin) -> {
            watches.add(engineFixture.clock.nanoTime());
            LockBackendException now = failure.get();
            if (now != null) {
                throw now;
            }
            return real.watch(name, listener, answerWithin);
        };
        try (LockManager manager = LockManager.of(
                DelegatingBackend.withFeature(store, ReleaseSignals.class, failing),
                ManagerOptions.DEFAULTS.withClock(engineFixture.clock))) {
            var holder = engineFixture.acquireByOtherClient(HOUR);
            CompletableFuture<Lease> waiting = engineFixture.clock.fork(
                    () -> manager.lock(EngineFixture.NAME).acquire(HOUR));
            engineFixture.clock.advance(MINUTE);
            assertThat(watches.size()).isBetween(50, 90);
            failure.set(null);
            engineFixture.clock.advance(Duration.ofSeconds(2));
            int confirmed = watches.size();
            engineFixture.clock.advance(MINUTE);
            assertThat(watches).hasSize(confirmed);
            assertThat(engineFixture.otherClient.release(holder)).isEqualTo(Ownership.HELD);
            Lease lease = engineFixture.clock.join(waiting, Duration.ZERO);
            assertThat(lease.release()).isNotNull();
        }
    }

    @Test
    void aSlowSubscriptionDelaysNoRequest() throws Exception {
        engineFixture.backend.onWatch(_ -> engineFixture.blockFor(EngineFixture.TIMEOUT));
        var holder = engineFixture.acquireByOtherClient(HOUR);
        CompletableFuture<Lease> waiting = engineFixture.startWaiter(HOUR);

        assertThat(engineFixture.otherClient.release(holder)).isEqualTo(Ownership.HELD);

        assertThat(engineFixture.clock.join(waiting, Duration.ofMillis(13)).isHeld())
                .isTrue();
    }

    @Test
    void aRequestIsRepeatedIfTheSubscriptionWasConfirmedBeforeItsAnswer() throws Exception {
        engineFixture.backend.onWatch(_ -> engineFixture.blockFor(Duration.ofMillis(20)));
        var holder = engineFixture.acquireByOtherClient(HOUR);
        engineFixture.backend.onAcquire(step -> {
            var answer = step.get();
            if (engineFixture.backend.acquires.size() == 2) {
                assertThat(engineFixture.otherClient.release(holder)).isEqualTo(Ownership.HELD);
                engineFixture.blockFor(Duration.ofMillis(20));
            }
            return answer;
        });

        assertThat(engineFixture
                        .clock
                        .join(engineFixture.startWaiter(HOUR), Duration.ofMillis(40))
                        .isHeld())
                .isTrue();
    }

    @Test
    void aWaitThatIsShorterThanARoundTripSaysSo() throws Exception {
        Duration wait = Duration.ofMillis(1);
        engineFixture.backend.onAcquire(_ -> {
            engineFixture.blockFor(wait);
            throw ScriptedBackend.noAnswer();
        });

        assertThat(engineFixture.failureOf(() -> engineFixture.lock.acquire(wait)))
                .hasMessageContainingAll("1 ms", "shorter than a round trip", "tryAcquire()", "no answer")
                .isInstanceOfSatisfying(
                        LockBackendException.class, e -> assertThat(e.outcome()).isEqualTo(Outcome.UNKNOWN));
    }
}
