// SPDX-License-Identifier: Apache-2.0
package io.polylock.spi.support;

import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.engine.internal.support.QueueOrder;
import io.polylock.engine.internal.support.SafeLog;
import io.polylock.spi.Deadline;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.Iterator;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.function.ToIntFunction;

/**
 * Lets requests share round trips when there are more of them than connections. Thread-safe.
 *
 * <ol>
 *   <li>While a connection is free, {@link #call(Object, Deadline, Consumer) call} runs its request alone, on the thread of its caller.
 *   <li>Further requests wait in the queue, and so do all requests of {@link #submit}.
 *   <li>A <em>sender</em> takes its share of the waiting requests, runs it as one batch, and repeats that until the queue is empty.
 *       Senders have threads of their own, because the deadline or the interrupt of one caller must not end the requests of the others.
 *   <li>If requests expire, the store is overloaded. Senders then take smaller batches. While the oldest request has used more than half
 *       of its time, they also take the newest ones first, which can still be answered in time.
 * </ol>
 *
 * @param <C> the content of a request
 * @param <R> its reply
 */
public final class RequestQueue<C, R> {

    /**
     * Up to this many senders start as soon as a request waits. A further one starts only if {@link #LEAST_SHARE} requests wait for
     * it, because small batches cost more processor time on both sides than they save waiting time.
     */
    private static final int USUAL_SENDERS = 3;

    /** A queue up to this length is sent as one batch, and is not divided among senders. */
    private static final int LEAST_SHARE = 32;

    /** The most requests that may wait. Further ones fail at once. */
    private static final int CAPACITY = 16_384;

    /** The largest batch. A write has no timeout, so a batch must fit into the send buffer of a socket whose server reads nothing. */
    public static final int MOST_BYTES = 32 * 1024;

    private final Pool pool;
    private final int connections;
    private final ToIntFunction<C> bytes;
    private final Consumer<List<BatchedRequest<C, R>>> runBatch;

    // The monitor of the queue guards all fields below.
    private final Deque<BatchedRequest<C, R>> waiting = new ArrayDeque<>();
    private final BatchLimit batchLimit = new BatchLimit(LEAST_SHARE);
    private final QueueOrder order = new QueueOrder();
    private int requestsOnCallerThreads;
    private int requestsInBatches;
    private int batchesInFlight;
    private int senders;

    /** The connections that several queues share, and the threads that send on them. Thread-safe. */
    public static final class Pool {

        final BackendThreads threads;
        final Supplier<String> serverName;
        final Supplier<LockBackendException> notSentInTime;
        private final Executor senderThreads;
        private final int mostSenders;

        /** Negative while senders wait for a connection. */
        private final AtomicInteger freeConnections;

        /**
         * Starts no thread yet.
         *
         * @param connections the number of connections. A caller runs its request alone only while one is free. Senders may exceed the
         *     number, and must then wait for the pool of the client
         * @param serverName the address of the store, for messages
         * @param notSentInTime the failure of a request whose deadline passed before it was written
         */
        public Pool(
                BackendThreads threads,
                int connections,
                Supplier<String> serverName,
                Supplier<LockBackendException> notSentInTime) {
            this(
                    threads,
                    new AtomicInteger(connections),
                    serverName,
                    notSentInTime,
                    threads.pool("sender"),
                    USUAL_SENDERS);
        }

        private Pool(
                BackendThreads threads,
                AtomicInteger freeConnections,
                Supplier<String> serverName,
                Supplier<LockBackendException> notSentInTime,
                Executor senderThreads,
                int mostSenders) {
            this.threads = threads;
            this.freeConnections = freeConnections;
            this.serverName = serverName;
            this.notSentInTime = notSentInTime;
            this.senderThreads = senderThreads;
            this.mostSenders = mostSenders;
        }

        /**
         * Returns the same connections with other senders.
         *
         * @param senderThreads throws {@link RejectedExecutionException} if a sender will not run
         * @param mostSenders for each queue; the default is three
         */
        public Pool withSenders(Executor senderThreads, int mostSenders) {
            return new Pool(threads, freeConnections, serverName, notSentInTime, senderThreads, mostSenders);
        }

        /** Returns the same connections with another failure for requests that were not written in time. */
        public Pool withFailure(Supplier<LockBackendException> notSentInTime) {
            return new Pool(threads, freeConnections, serverName, notSentInTime, senderThreads, mostSenders);
        }

        private boolean tryTakeConnection() {
            return freeConnections.getAndUpdate(free -> free > 0 ? free - 1 : free) > 0;
        }

        LockBackendException noThread(Throwable cause) {
            return new LockBackendException(
                    Outcome.NOT_APPLIED, "no thread could send the request to " + serverName.get(), cause);
        }
    }

    /**
     * Starts no thread yet.
     *
     * @param connections the most connections of the pool that the requests of this queue use at a time
     * @param bytes the approximate size of a request on the connection
     * @param runBatch {@linkplain BatchedRequest#claim claims} each request just before it writes it, and gives each a result. One
     *     without a result waits for its deadline. If it throws, the requests end by {@link BatchedRequest#batchFailed}
     */
    public RequestQueue(
            Pool pool, int connections, ToIntFunction<C> bytes, Consumer<List<BatchedRequest<C, R>>> runBatch) {
        if (connections < 1 || pool.mostSenders < 1) {
            throw new IllegalArgumentException("a request queue needs at least one connection and one sender");
        }
        this.pool = pool;
        this.connections = connections;
        this.bytes = bytes;
        this.runBatch = runBatch;
    }

    /**
     * Runs a request, and waits for its {@linkplain BatchedRequest#reply reply}.
     *
     * @param runAlone runs on the thread of the caller if a connection is free. If it neither claims the request nor gives it a result, the
     *     request joins the next batch
     * @throws LockBackendException if the request fails, or the queue is full
     */
    public R call(C content, Deadline deadline, Consumer<BatchedRequest<C, R>> runAlone) {
        BatchedRequest<C, R> request = new BatchedRequest<>(content, deadline, pool);
        if (tryTakeConnectionForCaller()) {
            try {
                runAlone.accept(request);
            } finally {
                returnConnectionOfCaller();
            }
        }
        enqueue(request);
        return request.reply();
    }

    /** As {@link #call(Object, Deadline, Consumer)}, but always in a batch. */
    public R call(C content, Deadline deadline) {
        BatchedRequest<C, R> request = new BatchedRequest<>(content, deadline, pool);
        enqueue(request);
        return request.reply();
    }

    /**
     * Adds a request for which no thread waits. The future completes by the deadline, on the thread of a sender or the timer, or on
     * that of the caller if the request cannot be queued.
     */
    public CompletableFuture<R> submit(C content, Deadline deadline) {
        BatchedRequest<C, R> request = new BatchedRequest<>(content, deadline, pool);
        CompletableFuture<R> reply = request.replyLater();
        enqueue(request);
        return reply;
    }

    /**
     * Runs requests in batches on the thread of the caller, past the queue. A {@link LockBackendException} ends only the
     * requests of its batch. Any other exception reaches the caller, although earlier batches may have been applied.
     */
    public List<BatchedRequest<C, R>> runNow(List<C> contents, Deadline deadline) {
        List<BatchedRequest<C, R>> requests = contents.stream()
                .map(content -> new BatchedRequest<C, R>(content, deadline, pool))
                .toList();
        requests.forEach(request -> request.bytes = bytes.applyAsInt(request.content()));
        Queue<BatchedRequest<C, R>> unsent = new ArrayDeque<>(requests);
        while (!unsent.isEmpty()) {
            run(takeBatch(unsent.iterator(), requests.size()));
        }
        return requests;
    }

    // On the thread of a caller

    private synchronized boolean tryTakeConnectionForCaller() {
        // A sender that has not taken its batch yet will need a connection too, so it counts like a request.
        int underWay = requestsOnCallerThreads + Math.max(senders, waiting.size() + requestsInBatches);
        if (underWay >= connections || !pool.tryTakeConnection()) {
            return false;
        }
        requestsOnCallerThreads++;
        return true;
    }

    private void returnConnectionOfCaller() {
        pool.freeConnections.incrementAndGet();
        synchronized (this) {
            requestsOnCallerThreads--;
        }
        startSenderIfNeeded();
    }

    /** Lets a request wait for a batch, unless its caller has already run it alone. */
    private void enqueue(BatchedRequest<C, R> request) {
        if (request.isDone() || request.isWritten()) {
            return;
        }
        request.bytes = bytes.applyAsInt(request.content());
        if (offer(request)) {
            startSenderIfNeeded();
        } else {
            request.failed(new LockBackendException(
                    Outcome.NOT_APPLIED,
                    CAPACITY + " requests already wait for " + pool.serverName.get()
                            + "; limit the number of concurrent calls"));
        }
    }

    private synchronized boolean offer(BatchedRequest<C, R> request) {
        dropEndedAtFront();
        return waiting.size() < CAPACITY && waiting.add(request);
    }

    /** Removes the oldest requests as far as they have expired or have a result. The caller or the timer of an expired one fails it. */
    private synchronized void dropEndedAtFront() {
        while (!waiting.isEmpty()) {
            BatchedRequest<C, R> oldest = waiting.getFirst();
            if (oldest.age() == QueueOrder.Age.EXPIRED) {
                order.requestExpired();
            } else if (!oldest.isDone()) {
                return;
            }
            waiting.removeFirst();
        }
        order.queueEmptied();
    }

    private void startSenderIfNeeded() {
        synchronized (this) {
            boolean hasRoomForSender = senders < pool.mostSenders && requestsOnCallerThreads + senders < connections;
            if (!needsSender() || !hasRoomForSender) {
                return;
            }
            senders++;
        }
        try {
            pool.senderThreads.execute(SafeLog.withoutBlocking(this::sendUntilEmpty));
        } catch (RejectedExecutionException | OutOfMemoryError closedOrNoThread) {
            senderFailed(closedOrNoThread);
        }
    }

    /** Beyond the usual senders, a new one needs a share and a connection that the senders without a batch will leave over. */
    private synchronized boolean needsSender() {
        if (senders < USUAL_SENDERS) {
            return !waiting.isEmpty();
        }
        int sendersWithoutBatch = senders - batchesInFlight;
        return waiting.size() >= LEAST_SHARE * (sendersWithoutBatch + 1)
                && pool.freeConnections.get() > sendersWithoutBatch;
    }

    // On the thread of a sender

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

    /**
     * Returns the next batch of a sender, or an empty one if the sender must end. That happens if no request waits, and also if only a
     * few wait while the usual number of batches is in flight. The senders of those batches will take them.
     */
    private synchronized List<BatchedRequest<C, R>> nextBatch() {
        dropEndedAtFront();
        boolean takesNewest =
                !waiting.isEmpty() && order.takesNewest(waiting.getFirst().age());
        boolean isSenderSurplus = batchesInFlight >= USUAL_SENDERS && waiting.size() < LEAST_SHARE;
        List<BatchedRequest<C, R>> batch = isSenderSurplus
                ? List.of()
                : takeBatch(takesNewest ? waiting.descendingIterator() : waiting.iterator(), shareOfOneSender());
        requestsInBatches += batch.size();
        if (batch.isEmpty()) {
            senders--;
        } else {
            batchesInFlight++;
        }
        if (senders == 0) {
            batchLimit.reset();
        }
        return batch;
    }

    /** Divides the open requests evenly, so that the store works on one batch while the client handles the replies of another. */
    private synchronized int shareOfOneSender() {
        int evenShare = Math.ceilDiv(waiting.size() + requestsInBatches, senders);
        return Math.max(LEAST_SHARE, Math.min(batchLimit.requests(), evenShare));
    }

    /** Removes the requests of one batch from one end of a queue, and drops those that were withdrawn. */
    private List<BatchedRequest<C, R>> takeBatch(Iterator<BatchedRequest<C, R>> queue, int mostRequests) {
        List<BatchedRequest<C, R>> taken = new ArrayList<>();
        int takenBytes = 0;
        while (takenBytes < MOST_BYTES && taken.size() < mostRequests && queue.hasNext()) {
            BatchedRequest<C, R> next = queue.next();
            queue.remove();
            if (!next.isDone()) {
                taken.add(next);
                takenBytes += next.bytes;
            }
        }
        return taken;
    }

    private void send(List<BatchedRequest<C, R>> batch) {
        long startNanos = pool.threads.clock().nanoTime();
        // The batch counts as late if it misses the deadline of the request in its middle.
        long allowedNanos = batch.get(batch.size() / 2).deadline().nanos() - startNanos;
        pool.freeConnections.decrementAndGet();
        try {
            run(batch);
        } catch (Throwable e) { // Code in another JVM language may also throw checked exceptions.
            var failure = new LockBackendException(
                    Outcome.UNKNOWN, "a batch of requests to " + pool.serverName.get() + " failed", e);
            batch.forEach(request -> request.batchFailed(failure));
        } finally {
            pool.freeConnections.incrementAndGet();
            batchEnded(batch.size(), startNanos, allowedNanos);
        }
    }

    private void run(List<BatchedRequest<C, R>> batch) {
        try {
            runBatch.accept(batch);
        } catch (LockBackendException e) {
            batch.forEach(request -> request.batchFailed(e));
        }
    }

    private synchronized void batchEnded(int size, long startNanos, long allowedNanos) {
        requestsInBatches -= size;
        batchesInFlight--;
        long tookNanos = pool.threads.clock().nanoTime() - startNanos;
        batchLimit.batchEnded(size, tookNanos, allowedNanos);
        if (tookNanos >= allowedNanos) {
            order.requestExpired();
        }
    }

    /**
     * A sender could not start, or has died. If it was the last one, no thread sends the waiting requests, so they fail. That
     * happens outside the monitor, because their futures run code of the manager.
     */
    private void senderFailed(Throwable cause) {
        List<BatchedRequest<C, R>> stranded;
        synchronized (this) {
            senders--; // This comes before any allocation, because the heap may be full.
            stranded = new ArrayList<>();
            while (senders == 0 && !waiting.isEmpty()) {
                stranded.add(waiting.remove());
            }
        }
        stranded.forEach(request -> request.batchFailed(pool.noThread(cause)));
    }
}
