// SPDX-License-Identifier: Apache-2.0
package io.polylock.redis.internal.execution;

import io.polylock.internal.support.Deadline;
import io.polylock.redis.internal.script.RedisErrors;
import io.polylock.redis.internal.script.Script;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * Lets requests share round trips when there are more of them than connections. Thread-safe.
 *
 * <ol>
 *   <li>While fewer requests are under way than the queue may use connections, each runs on the thread of its caller.
 *   <li>Further requests wait in the queue.
 *   <li>A sender takes all that wait, runs them as one {@link ScriptBatch}, and repeats that until the queue is empty. Senders have
 *       threads of their own, because the deadline or the interrupt of one caller must not end the requests of the others.
 * </ol>
 */
final class RequestQueue {

    /** More senders shorten the wait for the next batch, but their smaller batches cost more processor time on both sides. */
    private static final int MOST_SENDERS = 3;

    private static final int CAPACITY = 16_384;

    private final int connections;
    private final AtomicInteger freeInPool;
    private final Executor senderThreads;
    private final Consumer<List<BatchedRequest>> runBatch;
    private final Supplier<String> place;

    // guarded by this
    private final Queue<BatchedRequest> waiting = new ArrayDeque<>();
    private int onCallerThreads;
    private int inBatches;
    private int senders;

    /**
     * Starts no thread yet.
     *
     * @param connections the most connections that the requests of this queue use at a time
     * @param freeInPool counts the unused connections for all queues of the pool; negative while senders wait for one
     */
    RequestQueue(
            int connections,
            AtomicInteger freeInPool,
            Executor senderThreads,
            Consumer<List<BatchedRequest>> runBatch,
            Supplier<String> place) {
        this.connections = connections;
        this.freeInPool = freeInPool;
        this.senderThreads = senderThreads;
        this.runBatch = runBatch;
        this.place = place;
    }

    /** Returns true if the caller may use a connection itself. It must then call {@link #leave}. */
    synchronized boolean tryEnter() {
        // a sender that has not yet taken its batch will need a connection too
        int underWay = onCallerThreads + Math.max(senders, waiting.size() + inBatches);
        if (underWay >= connections || freeInPool.getAndUpdate(free -> free > 0 ? free - 1 : free) <= 0) {
            return false;
        }
        onCallerThreads++;
        return true;
    }

    void leave() {
        freeInPool.incrementAndGet();
        synchronized (this) {
            onCallerThreads--;
        }
        startSender();
    }

    /**
     * Adds a script to the next batch.
     *
     * @throws io.polylock.LockBackendException if the queue is full
     */
    PendingReply add(Script.Call call, Deadline deadline) {
        BatchedRequest request = new BatchedRequest(call, deadline, place);
        if (!offer(request)) {
            throw RedisErrors.queueFull(place.get(), CAPACITY);
        }
        startSender();
        return request::reply;
    }

    private synchronized boolean offer(BatchedRequest request) {
        while (!waiting.isEmpty() && waiting.element().isDone()) {
            waiting.remove();
        }
        return waiting.size() < CAPACITY && waiting.add(request);
    }

    private void startSender() {
        synchronized (this) {
            if (waiting.isEmpty() || senders == MOST_SENDERS || onCallerThreads + senders >= connections) {
                return;
            }
            senders++;
        }
        try {
            senderThreads.execute(this::sendUntilEmpty);
        } catch (RejectedExecutionException | OutOfMemoryError closedOrNoThread) {
            senderFailed(closedOrNoThread);
        }
    }

    private void sendUntilEmpty() {
        try {
            for (List<BatchedRequest> batch = nextBatch(); !batch.isEmpty(); batch = nextBatch()) {
                send(batch);
            }
        } catch (RuntimeException | Error e) {
            senderFailed(e);
            throw e;
        }
    }

    private void send(List<BatchedRequest> batch) {
        freeInPool.decrementAndGet();
        try {
            runBatch.accept(batch);
        } finally {
            freeInPool.incrementAndGet();
            synchronized (this) {
                inBatches -= batch.size();
            }
        }
    }

    /** An empty batch ends the sender. */
    private synchronized List<BatchedRequest> nextBatch() {
        List<BatchedRequest> batch = ScriptBatch.take(waiting);
        inBatches += batch.size();
        if (batch.isEmpty()) {
            senders--;
        }
        return batch;
    }

    private synchronized void senderFailed(Throwable cause) {
        senders--;
        while (senders == 0 && !waiting.isEmpty()) {
            waiting.remove().fail(RedisErrors.notSent(place.get(), cause));
        }
    }
}
