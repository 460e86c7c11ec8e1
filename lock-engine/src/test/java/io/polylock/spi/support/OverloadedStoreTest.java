// SPDX-License-Identifier: Apache-2.0
package io.polylock.spi.support;

import static org.assertj.core.api.Assertions.assertThat;

import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.LockManager;
import io.polylock.ManagerOptions;
import io.polylock.engine.internal.DelegatingBackend;
import io.polylock.memory.MemoryLockBackend;
import io.polylock.memory.MemoryStore;
import io.polylock.memory.VirtualClock;
import io.polylock.spi.Acquisition;
import io.polylock.spi.BackendFeature;
import io.polylock.spi.Handover;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockRequest;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.IntFunction;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Requests arrive faster than the store can answer them. */
@Tag("gate")
class OverloadedStoreTest {

    private static final Duration WAIT = Duration.ofSeconds(1);
    private static final int STEPS_PER_SECOND = 10;
    private static final int SECONDS = 10;

    private final VirtualClock clock = new VirtualClock();
    private final BackendThreads threads = new BackendThreads("test", clock);

    @AfterEach
    void closeThreads() {
        threads.close();
    }

    @ParameterizedTest
    @ValueSource(doubles = {1.5, 5, 20})
    void aRequestQueueKeepsTheRateOfTheStore(double load) {
        int capacity = 100;
        RequestQueue<Integer, Integer> queue =
                newQueue(128, size -> Duration.ofSeconds(size).dividedBy(capacity));

        assertKeepsRate(capacity, load, number -> queue.submit(number, threads.deadlineIn(WAIT)));
    }

    @ParameterizedTest
    @ValueSource(doubles = {1.5, 5, 20})
    void asynchronousCallsKeepTheRateOfTheStore(double load) throws Exception {
        int capacityOfEightThreads = 24;
        assertManagerKeepsRate(capacityOfEightThreads, load, number -> "order " + number);
    }

    @ParameterizedTest
    @ValueSource(doubles = {5, 20})
    void oneLockKeepsItsRateIfARoundTripIsLongerThanTheOvertime(double load) throws Exception {
        assertManagerKeepsRate(3, load, _ -> "item");
    }

    @Test
    void aStallThatIsShorterThanTheTimeLimitFailsNoRequest() {
        AtomicInteger batches = new AtomicInteger();
        RequestQueue<Integer, Integer> queue =
                newQueue(RequestQueue.MOST_BYTES, _ -> Duration.ofMillis(batches.incrementAndGet() == 2 ? 800 : 9));
        List<CompletableFuture<Integer>> replies = new ArrayList<>();

        assertKeepsRate(100, 1, number -> {
            replies.add(queue.submit(number, threads.deadlineIn(WAIT)));
            return replies.get(number);
        });

        assertThat(replies).noneMatch(CompletableFuture::isCompletedExceptionally);
    }

    @Test
    void batchesGrowAgainOnADistantStore() {
        AtomicInteger batches = new AtomicInteger();
        RequestQueue<Integer, Integer> queue =
                newQueue(1, _ -> Duration.ofMillis(batches.incrementAndGet() == 2 ? 1_500 : 400));

        assertKeepsRate(500, 1, number -> queue.submit(number, threads.deadlineIn(WAIT)));
    }

    private RequestQueue<Integer, Integer> newQueue(int bytes, IntFunction<Duration> timeOfBatch) {
        var pool = new RequestQueue.Pool(
                threads, 1, () -> "the store", () -> new LockBackendException(Outcome.NOT_APPLIED, "not sent"));
        return new RequestQueue<>(pool, 1, _ -> bytes, batch -> {
            List<BatchedRequest<Integer, Integer>> sent =
                    batch.stream().filter(BatchedRequest::claim).toList();
            pass(timeOfBatch.apply(sent.size()));
            sent.forEach(request -> request.answered(request.content()));
        });
    }

    private void assertManagerKeepsRate(int capacity, double load, IntFunction<String> name) throws Exception {
        Duration roundTrip = Duration.ofMillis(330);
        LockBackend slow = new DelegatingBackend(MemoryLockBackend.of(MemoryStore.on(clock))) {
            @Override
            public <F extends BackendFeature> Optional<F> feature(Class<F> type) {
                return type == Handover.class ? Optional.empty() : super.feature(type);
            }

            @Override
            public Acquisition tryAcquire(LockRequest request) {
                if (request.answerWithin().compareTo(roundTrip) < 0) {
                    pass(request.answerWithin());
                    throw new LockBackendException(Outcome.UNKNOWN, "no answer in time");
                }
                pass(roundTrip);
                return super.tryAcquire(request);
            }
        };
        LockManager manager = LockManager.of(slow, ManagerOptions.DEFAULTS.withClock(clock));
        try {
            assertKeepsRate(
                    capacity,
                    load,
                    number -> manager.lock(name.apply(number))
                            .callAsync(WAIT, _ -> CompletableFuture.completedFuture(number)));
        } finally {
            clock.join(
                    clock.fork(() -> {
                        manager.close();
                        return true;
                    }),
                    Duration.ofMinutes(1));
        }
    }

    /** Counts the second half of the time, when the queue is full. */
    private void assertKeepsRate(int capacity, double load, IntFunction<CompletableFuture<?>> call) {
        AtomicInteger served = new AtomicInteger();
        int calls = 0;
        for (int step = 1; step <= 2 * SECONDS * STEPS_PER_SECOND; step++) {
            while (calls < load * capacity * step / STEPS_PER_SECOND) {
                var _ = call.apply(calls++).thenRun(served::incrementAndGet);
            }
            clock.advance(Duration.ofSeconds(1).dividedBy(STEPS_PER_SECOND));
            if (step == SECONDS * STEPS_PER_SECOND) {
                served.set(0);
            }
        }
        int inTime = served.get();
        clock.advance(Duration.ofMinutes(1));

        assertThat(inTime).isGreaterThanOrEqualTo(capacity * SECONDS * 9 / 10);
    }

    private void pass(Duration time) {
        threads.await(new CompletableFuture<>(), time);
    }
}
