// SPDX-License-Identifier: Apache-2.0
package io.polylock.engine.internal.async;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.polylock.DistributedLock;
import io.polylock.Lease;
import io.polylock.LeaseLostException;
import io.polylock.LockManager;
import io.polylock.LockTimeoutException;
import io.polylock.engine.internal.EngineFixture;
import io.polylock.engine.internal.ScriptedBackend;
import io.polylock.memory.MemoryLockBackend;
import io.polylock.memory.MemoryStore;
import io.polylock.spi.LockClock;
import io.polylock.spi.Ownership;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class CallAsyncTest {

    private static final Duration HOUR = Duration.ofHours(1);

    @AutoClose
    private final EngineFixture engineFixture = new EngineFixture();

    private final CompletableFuture<String> work = new CompletableFuture<>();

    private <T> CompletableFuture<T> call(Function<Lease, CompletionStage<T>> body) {
        CompletableFuture<T> result = engineFixture.lock.callAsync(HOUR, body);
        settle();
        return result;
    }

    /** Lets all threads of the manager finish their tasks. */
    private void settle() {
        engineFixture.clock.advance(Duration.ZERO);
    }

    private static Throwable failureOf(CompletableFuture<?> result) {
        AtomicReference<Throwable> failure = new AtomicReference<>();
        assertThat(result)
                .failsWithin(Duration.ofSeconds(30))
                .withThrowableOfType(ExecutionException.class)
                .satisfies(e -> failure.set(e.getCause()));
        return Objects.requireNonNull(failure.get());
    }

    @Test
    void theLockIsHeldUntilTheStageHasCompletedAndReleasedBeforeTheResult() throws Exception {
        CompletableFuture<String> result = call(_ -> work);
        CompletableFuture<Boolean> heldAtTheEnd =
                result.thenApply(_ -> engineFixture.holder().isPresent());
        engineFixture.clock.advance(EngineFixture.TTL.multipliedBy(5));
        assertThat(result).isNotDone();
        assertThat(engineFixture.holder()).isPresent();
        work.complete("done");
        settle();
        assertThat(result.get()).isEqualTo("done");
        assertThat(heldAtTheEnd.get()).isFalse();
    }

    @Test
    void aBlockedReleaseDoesNotDelayTheThreadThatCompletesTheStage() {
        engineFixture.backend.onRelease(step -> {
            engineFixture.blockFor(Duration.ofSeconds(1));
            return step.get();
        });
        CompletableFuture<String> result = call(_ -> work);
        work.complete("done"); // this thread cannot pass virtual time, so it would wait forever for the release
        settle();
        assertThat(result).isNotDone();
        engineFixture.clock.advance(Duration.ofSeconds(1));
        assertThat(result).isCompletedWithValue("done");
    }

    @Test
    void theBodyRunsOnAThreadOfTheManagerAlsoIfTheLockIsFree() {
        for (Duration wait : new Duration[] {HOUR, Duration.ZERO}) {
            CompletableFuture<String> thread = engineFixture.lock.callAsync(
                    wait,
                    _ -> CompletableFuture.completedFuture(
                            Thread.currentThread().getName()));
            settle();
            assertThat(thread.join()).startsWith("polylock-completion");
        }
    }

    @Test
    void cancellingEndsTheWait() {
        var holder = engineFixture.acquireByOtherClient(HOUR);
        AtomicInteger bodies = new AtomicInteger();
        CompletableFuture<String> result = call(_ -> {
            bodies.incrementAndGet();
            return work;
        });
        assertThat(result.cancel(true)).isTrue();
        assertThat(engineFixture.otherClient.release(holder)).isEqualTo(Ownership.HELD);
        engineFixture.clock.advance(HOUR);
        assertThat(bodies).hasValue(0);
        assertThat(engineFixture.holder()).isEmpty();
    }

    @Test
    void aLockThatIsGrantedAfterACancelIsReleasedWithoutTheWork() {
        engineFixture.backend.onAcquire(step -> {
            var answer = step.get();
            engineFixture.blockFor(Duration.ofMillis(5));
            return answer;
        });
        AtomicInteger bodies = new AtomicInteger();
        CompletableFuture<String> result = call(_ -> {
            bodies.incrementAndGet();
            return work;
        });
        assertThat(engineFixture.holder()).isPresent();
        assertThat(result.cancel(false)).isTrue();
        engineFixture.clock.advance(Duration.ofMillis(5));
        assertThat(engineFixture.holder()).isEmpty();
        assertThat(bodies).hasValue(0);
    }

    @Test
    void cancellingDuringTheWorkCancelsItsStageAndReleasesTheLock() {
        CompletableFuture<String> result = call(_ -> work);
        assertThat(result.cancel(true)).isTrue();
        assertThat(work).isCancelled();
        settle();
        assertThat(engineFixture.holder()).isEmpty();
    }

    @Test
    void aStageThatCannotBeCancelledKeepsTheLockUntilItsEnd() {
        CompletableFuture<String> result = call(_ -> work.minimalCompletionStage());
        assertThat(result.cancel(true)).isTrue();
        engineFixture.clock.advance(EngineFixture.TTL.multipliedBy(2));
        assertThat(engineFixture.holder()).isPresent();
        work.complete("done");
        settle();
        assertThat(engineFixture.holder()).isEmpty();
    }

    @Test
    void theResultFailsWithTheExceptionOfTheWorkAndTheLockIsReleased() {
        IOException problem = new IOException("no file");
        CompletableFuture<String> result = call(_ -> work.thenApply(value -> value + "!"));
        work.completeExceptionally(problem);
        settle();
        assertThat(failureOf(result)).isSameAs(problem);
        assertThat(engineFixture.holder()).isEmpty();

        IllegalStateException thrown = new IllegalStateException("no stage");
        assertThat(failureOf(call(_ -> {
                    throw thrown;
                })))
                .isSameAs(thrown);
        assertThat(engineFixture.holder()).isEmpty();
    }

    @Test
    @SuppressWarnings("NullAway") // a body without NullAway may return null
    void aBodyWithoutAStageReleasesTheLock() {
        assertThat(failureOf(call(_ -> null))).isInstanceOf(NullPointerException.class);
        assertThat(engineFixture.holder()).isEmpty();
    }

    @Test
    void theResultFailsIfTheLeaseWasLostDuringTheWork() {
        CompletableFuture<String> result = call(_ -> work);
        engineFixture.store.evict(EngineFixture.NAME);
        work.complete("done");
        settle();
        assertThat(failureOf(result)).isInstanceOf(LeaseLostException.class);
    }

    @Test
    void aLossDuringWorkThatFailsIsASuppressedException() {
        CompletableFuture<String> result = call(_ -> work);
        engineFixture.store.evict(EngineFixture.NAME);
        work.completeExceptionally(new IOException("no file"));
        settle();
        assertThat(failureOf(result))
                .isInstanceOf(IOException.class)
                .satisfies(e -> assertThat(e.getSuppressed()).singleElement().isInstanceOf(LeaseLostException.class));
    }

    @Test
    void theWorkDoesNotStartWithALeaseThatWasLostBefore() {
        assertThatWorkDoesNotStart(
                engineFixture.lock.withTtl(Duration.ofSeconds(1)).withoutRenewal(), Duration.ZERO);
    }

    @Test
    void theWorkDoesNotStartIfTheMachineSleptAfterTheGrant() {
        assertThatWorkDoesNotStart(
                engineFixture.lock.withTtl(HOUR.multipliedBy(2)).withoutRenewal(), HOUR.multipliedBy(3));
    }

    private void assertThatWorkDoesNotStart(DistributedLock lock, Duration sleep) {
        for (int i = 0; i < 18; i++) { // The body waits for 1.6 s, until the pool has started these threads for stages.
            CompletableFuture<String> _ = engineFixture
                    .manager
                    .lock("blocks/" + i)
                    .callAsync(HOUR, _ -> {
                        engineFixture.blockFor(HOUR);
                        return work;
                    });
        }
        settle();
        AtomicInteger bodies = new AtomicInteger();
        CompletableFuture<String> result = lock.callAsync(HOUR, _ -> {
            bodies.incrementAndGet();
            return work;
        });
        settle();
        engineFixture.clock.moveWallClock(sleep);
        engineFixture.clock.advance(HOUR);
        settle();
        assertThat(failureOf(result)).isInstanceOf(LeaseLostException.class);
        assertThat(bodies).hasValue(0);
    }

    @Test
    void theResultFailsWithTheExceptionsOfAcquire() {
        engineFixture.acquireByOtherClient(HOUR);
        CompletableFuture<String> late = engineFixture.lock.callAsync(Duration.ofSeconds(3), _ -> work);
        engineFixture.clock.advance(Duration.ofSeconds(3));
        settle();
        assertThat(failureOf(late)).isInstanceOf(LockTimeoutException.class);
        assertThatThrownBy(() -> engineFixture.lock.callAsync(Duration.ofNanos(-1), _ -> work))
                .isInstanceOf(IllegalArgumentException.class);
        engineFixture.close();
        assertThat(failureOf(call(_ -> work))).isInstanceOf(IllegalStateException.class);
    }

    @Test
    void theResultCompletesAlthoughTheManagerIsClosedBeforeTheRelease() {
        CompletableFuture<String> result = call(_ -> work);
        engineFixture.backend.onAcquire(_ -> {
            engineFixture.blockFor(HOUR);
            throw ScriptedBackend.noAnswer();
        });
        for (int i = 0; i < 20; i++) { // more calls than threads that send requests
            var _ = engineFixture.manager.lock("other " + i).acquireAsync(HOUR);
        }
        settle();
        work.complete("done");
        engineFixture.close();
        assertThat(result).succeedsWithin(Duration.ofSeconds(30)).isEqualTo("done");
    }

    @Test
    void thousandsOfCancellationsAtRandomMomentsLeaveNoLockBehind() throws Exception {
        MemoryStore store = MemoryStore.on(LockClock.system());
        int locks = 8;
        try (LockManager manager = LockManager.of(MemoryLockBackend.of(store));
                LockManager other = LockManager.of(MemoryLockBackend.of(store))) {
            for (int i = 0; i < 3_000; i++) {
                CompletableFuture<String> result = manager.lock("lock " + i % locks)
                        .callAsync(
                                HOUR,
                                _ -> new CompletableFuture<String>()
                                        .completeOnTimeout("done", randomNanos(), TimeUnit.NANOSECONDS));
                spinFor(randomNanos());
                result.cancel(true);
            }
            for (int i = 0; i < locks; i++) {
                other.lock("lock " + i).acquire(Duration.ofSeconds(10)).close();
            }
        }
    }

    private static long randomNanos() {
        return ThreadLocalRandom.current().nextLong(200_000);
    }

    private static void spinFor(long nanos) {
        long start = System.nanoTime();
        while (System.nanoTime() - start < nanos) {
            Thread.onSpinWait();
        }
    }

    @Test
    void aTimeoutOfTheResultKeepsTheLockUntilTheWorkHasEnded() {
        CompletableFuture<String> result = call(_ -> work);

        assertThat(failureOf(result.orTimeout(1, TimeUnit.MILLISECONDS))).isInstanceOf(TimeoutException.class);
        engineFixture.clock.advance(HOUR);

        assertThat(work).isNotDone();
        assertThat(engineFixture.holder()).isPresent();
        work.complete("done");
        settle();
        assertThat(engineFixture.holder()).isEmpty();
    }

    @Test
    void resultsDoNotWaitForTheReleasesOfOtherCalls() {
        CompletableFuture<String> work = new CompletableFuture<>();
        List<CompletableFuture<String>> results = IntStream.range(0, 100)
                .mapToObj(i -> engineFixture.manager.lock("lock " + i).callAsync(Duration.ZERO, _ -> work))
                .toList();
        engineFixture.clock.advance(Duration.ZERO);
        engineFixture.backend.onRelease(step -> {
            engineFixture.blockFor(EngineFixture.TIMEOUT);
            return step.get();
        });

        work.complete("done");
        engineFixture.clock.advance(EngineFixture.TIMEOUT.multipliedBy(2));

        assertThat(results).allSatisfy(result -> assertThat(result).isCompletedWithValue("done"));
        engineFixture.clock.advance(EngineFixture.TTL);
        assertThat(engineFixture.backend.releases).hasSize(100);
        assertThat(engineFixture.backend.renewals).isEmpty();
    }
}
