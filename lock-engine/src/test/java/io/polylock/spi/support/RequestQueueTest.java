// SPDX-License-Identifier: Apache-2.0
package io.polylock.spi.support;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.engine.internal.support.Futures;
import io.polylock.memory.VirtualClock;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class RequestQueueTest {

    private static final Duration LIMIT = Duration.ofSeconds(2);

    private final VirtualClock clock = new VirtualClock();
    private final BackendThreads threads = new BackendThreads("test", clock);

    /** The senders that a queue has started. They run only when the test runs them. */
    private final Queue<Runnable> senders = new ArrayDeque<>();

    @Test
    void anUnexpectedFailureOfABatchEndsEachRequestWithItsOwnOutcome() {
        IllegalStateException closed = new IllegalStateException("closed");
        RequestQueue<String, String> queue = newQueue(1, batch -> {
            batch.get(0).claim();
            throw closed;
        });
        List<CompletableFuture<String>> replies = fill(queue, 2);

        senders.remove().run();

        assertThatThrownBy(replies.get(0)::join).hasRootCause(closed);
        assertThat(replies).map(RequestQueueTest::outcome).containsExactly(Outcome.UNKNOWN, Outcome.NOT_APPLIED);
        assertThat(queue.call("next", threads.deadlineIn(LIMIT), alone -> alone.answered("alone")))
                .isEqualTo("alone");
    }

    @Test
    void aBatchThatThrowsARefusalKeepsItsOutcome() {
        RequestQueue<String, String> queue = newQueue(1, _ -> {
            throw new LockBackendException(Outcome.REFUSED, "wrong password");
        });
        List<CompletableFuture<String>> replies = fill(queue, 1);

        senders.remove().run();

        assertThat(replies).map(RequestQueueTest::outcome).containsExactly(Outcome.REFUSED);
    }

    @Test
    void aFailedBatchPastTheQueueKeepsTheResultsOfTheOthers() {
        var queue = new RequestQueue<String, String>(pool(1), 1, _ -> RequestQueue.MOST_BYTES, batch -> {
            if (batch.get(0).content().equals("second")) {
                throw new LockBackendException(Outcome.NOT_APPLIED, "no connection");
            }
            batch.get(0).answered("applied");
        });

        var requests = queue.runNow(List.of("first", "second"), threads.deadlineIn(LIMIT));

        assertThat(requests.get(0).reply()).isEqualTo("applied");
        assertThatThrownBy(requests.get(1)::reply).hasMessageContaining("no connection");
    }

    @Test
    void aQueueThatCouldNeverSendIsRefused() {
        assertThatThrownBy(() -> newQueue(0, _ -> {})).isInstanceOf(IllegalArgumentException.class);
    }

    @Test
    void aCheckedExceptionOfAnotherLanguageEndsOnlyItsBatch() {
        RequestQueue<String, String> queue =
                newQueue(1, _ -> RequestQueueTest.<RuntimeException>throwUnchecked(new IOException("broken")));

        for (int batch = 0; batch < 2; batch++) {
            List<CompletableFuture<String>> replies = fill(queue, 1);
            senders.remove().run();
            assertThat(replies).map(RequestQueueTest::outcome).containsExactly(Outcome.NOT_APPLIED);
        }
    }

    @SuppressWarnings("unchecked")
    private static <E extends Throwable> void throwUnchecked(Throwable failure) throws E {
        throw (E) failure;
    }

    @Test
    void aRequestEndsAtItsOwnDeadlineAndIsUnknownOnlyIfItWasWritten() {
        RequestQueue<String, String> queue = newQueue(1, batch -> batch.get(0).claim());
        CompletableFuture<String> written = queue.submit("written", threads.deadlineIn(LIMIT));
        CompletableFuture<String> blocking = clock.fork(() -> queue.call("blocking", threads.deadlineIn(LIMIT)));
        clock.advance(Duration.ZERO);
        CompletableFuture<String> later = queue.submit("later", threads.deadlineIn(LIMIT.plusNanos(1)));
        senders.remove().run();

        clock.advance(LIMIT.minusNanos(1));
        assertThat(List.of(written, blocking, later)).noneMatch(CompletableFuture::isDone);
        clock.advance(Duration.ofNanos(1));

        assertThat(outcome(written)).isEqualTo(Outcome.UNKNOWN);
        assertThat(outcome(blocking)).isEqualTo(Outcome.NOT_APPLIED);
        assertThat(later).isNotDone();
    }

    @Test
    void aRequestThatEndedInTheQueueIsNeverSent() {
        List<BatchedRequest<String, String>> sent = new ArrayList<>();
        RequestQueue<String, String> queue = newQueue(1, sent::addAll);
        CompletableFuture<String> late = queue.submit("late", threads.deadlineIn(LIMIT));
        CompletableFuture<Thread> caller = new CompletableFuture<>();
        CompletableFuture<String> interrupted = clock.fork(() -> {
            caller.complete(Thread.currentThread());
            return queue.call("interrupted", threads.deadlineIn(LIMIT.multipliedBy(2)));
        });
        clock.advance(LIMIT);
        clock.interrupt(caller.join());
        clock.advance(Duration.ZERO);

        senders.remove().run();

        assertThat(List.of(late, interrupted)).map(RequestQueueTest::outcome).containsOnly(Outcome.NOT_APPLIED);
        assertThat(sent).isEmpty();
    }

    @Test
    void anInterruptedCallerWaitsForTheReplyToAWrittenRequest() {
        List<BatchedRequest<String, String>> sent = new ArrayList<>();
        RequestQueue<String, String> queue = newQueue(1, sent::addAll);
        CompletableFuture<Thread> caller = new CompletableFuture<>();
        CompletableFuture<String> reply = clock.fork(() -> {
            caller.complete(Thread.currentThread());
            return queue.call("request", threads.deadlineIn(LIMIT)) + ", interrupted: " + Thread.interrupted();
        });
        clock.advance(Duration.ZERO);
        senders.remove().run();
        sent.get(0).claim();

        clock.interrupt(caller.join());
        clock.advance(LIMIT.dividedBy(2));
        sent.get(0).answered("granted");
        clock.advance(Duration.ZERO);

        assertThat(reply).isCompletedWithValue("granted, interrupted: true");
    }

    @Test
    void callersThatFindNoConnectionShareTheNextRoundTrip() {
        List<Integer> sizes = new ArrayList<>();
        Consumer<List<BatchedRequest<String, String>>> roundTrip = batch -> {
            sizes.add(batch.size());
            threads.await(new CompletableFuture<>(), Duration.ofMillis(10));
            batch.forEach(request -> request.answered(request.content()));
        };
        var queue = new RequestQueue<>(pool(1), 1, String::length, roundTrip);
        List<CompletableFuture<String>> replies = new ArrayList<>();
        for (String content : List.of("a", "b", "c", "d")) {
            replies.add(clock.fork(
                    () -> queue.call(content, threads.deadlineIn(LIMIT), alone -> roundTrip.accept(List.of(alone)))));
            clock.advance(Duration.ofMillis(1));
        }

        clock.advance(Duration.ofMillis(16));

        assertThat(replies).map(reply -> reply.getNow("open")).containsExactly("a", "b", "c", "d");
        assertThat(sizes).containsExactly(1, 3);
    }

    @Test
    void aRequestJoinsABatchOnlyIfItsCallerHasNotWrittenIt() {
        List<String> sent = new ArrayList<>();
        RequestQueue<String, String> queue =
                newQueue(2, batch -> batch.forEach(request -> sent.add(request.content())));
        var _ = clock.fork(() -> queue.call("written", threads.deadlineIn(LIMIT), BatchedRequest::claim));
        clock.advance(Duration.ZERO);
        var _ = clock.fork(() -> queue.call("declined", threads.deadlineIn(LIMIT), _ -> {}));
        clock.advance(Duration.ZERO);

        senders.remove().run();
        clock.advance(LIMIT);

        assertThat(sent).containsExactly("declined");
    }

    @Test
    void afterTheCloseANewRequestIsNotAppliedAndAnOpenOneStillEndsInTime() {
        RequestQueue<String, String> queue = newQueue(1, _ -> {});
        CompletableFuture<String> open = queue.submit("open", threads.deadlineIn(LIMIT));

        threads.close();

        assertThat(outcome(queue.submit("new", threads.deadlineIn(LIMIT)))).isEqualTo(Outcome.NOT_APPLIED);
        assertThat(open).isNotDone();
        clock.advance(LIMIT);
        assertThat(outcome(open)).isEqualTo(Outcome.NOT_APPLIED);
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
        fill(newQueue(8, sent::addAll), 200);

        senders.remove().run();

        assertThat(sent)
                .map(BatchedRequest::content)
                .isEqualTo(IntStream.range(0, 200).mapToObj(Integer::toString).toList());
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
        queue.complete(newQueueOfFiveSenders(freeConnections, _ -> {}, () -> {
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
        queue.complete(new RequestQueue<>(
                pool(freeConnections).withSenders(senders::add, 5), 8, String::length, batch -> {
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

    private List<CompletableFuture<String>> fill(RequestQueue<String, String> queue, int requests) {
        return IntStream.range(0, requests)
                .mapToObj(number -> queue.submit(Integer.toString(number), threads.deadlineIn(LIMIT)))
                .toList();
    }

    private static Outcome outcome(CompletableFuture<String> reply) {
        assertThat(reply).isDone();
        return catchThrowableOfType(LockBackendException.class, () -> Futures.resultOf(reply))
                .outcome();
    }

    private RequestQueue<String, String> newQueue(
            int connections, Consumer<List<BatchedRequest<String, String>>> runBatch) {
        return new RequestQueue<>(
                pool(connections).withSenders(senders::add, 3), connections, String::length, runBatch);
    }

    private RequestQueue.Pool pool(int connections) {
        return new RequestQueue.Pool(
                threads, connections, () -> "the store", () -> new LockBackendException(Outcome.NOT_APPLIED, "late"));
    }
}
