// SPDX-License-Identifier: Apache-2.0
package io.polylock.internal.support;

import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.spi.Deadline;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.ToIntFunction;

/**
 * Lets requests share round trips when there are more of them than connections. Thread-safe.
 *
 * <ol>
 *   <li>While fewer requests are under way than the queue may use connections, each runs on the thread of its caller.
 *   <li>Further requests wait in the queue.
 *   <li>A sender takes its share of them, runs it as one batch, and repeats that until the queue is empty. Senders have
 *       threads of their own, because the deadline or the interrupt of one caller must not end the requests of the others.
 * </ol>
 *
 * @param <C> the content of a request
 * @param <R> its reply
 */
public final class RequestQueue<C, R> {

    /**
     * These senders start for any request. A further one starts only for a whole share, because small batches cost more processor time
     * on both sides than they save waiting time.
     */
    private static final int USUAL_SENDERS = 3;

    /** A queue up to this length is one batch, because a further batch would cost more processor time than it saves waiting time. */
    private static final int LEAST_SHARE = 32;

    private static final int CAPACITY = 16_384;

    /** A write has no time limit, so a batch must fit into the send buffer of a socket whose server reads nothing. */
    public static final int MOST_BYTES = 32 * 1024;

    private final int connections;
    private final int mostSenders;
    private final Shared shared;
    private final DeadlineTimer timer;
    private final ToIntFunction<C> bytes;
    private final Consumer<List<BatchedRequest<C, R>>> runBatch;

    // guarded by this
    private final Queue<BatchedRequest<C, R>> waiting = new ArrayDeque<>();
    private int onCallerThreads;
    private int inBatches;
    private int batches;
    private int senders;

    /**
     * What the queues of one pool share.
     *
     * @param freeConnections the number of unused connections; negative while senders wait for one
     * @param timer ends the requests of {@link #submit} at their deadlines
     */
    public record Shared(
            AtomicInteger freeConnections,
            Executor senderThreads,
            ScheduledExecutorService timer,
            BatchedRequest.Store store) {}

    /**
     * Starts no thread yet.
     *
     * @param connections the most connections that the requests of this queue use at a time
     * @param bytes the approximate size of a request on the connection
     * @param runBatch gives each request of a batch its result
     */
    public RequestQueue(
            int connections, Shared shared, ToIntFunction<C> bytes, Consumer<List<BatchedRequest<C, R>>> runBatch) {
        this(connections, USUAL_SENDERS, shared, bytes, runBatch);
    }

    /** Creates a queue that may have more than the usual three senders, while their shares wait and connections are free. */
    public RequestQueue(
            int connections,
            int mostSenders,
            Shared shared,
            ToIntFunction<C> bytes,
            Consumer<List<BatchedRequest<C, R>>> runBatch) {
        this.connections = connections;
        this.mostSenders = mostSenders;
        this.shared = shared;
        this.timer = new DeadlineTimer(shared.timer);
        this.bytes = bytes;
        this.runBatch = runBatch;
    }

    /** Returns true if the caller may use a connection itself. It must then call {@link #leave}. */
    public synchronized boolean tryEnter() {
        // a sender that has not yet taken its batch will need a connection too
        int underWay = onCallerThreads + Math.max(senders, waiting.size() + inBatches);
        if (underWay >= connections || shared.freeConnections.getAndUpdate(free -> free > 0 ? free - 1 : free) <= 0) {
            return false;
        }
        onCallerThreads++;
        return true;
    }

    public void leave() {
        shared.freeConnections.incrementAndGet();
        synchronized (this) {
            onCallerThreads--;
        }
        startSender();
    }

    /**
     * Adds a request to the next batch.
     *
     * @throws LockBackendException if the queue is full
     */
    public BatchedRequest<C, R> add(C content, Deadline deadline) {
        BatchedRequest<C, R> request = new BatchedRequest<>(content, deadline, shared.store);
        enqueue(request);
        return request;
    }

    /**
     * Adds a request for which no thread waits. The future completes by the deadline, on the thread of a sender or the timer, or on
     * that of the caller if the request cannot be queued.
     */
    public CompletableFuture<R> submit(C content, Deadline deadline) {
        BatchedRequest<C, R> request = new BatchedRequest<>(content, deadline, shared.store);
        CompletableFuture<R> reply;
        try {
            reply = request.replyLater(timer);
        } catch (RejectedExecutionException | OutOfMemoryError closedOrNoThread) {
            return CompletableFuture.failedFuture(noThread(closedOrNoThread));
        }
        try {
            enqueue(request);
        } catch (LockBackendException full) {
            request.failed(full);
        }
        return reply;
    }

    private void enqueue(BatchedRequest<C, R> request) {
        if (!offer(request)) {
            throw new LockBackendException(
                    Outcome.NOT_APPLIED,
                    CAPACITY + " requests already wait for "
                            + shared.store.place().get() + "; limit the number of concurrent calls");
        }
        startSender();
    }

    /** Runs requests in batches on the thread of the caller, past the queue. All have a result afterwards. */
    public List<BatchedRequest<C, R>> runNow(List<C> contents, Deadline deadline) {
        List<BatchedRequest<C, R>> requests = contents.stream()
                .map(content -> new BatchedRequest<C, R>(content, deadline, shared.store))
                .toList();
        for (Queue<BatchedRequest<C, R>> unsent = new ArrayDeque<>(requests); !unsent.isEmpty(); ) {
            runBatch.accept(takeBatch(unsent, requests.size()));
        }
        return requests;
    }

    /** Removes the requests of one batch from the head of a queue, and drops those that were withdrawn. */
    private List<BatchedRequest<C, R>> takeBatch(Queue<BatchedRequest<C, R>> queue, int mostRequests) {
        List<BatchedRequest<C, R>> taken = new ArrayList<>();
        for (int size = 0; size < MOST_BYTES && taken.size() < mostRequests && !queue.isEmpty(); ) {
            BatchedRequest<C, R> next = queue.remove();
            if (!next.isDone()) {
                taken.add(next);
                size += bytes.applyAsInt(next.content());
            }
        }
        return taken;
    }

    private synchronized boolean offer(BatchedRequest<C, R> request) {
        while (!waiting.isEmpty() && waiting.element().isDone()) {
            waiting.remove();
        }
        return waiting.size() < CAPACITY && waiting.add(request);
    }

    private void startSender() {
        synchronized (this) {
            if (!needsSender() || senders == mostSenders || onCallerThreads + senders >= connections) {
                return;
            }
            senders++;
        }
        try {
            shared.senderThreads.execute(this::sendUntilEmpty);
        } catch (RejectedExecutionException | OutOfMemoryError closedOrNoThread) {
            senderFailed(closedOrNoThread);
        }
    }

    private synchronized boolean needsSender() {
        if (senders < USUAL_SENDERS) {
            return !waiting.isEmpty();
        }
        int withoutBatch = senders - batches;
        return waiting.size() >= LEAST_SHARE * (withoutBatch + 1) && shared.freeConnections.get() > withoutBatch;
    }

    private void sendUntilEmpty() {
        try {
            for (List<BatchedRequest<C, R>> batch = nextBatch(); !batch.isEmpty(); batch = nextBatch()) {
                send(batch);
            }
        } catch (RuntimeException | Error e) {
            senderFailed(e);
            throw e;
        }
    }

    private void send(List<BatchedRequest<C, R>> batch) {
        shared.freeConnections.decrementAndGet();
        try {
            runBatch.accept(batch);
        } catch (RuntimeException | Error e) {
            var failure = new LockBackendException(
                    Outcome.UNKNOWN,
                    "a batch of requests to " + shared.store.place().get() + " failed",
                    e);
            batch.forEach(request -> request.batchFailed(failure));
        } finally {
            shared.freeConnections.incrementAndGet();
            synchronized (this) {
                inBatches -= batch.size();
                batches--;
            }
        }
    }

    /**
     * Divides the open requests evenly among the senders, so that the store works on one batch while the client handles the replies of
     * another. An empty batch ends the sender. A short queue is left to the usual senders, if they all have a batch under way.
     */
    private synchronized List<BatchedRequest<C, R>> nextBatch() {
        int share = (waiting.size() + inBatches + senders - 1) / senders;
        boolean isSurplus = batches >= USUAL_SENDERS && waiting.size() < LEAST_SHARE;
        List<BatchedRequest<C, R>> batch = isSurplus ? List.of() : takeBatch(waiting, Math.max(LEAST_SHARE, share));
        inBatches += batch.size();
        if (batch.isEmpty()) {
            senders--;
        } else {
            batches++;
        }
        return batch;
    }

    /** Ends the requests outside the monitor, because their futures run code of the manager. */
    private void senderFailed(Throwable cause) {
        List<BatchedRequest<C, R>> stranded = new ArrayList<>();
        synchronized (this) {
            senders--;
            while (senders == 0 && !waiting.isEmpty()) {
                stranded.add(waiting.remove());
            }
        }
        stranded.forEach(request -> request.batchFailed(noThread(cause)));
    }

    private LockBackendException noThread(Throwable cause) {
        return new LockBackendException(
                Outcome.NOT_APPLIED,
                "no thread could send the request to " + shared.store.place().get(),
                cause);
    }
}
