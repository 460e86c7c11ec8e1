// SPDX-License-Identifier: Apache-2.0
package io.polylock.redisson.internal.execution;

import io.polylock.engine.internal.support.AcquireLimiter;
import io.polylock.engine.internal.support.Futures;
import io.polylock.redisson.internal.client.RedissonInternals;
import io.polylock.redisson.internal.client.ScriptCall;
import io.polylock.redisson.internal.client.ScriptRequest;
import io.polylock.redissupport.internal.ScriptResult;
import io.polylock.spi.Deadline;
import io.polylock.spi.LockRequest;
import io.polylock.spi.support.BackendThreads;
import io.polylock.spi.support.BatchedRequest;
import io.polylock.spi.support.RequestQueue;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Lets requests share round trips through a {@link RequestQueue}. Each master has its own queues, so that a silent one delays no
 * other. The queues leave some connections of the client to renewals, which do not pass through them, and to the application.
 * Thread-safe.
 */
public final class ScriptQueues {

    /** Each kind has its own queue, so that a holder waits for no acquire request. */
    public enum Kind {
        ACQUIRE,
        HAND_OVER,
        RELEASE
    }

    /** The job of the threads that send batches and await their replies. */
    static final String SENDER = "sender";

    /**
     * The size of a usual request. Netty's writes do not block, so it only limits a batch to 128 requests, which are all unknown if
     * its connection breaks.
     */
    private static final int BYTES = 256;

    /** With more callers, requests that travel alone cost more processor time than they save waiting time, whatever the pool. */
    private static final int MOST_CALLERS_ALONE = 16;

    /** For each queue. With three, many requests would wait for a round trip while the server is idle. */
    private static final int MOST_SENDERS = 5;

    private final RedissonInternals internals;
    private final ScriptExecutor executor;
    private final CheckedRequests checked;
    private final BackendThreads threads;

    private final Map<String, Master> byAddress = new ConcurrentHashMap<>();

    /**
     * The queues of a master.
     *
     * @param queues a call is built late, because only a connected client knows whether a release is published with sharded pub/sub
     * @param callers the threads that wait for a reply, of all kinds: busy callers move together, and leave one queue empty for a moment
     */
    private record Master(Map<Kind, RequestQueue<Supplier<ScriptCall>, Object>> queues, AtomicInteger callers) {

        RequestQueue<Supplier<ScriptCall>, Object> queue(Kind kind) {
            return Objects.requireNonNull(queues.get(kind));
        }
    }

    public ScriptQueues(
            RedissonInternals internals, ScriptExecutor executor, CheckedRequests checked, BackendThreads threads) {
        this.internals = internals;
        this.executor = executor;
        this.checked = checked;
        this.threads = threads;
    }

    /** Returns the reply of a script. It runs on the calling thread while few requests are under way. */
    public Object run(Kind kind, LockRequest request, Supplier<ScriptCall> call) {
        Deadline deadline = Deadline.in(request.answerWithin());
        executor.connect(deadline);
        ScriptCall built = call.get(); // not by the sender, which serves many requests
        Master master = master(built::lockKey);
        boolean mayRunAlone = master.callers.incrementAndGet() <= MOST_CALLERS_ALONE;
        try {
            return master.queue(kind).call(() -> built, deadline, alone -> {
                if (mayRunAlone) {
                    alone.answered(
                            checked.send(new ScriptRequest(built, deadline)).finish());
                }
            });
        } finally {
            master.callers.decrementAndGet();
        }
    }

    /** Sends a script for each subject in few round trips from the calling thread, past the queues. */
    public <T> List<ScriptResult> runNow(List<T> subjects, Function<T, ScriptCall> script, Deadline deadline) {
        executor.requireOpen();
        if (subjects.isEmpty()) {
            return List.of();
        }
        List<Supplier<ScriptCall>> calls = subjects.stream()
                .<Supplier<ScriptCall>>map(subject -> () -> script.apply(subject))
                .toList();
        Master master = master(() -> calls.getFirst().get().lockKey());
        return master.queue(Kind.HAND_OVER).runNow(calls, deadline).stream()
                .map(request -> ScriptResult.of(request::reply))
                .toList();
    }

    /** Runs a script without blocking. */
    public CompletableFuture<Object> submit(Kind kind, LockRequest request, Supplier<ScriptCall> call) {
        return Futures.orFailed(() -> {
            executor.requireOpen();
            return master(() -> internals.key(request.name()))
                    .queue(kind)
                    .submit(call, Deadline.in(request.answerWithin()));
        });
    }

    private Master master(Supplier<String> key) {
        return byAddress.computeIfAbsent(executor.masterOf(key), _ -> newMaster());
    }

    private Master newMaster() {
        int connections = AcquireLimiter.unreserved(internals.poolSize());
        var shared = new RequestQueue.Pool(threads, connections, executor::serverName, executor::notSentInTime)
                .withSenders(threads.pool(SENDER), MOST_SENDERS);
        Repetitions repetitions = new Repetitions(internals, threads);
        Consumer<List<BatchedRequest<Supplier<ScriptCall>, Object>>> runBatch =
                batch -> new QueuedBatch(executor, checked, repetitions).run(batch);
        SharedReleases sharedReleases = new SharedReleases(executor, checked);
        Consumer<List<BatchedRequest<Supplier<ScriptCall>, Object>>> runReleases = batch -> {
            List<BatchedRequest<Supplier<ScriptCall>, Object>> others = sharedReleases.run(batch);
            if (!others.isEmpty()) {
                runBatch.accept(others);
            }
        };
        Master master = new Master(new EnumMap<>(Kind.class), new AtomicInteger());
        for (Kind kind : Kind.values()) {
            int most = kind == Kind.ACQUIRE ? AcquireLimiter.unreserved(connections) : connections;
            master.queues.put(
                    kind, new RequestQueue<>(shared, most, _ -> BYTES, kind == Kind.RELEASE ? runReleases : runBatch));
        }
        return master;
    }
}
