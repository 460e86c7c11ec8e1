// SPDX-License-Identifier: Apache-2.0
package io.polylock.internal.support;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.spi.Deadline;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class RequestQueueTest {

    /** The senders that a queue has started. They run only when the test runs them. */
    private final Queue<Runnable> senders = new ArrayDeque<>();

    @Test
    void anUnexpectedFailureOfABatchEndsEachRequestWithItsOwnOutcome() {
        IllegalStateException closed = new IllegalStateException("closed");
        RequestQueue<String, String> queue = newQueue(1, batch -> {
            batch.get(0).claim();
            throw closed;
        });
        BatchedRequest<String, String> written = queue.add("written", Deadline.in(Duration.ofMinutes(1)));
        BatchedRequest<String, String> unwritten = queue.add("unwritten", Deadline.in(Duration.ofMinutes(1)));

        senders.remove().run();

        assertThatThrownBy(written::reply)
                .hasRootCause(closed)
                .isInstanceOfSatisfying(
                        LockBackendException.class, e -> assertThat(e.outcome()).isEqualTo(Outcome.UNKNOWN));
        assertThatThrownBy(unwritten::reply)
                .isInstanceOfSatisfying(
                        LockBackendException.class, e -> assertThat(e.outcome()).isEqualTo(Outcome.NOT_APPLIED));
        assertThat(queue.tryEnter()).isTrue();
    }

    @Test
    void theSendersShareALongQueueAndSendAllOfItAtTheSameTime() {
        assertThat(batchesUnderWay(8, 200)).containsExactly(67, 67, 66);
        assertThat(batchesUnderWay(2, 200)).containsExactly(100, 100);
        assertThat(batchesUnderWay(1, 200)).containsExactly(200);
    }

    @Test
    void aShortQueueIsOneBatch() {
        assertThat(batchesUnderWay(8, 32)).containsExactly(32);
    }

    @Test
    void oneSenderEmptiesTheQueueIfTheOthersNeverRun() {
        List<BatchedRequest<String, String>> sent = new ArrayList<>();
        List<BatchedRequest<String, String>> queued = fill(newQueue(8, sent::addAll), 200);

        senders.remove().run();

        assertThat(sent).isEqualTo(queued);
    }

    @Test
    void aFurtherSenderStartsOnlyForAWholeShareAndAFreeConnection() {
        assertThat(sendersBesideThreeBatches(8, 31)).isZero();
        assertThat(sendersBesideThreeBatches(8, 32)).isEqualTo(1);
        assertThat(sendersBesideThreeBatches(8, 63)).isEqualTo(1);
        assertThat(sendersBesideThreeBatches(8, 500)).isEqualTo(2);
        assertThat(sendersBesideThreeBatches(4, 500)).isEqualTo(1);
        assertThat(sendersBesideThreeBatches(3, 500)).isZero();
    }

    @Test
    void aFurtherSenderLeavesAShortQueueToTheUsualSenders() {
        List<Integer> sizes = new ArrayList<>();
        List<Integer> untilItEnded = new ArrayList<>();
        CompletableFuture<RequestQueue<String, String>> queue = new CompletableFuture<>();
        queue.complete(newQueueOfFiveSenders(8, batch -> sizes.add(batch.size()), () -> {
            fill(queue.join(), 40);
            senders.remove().run();
            untilItEnded.addAll(sizes);
        }));

        fill(queue.join(), 1);
        senders.remove().run();

        assertThat(untilItEnded).containsExactly(1, 1, 1, 32);
        assertThat(sizes).containsExactly(1, 1, 1, 32, 8);
    }

    private int sendersBesideThreeBatches(int freeConnections, int requests) {
        AtomicInteger started = new AtomicInteger(-1);
        CompletableFuture<RequestQueue<String, String>> queue = new CompletableFuture<>();
        queue.complete(newQueueOfFiveSenders(freeConnections, batch -> {}, () -> {
            fill(queue.join(), requests);
            started.set(senders.size());
            senders.clear();
        }));
        fill(queue.join(), 1);
        senders.remove().run();
        return started.get();
    }

    /** The first request leads to three batches of one request each. The step runs while all three are under way. */
    private RequestQueue<String, String> newQueueOfFiveSenders(
            int freeConnections, Consumer<List<BatchedRequest<String, String>>> onBatch, Runnable step) {
        AtomicInteger batches = new AtomicInteger();
        CompletableFuture<RequestQueue<String, String>> queue = new CompletableFuture<>();
        queue.complete(new RequestQueue<>(8, 5, shared(freeConnections), String::length, batch -> {
            onBatch.accept(batch);
            int number = batches.incrementAndGet();
            if (number < 3) {
                fill(queue.join(), 1);
                senders.remove().run();
            } else if (number == 3) {
                step.run();
            }
        }));
        return queue.join();
    }

    /** Returns the sizes of the batches. Each sender runs while the batch of the one before it is under way. */
    private List<Integer> batchesUnderWay(int connections, int requests) {
        List<Integer> sizes = new ArrayList<>();
        RequestQueue<String, String> queue = newQueue(connections, batch -> {
            sizes.add(batch.size());
            while (!senders.isEmpty()) {
                senders.remove().run();
            }
        });
        fill(queue, requests);
        senders.remove().run();
        return sizes;
    }

    private static List<BatchedRequest<String, String>> fill(RequestQueue<String, String> queue, int requests) {
        return Stream.generate(() -> queue.add("request", Deadline.in(Duration.ofMinutes(1))))
                .limit(requests)
                .toList();
    }

    private RequestQueue<String, String> newQueue(
            int connections, Consumer<List<BatchedRequest<String, String>>> runBatch) {
        return new RequestQueue<>(connections, shared(connections), String::length, runBatch);
    }

    private RequestQueue.Shared shared(int freeConnections) {
        var store = new BatchedRequest.Store(
                () -> "the store", () -> new LockBackendException(Outcome.NOT_APPLIED, "late"));
        return new RequestQueue.Shared(
                new AtomicInteger(freeConnections), senders::add, DaemonThreads.timer("timer"), store);
    }
}
