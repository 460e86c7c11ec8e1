// SPDX-License-Identifier: Apache-2.0
package io.polylock.engine.internal.call;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;

import io.polylock.DistributedLock;
import io.polylock.Lease;
import io.polylock.LockBackendException;
import io.polylock.LockManager;
import io.polylock.LockTimeoutException;
import io.polylock.ManagerOptions;
import io.polylock.engine.internal.DelegatingBackend;
import io.polylock.engine.internal.DelegatingClock;
import io.polylock.memory.MemoryLockBackend;
import io.polylock.memory.MemoryStore;
import io.polylock.spi.Acquisition;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockClock;
import io.polylock.spi.LockRequest;
import io.polylock.spi.Ownership;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/** What a virtual thread gets from the calls that other threads carry out for it. The simulation checks their safety. */
class VirtualCallersTest {

    private static final Duration WAIT = Duration.ofMinutes(1);

    private final MemoryStore store = MemoryStore.on(LockClock.system());
    private final ManagerOptions options =
            ManagerOptions.DEFAULTS.withAnswerWithin(WAIT).withCloseGrace(Duration.ZERO);

    @AutoClose
    private final LockManager other = LockManager.of(MemoryLockBackend.of(store), options);

    private static <T> CompletableFuture<T> onVirtualThread(Callable<T> call) {
        CompletableFuture<T> result = new CompletableFuture<>();
        Thread.startVirtualThread(() -> {
            try {
                result.complete(call.call());
            } catch (Exception | AssertionError e) {
                result.completeExceptionally(e);
            }
        });
        return result;
    }

    @Test
    void aTimeoutHasTheStackTraceOfItsCall() throws Exception {
        try (Lease _ = other.lock("a").acquire(WAIT)) {
            assertThat(onVirtualThread(
                            () -> assertThatThrownBy(() -> other.lock("a").acquire(Duration.ofMillis(10)))
                                    .isInstanceOf(LockTimeoutException.class)
                                    .hasStackTraceContaining("aTimeoutHasTheStackTraceOfItsCall")))
                    .succeedsWithin(WAIT);
        }
    }

    @Test
    void anInterruptDuringTheRequestEndsTheCallAfterTheGrantIsReleased() {
        CompletableFuture<Thread> caller = new CompletableFuture<>();
        LockBackend interrupting = new DelegatingBackend(MemoryLockBackend.of(store)) {
            @Override
            public Acquisition tryAcquire(LockRequest request) {
                Acquisition granted = super.tryAcquire(request);
                caller.join().interrupt();
                assertDoesNotThrow(() -> TimeUnit.MILLISECONDS.sleep(100));
                return granted;
            }
        };
        try (LockManager locks = LockManager.of(interrupting, options)) {
            assertThat(onVirtualThread(() -> {
                        caller.complete(Thread.currentThread());
                        assertThatThrownBy(() -> locks.lock("a").acquire(WAIT))
                                .isInstanceOf(InterruptedException.class);
                        assertThat(Thread.currentThread().isInterrupted()).isFalse();
                        return other.holder("a");
                    }))
                    .succeedsWithin(WAIT)
                    .isEqualTo(Optional.empty());
        }
    }

    @Test
    void anInterruptReachesTheThreadThatSendsAnExtensionAndStaysSet() {
        CompletableFuture<Thread> caller = new CompletableFuture<>();
        LockBackend waiting = new DelegatingBackend(MemoryLockBackend.of(store)) {
            @Override
            public Ownership renew(LockRequest request) {
                caller.join().interrupt();
                assertThatThrownBy(() -> TimeUnit.MINUTES.sleep(2)).isInstanceOf(InterruptedException.class);
                return super.renew(request);
            }
        };
        try (LockManager locks = LockManager.of(waiting, options)) {
            DistributedLock lock = locks.lock("a").withTtl(Duration.ofHours(1));
            assertThat(onVirtualThread(() -> lock.call(WAIT, lease -> {
                        caller.complete(Thread.currentThread());
                        lock.extend(lease);
                        return Thread.currentThread().isInterrupted();
                    })))
                    .succeedsWithin(WAIT)
                    .isEqualTo(true);
        }
    }

    @Test
    void aLeaseThatEndsWhileItsThreadWaitsForACarrierIsAcquiredAgain() {
        try (LockManager locks = LockManager.of(MemoryLockBackend.of(store), options.withClock(new LateCarrier()))) {
            DistributedLock lock = locks.lock("a").withTtl(LateCarrier.DELAY).withoutRenewal();

            assertThat(onVirtualThread(() -> lock.call(LateCarrier.DELAY.multipliedBy(2), Lease::isHeld)))
                    .succeedsWithin(WAIT)
                    .isEqualTo(true);
        }
    }

    @Test
    void suchALeaseFailsTheCallIfItsWaitIsOver() {
        try (LockManager locks = LockManager.of(MemoryLockBackend.of(store), options.withClock(new LateCarrier()))) {
            DistributedLock lock = locks.lock("a").withTtl(LateCarrier.DELAY).withoutRenewal();

            assertThat(onVirtualThread(lock::tryAcquire))
                    .failsWithin(WAIT)
                    .withThrowableThat()
                    .havingCause()
                    .isInstanceOf(LockBackendException.class)
                    .withMessageContaining("when its virtual thread got a carrier");
        }
    }

    /** The first lease is granted, and a long time passes before its virtual thread looks at it. */
    private static final class LateCarrier extends DelegatingClock {

        static final Duration DELAY = Duration.ofHours(1);

        private volatile long skippedNanos;

        LateCarrier() {
            super(LockClock.system());
        }

        @Override
        public long nanoTime() {
            if (Thread.currentThread().isVirtual()
                    && StackWalker.getInstance()
                            .walk(frames -> frames.anyMatch(
                                    frame -> frame.getMethodName().equals("remaining")))) {
                skippedNanos = DELAY.toNanos();
            }
            return delegate.nanoTime() + skippedNanos;
        }
    }

    @Test
    void theCallsOfOtherVirtualThreadsGoOnWhileOneWaitsForItsAnswer() {
        CompletableFuture<Boolean> sent = new CompletableFuture<>();
        CompletableFuture<Boolean> answered = new CompletableFuture<>();
        LockBackend slow = new DelegatingBackend(MemoryLockBackend.of(store)) {
            @Override
            public Acquisition tryAcquire(LockRequest request) {
                if (request.name().value().equals("slow")) {
                    sent.complete(true);
                    answered.join();
                }
                return super.tryAcquire(request);
            }
        };
        try (LockManager locks = LockManager.of(slow, options)) {
            CompletableFuture<Boolean> first =
                    onVirtualThread(() -> locks.lock("slow").call(WAIT, Lease::isHeld));
            assertThat(sent).succeedsWithin(WAIT);

            try {
                assertThat(onVirtualThread(() -> locks.lock("fast").call(WAIT, Lease::isHeld)))
                        .succeedsWithin(WAIT);
            } finally {
                answered.complete(true);
            }
            assertThat(first).succeedsWithin(WAIT);
        }
    }

    @Test
    void hundredsOfExtensionsAreInFlightTogetherAndDelayNoPing() {
        CountDownLatch inFlight = new CountDownLatch(512);
        CompletableFuture<Boolean> answered = new CompletableFuture<>();
        LockBackend slow = new DelegatingBackend(MemoryLockBackend.of(store)) {
            @Override
            public Ownership renew(LockRequest request) {
                inFlight.countDown();
                answered.join();
                return super.renew(request);
            }
        };
        try (LockManager locks = LockManager.of(slow, options)) {
            try {
                for (int i = 0; i < 600; i++) {
                    DistributedLock lock = locks.lock("a/" + i).withTtl(Duration.ofHours(1));
                    var _ = onVirtualThread(() -> {
                        lock.run(WAIT, lock::extend);
                        return true;
                    });
                }
                assertThat(assertDoesNotThrow(() -> inFlight.await(1, TimeUnit.MINUTES)))
                        .isTrue();

                assertThat(onVirtualThread(() -> {
                            locks.ping(WAIT);
                            return true;
                        }))
                        .succeedsWithin(WAIT);
            } finally {
                answered.complete(true);
            }
        }
    }

    @Test
    void anInterruptEndsTheCallWhileTheStoreIsSilent() {
        CompletableFuture<Thread> caller = new CompletableFuture<>();
        CompletableFuture<Boolean> answered = new CompletableFuture<>();
        LockBackend silent = new DelegatingBackend(MemoryLockBackend.of(store)) {
            @Override
            public Acquisition tryAcquire(LockRequest request) {
                caller.join().interrupt();
                answered.join();
                return super.tryAcquire(request);
            }
        };
        try (LockManager locks = LockManager.of(silent, options.withAnswerWithin(Duration.ofSeconds(5)))) {
            try {
                assertThat(onVirtualThread(() -> {
                            caller.complete(Thread.currentThread());
                            return locks.lock("a").acquire(WAIT);
                        }))
                        .failsWithin(WAIT)
                        .withThrowableThat()
                        .withCauseInstanceOf(InterruptedException.class);
            } finally {
                answered.complete(true);
            }
        }
    }

    @Test
    void aBurstDoesNotPassTheLimitOfWaitingCalls() throws Exception {
        try (LockManager locks = LockManager.of(MemoryLockBackend.of(store), options.withMaxWaitingCalls(100));
                Lease _ = other.lock("a").acquire(WAIT)) {
            int atTheSameMoment = Runtime.getRuntime().availableProcessors();
            CountDownLatch refused = new CountDownLatch(5_000 - 100 - atTheSameMoment);
            for (int i = 0; i < 5_000; i++) {
                var _ = onVirtualThread(() -> locks.lock("a").acquire(Duration.ofHours(1)))
                        .whenComplete((_, _) -> refused.countDown());
            }

            assertThat(refused.await(1, TimeUnit.MINUTES)).isTrue();
        }
    }

    @Test
    void extensionsThatWaitBehindThoseOfASilentStoreFailWithoutARequest() {
        Duration timeout = Duration.ofMillis(300);
        AtomicInteger sent = new AtomicInteger();
        LockBackend silent = new DelegatingBackend(MemoryLockBackend.of(store)) {
            @Override
            public Ownership renew(LockRequest request) {
                sent.incrementAndGet();
                assertDoesNotThrow(() -> TimeUnit.NANOSECONDS.sleep(timeout.toNanos()));
                throw new LockBackendException(LockBackendException.Outcome.UNKNOWN, "no answer");
            }
        };
        try (LockManager locks = LockManager.of(silent, options.withAnswerWithin(timeout))) {
            List<Lease> leases = IntStream.range(0, 6_000)
                    .mapToObj(i -> assertDoesNotThrow(() ->
                            locks.lock("a/" + i).withTtl(Duration.ofHours(1)).acquire(WAIT)))
                    .toList();

            List<CompletableFuture<Boolean>> extensions = leases.stream()
                    .map(lease -> onVirtualThread(() -> {
                        locks.lock(lease.lockName())
                                .withTtl(Duration.ofHours(1))
                                .withoutRenewal()
                                .extend(lease);
                        return true;
                    }))
                    .toList();

            assertThat(extensions)
                    .allSatisfy(each -> assertThat(each)
                            .failsWithin(WAIT)
                            .withThrowableThat()
                            .withCauseInstanceOf(LockBackendException.class));
            assertThat(sent).hasValueLessThan(leases.size() / 2);
        }
    }
}
