// SPDX-License-Identifier: Apache-2.0
package io.polylock.engine.internal.async;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.polylock.DistributedLock;
import io.polylock.Lease;
import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.LockEvent;
import io.polylock.LockManager;
import io.polylock.LockTimeoutException;
import io.polylock.ManagerOptions;
import io.polylock.engine.internal.DelegatingClock;
import io.polylock.engine.internal.EngineFixture;
import io.polylock.engine.internal.RecordingListener;
import io.polylock.engine.internal.ScriptedBackend;
import io.polylock.memory.MemoryLockBackend;
import io.polylock.memory.MemoryStore.Network;
import io.polylock.spi.LockClock;
import io.polylock.spi.Ownership;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

class AcquireAsyncTest {

    private static final Duration MINUTE = Duration.ofMinutes(1);
    private static final Duration HOUR = Duration.ofHours(1);

    @AutoClose
    private final EngineFixture engineFixture = new EngineFixture();

    private CompletableFuture<Lease> async(Duration wait) {
        CompletableFuture<Lease> future = engineFixture.lock.acquireAsync(wait);
        engineFixture.clock.advance(Duration.ZERO);
        return future;
    }

    private static void failsWith(CompletableFuture<?> future, Class<? extends Throwable> type) {
        assertThat(future)
                .failsWithin(Duration.ZERO)
                .withThrowableOfType(ExecutionException.class)
                .withCauseInstanceOf(type);
    }

    @Test
    void aFutureCompletesWithTheLease() throws Exception {
        Lease lease = async(MINUTE).get();
        engineFixture.clock.advance(EngineFixture.TTL.multipliedBy(5));
        assertThat(lease.isHeld()).isTrue();
        lease.close();
        assertThat(engineFixture.holder()).isEmpty();
    }

    @Test
    void aWaitOfZeroSendsOneRequestAndSkipsTheQueue() {
        engineFixture.acquireByOtherClient(HOUR);
        CompletableFuture<Lease> waiting = async(HOUR);
        int requestsBefore = engineFixture.backend.acquires.size();
        failsWith(async(Duration.ZERO), LockTimeoutException.class);
        assertThat(engineFixture.backend.acquires).hasSize(requestsBefore + 1);
        assertThat(waiting).isNotDone();
    }

    @Test
    void aWaitOfZeroAcquiresAFreeLock() throws Exception {
        assertThat(async(Duration.ZERO).get().isHeld()).isTrue();
    }

    @Test
    void aFutureFailsAtItsDeadline() {
        engineFixture.acquireByOtherClient(HOUR);
        Duration wait = Duration.ofNanos(3_000_000_001L);
        CompletableFuture<Lease> future = async(wait);
        engineFixture.clock.advance(wait.minusNanos(1));
        assertThat(future).isNotDone();
        engineFixture.clock.advance(Duration.ofNanos(1));
        engineFixture.clock.advance(Duration.ZERO);
        failsWith(future, LockTimeoutException.class);
    }

    @Test
    void aTimeoutIsReportedOnce() throws Exception {
        RecordingListener listener = new RecordingListener();
        try (EngineFixture reporting = new EngineFixture(listener)) {
            var holder = reporting.acquireByOtherClient(HOUR);
            reporting.backend.onInspect(
                    () -> { // the last inspection, 50 ms before the deadline
                        reporting.otherClient.release(holder);
                        reporting.acquire();
                        reporting.blockFor(Duration.ofMillis(100));
                    });
            CompletableFuture<Lease> future = reporting.lock.acquireAsync(Duration.ofSeconds(1));
            reporting.clock.advance(Duration.ofSeconds(2));
            failsWith(future, LockTimeoutException.class);
            assertThat(listener.eventsOf(LockEvent.TimedOut.class)).hasSize(1);
        }
    }

    @Test
    void aCancelledWaitIsNotReportedAsATimeout() throws Exception {
        RecordingListener listener = new RecordingListener();
        try (EngineFixture reporting = new EngineFixture(listener)) {
            var holder = reporting.acquireByOtherClient(HOUR);
            CompletableFuture<Lease> future = reporting.lock.acquireAsync(Duration.ofSeconds(1));
            reporting.backend.onInspect(() -> {
                reporting.otherClient.release(holder);
                reporting.acquire();
                future.cancel(false);
            });
            reporting.clock.advance(Duration.ofSeconds(2));
            assertThat(future).isCancelled();
            assertThat(listener.eventsOf(LockEvent.TimedOut.class)).isEmpty();
        }
    }

    @Test
    void aWaiterAcquiresTheLockAfterNoThreadCouldBeCreatedForItsRequest() {
        AtomicReference<String> failing = new AtomicReference<>("");
        try (EngineFixture engine = new EngineFixture(clock -> new ClockWithoutThreads(clock, failing))) {
            var holder = engine.acquireByOtherClient(HOUR);
            CompletableFuture<Lease> future = engine.lock.acquireAsync(HOUR);
            engine.clock.advance(Duration.ofSeconds(1));
            failing.set("request");
            assertThat(engine.otherClient.release(holder)).isEqualTo(Ownership.HELD);
            engine.clock.advance(Duration.ZERO);
            failing.set("");
            engine.clock.advance(Duration.ofSeconds(1));
            assertThat(future).isCompleted();
        }
    }

    @Test
    void aFutureCompletesAfterNoThreadCouldBeCreatedForItsCompletion() {
        AtomicReference<String> failing = new AtomicReference<>("completion");
        try (EngineFixture engine = new EngineFixture(clock -> new ClockWithoutThreads(clock, failing))) {
            CompletableFuture<Lease> future = engine.lock.acquireAsync(HOUR);
            engine.clock.advance(Duration.ZERO);
            failing.set("");
            engine.clock.advance(Duration.ofSeconds(1));
            assertThat(future).isCompleted();
        }
    }

    /** A clock whose executors cannot create a thread while their name is in {@code failing}. */
    private static final class ClockWithoutThreads extends DelegatingClock {

        private final AtomicReference<String> failing;

        ClockWithoutThreads(LockClock delegate, AtomicReference<String> failing) {
            super(delegate);
            this.failing = failing;
        }

        @Override
        public Workers newWorkers(String prefix) {
            return new DelegatingWorkers(delegate.newWorkers(prefix)) {
                @Override
                public Executor lane(String name, int threads) {
                    Executor executor = super.lane(name, threads);
                    return task -> {
                        if (name.equals(failing.get())) {
                            throw new OutOfMemoryError("unable to create native thread");
                        }
                        executor.execute(task);
                    };
                }
            };
        }
    }

    @Test
    void closingCompletesFuturesAlthoughBlockedStagesUseAllCompletionThreads() throws Exception {
        ManagerOptions withoutGrace = ManagerOptions.DEFAULTS.withCloseGrace(Duration.ZERO);
        CompletableFuture<Void> end = new CompletableFuture<>();
        CompletableFuture<Lease> last;
        try (LockManager manager = LockManager.of(MemoryLockBackend.create(), withoutGrace)) {
            CountDownLatch blocked = new CountDownLatch(2);
            for (String name : List.of("a", "b")) {
                DistributedLock lock = manager.lock(name);
                // hold the lock until the stage is added, because a stage of a completed future runs on this thread
                Lease before = lock.tryAcquire().orElseThrow();
                CompletableFuture<Void> _ = lock.acquireAsync(MINUTE).thenAccept(_ -> {
                    blocked.countDown();
                    end.join();
                });
                before.close();
            }
            assertThat(blocked.await(10, TimeUnit.SECONDS)).isTrue();
            last = manager.lock("c").acquireAsync(MINUTE);
        }
        assertThatThrownBy(() -> last.get(10, TimeUnit.SECONDS).close()).isNotInstanceOf(TimeoutException.class);
        end.complete(null);
    }

    @Test
    void acceptsTheLongestWait() {
        engineFixture.acquireByOtherClient(MINUTE);
        CompletableFuture<Lease> future = async(Duration.ofSeconds(Long.MAX_VALUE));
        engineFixture.clock.advance(Duration.ofSeconds(61));
        assertThat(future).isCompleted();
    }

    @Test
    void aFutureFailsAtItsDeadlineAlthoughPendingRequestsUseAllThreads() {
        engineFixture.backend.onAcquire(_ -> {
            engineFixture.blockFor(EngineFixture.TIMEOUT);
            throw ScriptedBackend.noAnswer();
        });
        List<CompletableFuture<Lease>> pending = new ArrayList<>();
        for (int i = 0; i < 20; i++) { // more futures than threads that send requests
            pending.add(engineFixture.manager.lock("other " + i).acquireAsync(HOUR));
        }
        CompletableFuture<Lease> future = async(Duration.ofMillis(100));
        engineFixture.clock.advance(Duration.ofMillis(100));
        failsWith(future, LockBackendException.class);
        assertThat(pending).noneMatch(CompletableFuture::isDone);
    }

    @Test
    void waitsOfZeroEndWithinOneTimeLimitHoweverManyThereAre() {
        engineFixture.backend.onAcquire(_ -> {
            engineFixture.blockFor(Duration.ofMillis(1_500));
            throw ScriptedBackend.noAnswer();
        });
        for (int i = 0; i < 16; i++) { // two for each thread that sends requests
            var _ = engineFixture.manager.lock("other " + i).acquireAsync(Duration.ZERO);
        }
        CompletableFuture<Lease> last = async(Duration.ZERO);

        engineFixture.clock.advance(EngineFixture.TIMEOUT);

        failsWith(last, LockBackendException.class);
        engineFixture.clock.advance(MINUTE);
        assertThat(engineFixture.backend.acquires).hasSize(16);
        assertThat(ScriptedBackend.last(engineFixture.backend.acquires)
                        .request()
                        .answerWithin())
                .isEqualTo(Duration.ofMillis(500));
    }

    @Test
    void cancellingAFutureEndsItsWait() {
        var holder = engineFixture.acquireByOtherClient(HOUR);
        CompletableFuture<Lease> future = async(HOUR);
        CompletableFuture<Lease> next = async(HOUR);
        assertThat(future.cancel(true)).isTrue();
        assertThat(engineFixture.otherClient.release(holder)).isEqualTo(Ownership.HELD);
        engineFixture.clock.advance(Duration.ZERO);
        assertThat(next).isCompleted();
        assertThat(next.join().isHeld()).isTrue();
    }

    @Test
    void aLockThatIsHandedOverToACompletedFutureGoesToTheNextWaiter() throws Exception {
        Lease first = engineFixture.acquire();
        CompletableFuture<Lease> future = async(HOUR);
        CompletableFuture<Lease> next = async(HOUR);
        engineFixture.backend.onHandOver(step -> {
            var answer = step.get();
            future.completeExceptionally(new TimeoutException("as orTimeout does"));
            return answer;
        });
        engineFixture.run(first::release);
        engineFixture.clock.advance(Duration.ZERO);
        failsWith(future, TimeoutException.class);
        assertThat(next.get().isHeld()).isTrue();
    }

    @Test
    void aFutureCompletesOnAThreadOfTheManager() throws Exception {
        Lease first = engineFixture.acquire();
        CompletableFuture<Thread> completer = async(HOUR).thenApply(_ -> Thread.currentThread());
        AtomicReference<Thread> releaser = new AtomicReference<>();
        engineFixture.run(() -> {
            releaser.set(Thread.currentThread());
            return first.release();
        });
        engineFixture.clock.advance(Duration.ZERO);
        assertThat(completer.get()).isNotEqualTo(releaser.get());
        assertThat(completer.get().getName()).startsWith("polylock-completion");
    }

    @Test
    void aBlockedStageDoesNotDelayTheRenewalsOfOtherLocks() throws Exception {
        List<CompletableFuture<Void>> blocked = new ArrayList<>();
        for (int i = 0; i < 5; i++) {
            DistributedLock lock = engineFixture.manager.lock("blocks " + i);
            // hold the lock until the stage is added, because a stage of a completed future runs on this thread
            Lease before = engineFixture.run(lock::tryAcquire).orElseThrow();
            blocked.add(lock.acquireAsync(HOUR).thenAccept(_ -> engineFixture.blockFor(HOUR)));
            engineFixture.run(before::release);
        }
        Lease lease = engineFixture.acquire();
        engineFixture.clock.advance(Duration.ofMinutes(5));
        assertThat(blocked).noneMatch(CompletableFuture::isDone);
        assertThat(lease.isHeld()).isTrue();
        // The stages that still wait for a thread would otherwise start at the close, and never end.
        blocked.forEach(stage -> stage.cancel(false));
    }

    @Test
    void aThousandWaitersNeedFewThreads() {
        Set<Thread> before = Set.copyOf(Thread.getAllStackTraces().keySet());
        engineFixture.acquireByOtherClient(HOUR);
        List<CompletableFuture<Lease>> all = new ArrayList<>();
        for (int i = 0; i < 1_000; i++) {
            all.add(engineFixture.lock.acquireAsync(Duration.ofSeconds(20)));
        }
        engineFixture.clock.advance(Duration.ofSeconds(19));
        long threads = Thread.getAllStackTraces().keySet().stream()
                .filter(thread -> !before.contains(thread) && thread.getName().startsWith("polylock-"))
                .count();
        assertThat(threads).isLessThan(20);
        assertThat(engineFixture.backend.acquires).hasSizeLessThan(10);
        engineFixture.clock.advance(Duration.ofSeconds(1));
        engineFixture.clock.advance(Duration.ZERO);
        assertThat(all).allSatisfy(each -> failsWith(each, LockTimeoutException.class));
    }

    @Test
    void aFutureFailsWithTheExceptionsOfAcquire() throws Exception {
        engineFixture.store.setNetwork(Network.REFUSES);
        CompletableFuture<Lease> unreachable = async(Duration.ofSeconds(3));
        engineFixture.clock.advance(Duration.ofSeconds(3));
        engineFixture.clock.advance(Duration.ZERO);
        failsWith(unreachable, LockBackendException.class);
        engineFixture.backend.onAcquire(_ -> {
            throw new LockBackendException(Outcome.REFUSED, "no right");
        });
        failsWith(async(HOUR), LockBackendException.class);
        assertThatThrownBy(() -> engineFixture.lock.acquireAsync(Duration.ofNanos(-1)))
                .isInstanceOf(IllegalArgumentException.class);
        assertThatThrownBy(
                        () -> engineFixture.lock.withTtl(Duration.ofMillis(50)).acquireAsync(MINUTE))
                .isInstanceOf(IllegalArgumentException.class);
    }

    @Test
    void closingTheManagerFailsWaitingFuturesAtOnce() throws Exception {
        engineFixture.acquireByOtherClient(HOUR);
        CompletableFuture<Lease> first = async(HOUR);
        CompletableFuture<Lease> second = async(HOUR);
        engineFixture.run(() -> {
            engineFixture.manager.close();
            return true;
        });
        failsWith(first, IllegalStateException.class);
        failsWith(second, IllegalStateException.class);
        failsWith(engineFixture.lock.acquireAsync(HOUR), IllegalStateException.class);
    }
}
