// SPDX-License-Identifier: Apache-2.0
package io.polylock.redis.internal.cluster;

import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.internal.support.DaemonThreads;
import io.polylock.internal.support.redis.Slots;
import io.polylock.redis.internal.cluster.ClusterTopology.Node;
import io.polylock.redis.internal.execution.AsyncScriptExecutor;
import io.polylock.redis.internal.execution.QueueKind;
import io.polylock.redis.internal.execution.RoutedCall;
import io.polylock.redis.internal.execution.RoutedCall.Route;
import io.polylock.redis.internal.script.RedisErrors;
import io.polylock.redis.internal.script.Script;
import io.polylock.spi.BackendUrl.Host;
import io.polylock.spi.Deadline;
import io.polylock.spi.LockClock;
import io.polylock.spi.support.BackendThreads;
import io.polylock.spi.support.BatchedRequest;
import io.polylock.spi.support.RequestQueue;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;
import redis.clients.jedis.exceptions.JedisAskDataException;
import redis.clients.jedis.exceptions.JedisDataException;
import redis.clients.jedis.exceptions.JedisMovedDataException;
import redis.clients.jedis.exceptions.JedisRedirectionException;

/**
 * Runs scripts on a cluster, each on the master of the slot of its first key. Sends a script again only if the last attempt
 * certainly changed nothing, and never if its outcome is unknown:
 *
 * <ul>
 *   <li>after MOVED or ASK, to the node that the error names;
 *   <li>after TRYAGAIN (only some keys of the lock have arrived on the slot's new node), CLUSTERDOWN, LOADING, READONLY or
 *       MASTERDOWN, after a pause that doubles each time;
 *   <li>after a node could not be reached, only if the other nodes have given its slot to another one.
 * </ul>
 *
 * <p>A script has at most 8 attempts, all within its deadline. Thread-safe.
 */
public final class ClusterScriptExecutor implements AsyncScriptExecutor {

    /** Enough for a slot that has moved more than once, and for a short time without a master. */
    private static final int MOST_ATTEMPTS = 8;

    private static final long FIRST_PAUSE_MILLIS = 5;

    private final ClusterTopology topology;
    private final ExecutorService workers = DaemonThreads.onDemand("polylock-redis-cluster");
    private final BackendThreads threads = new BackendThreads("polylock-redis", LockClock.system());
    private final ScheduledExecutorService timer = DaemonThreads.timer("polylock-redis-timer");

    /** Looks up the masters of slots on one worker, for scripts without a thread. The timer ends the wait of each. */
    private final RequestQueue<Integer, Node> lookUps;

    public ClusterScriptExecutor(ClusterTopology topology) {
        this.topology = topology;
        this.lookUps = new RequestQueue<>(
                new RequestQueue.Pool(threads, 1, topology::place, () -> RedisErrors.noTimeLeft(topology.place())),
                1,
                slot -> 1,
                batch -> batch.forEach(request -> lookUp(topology, request)));
    }

    @Override
    public Object run(Script.Call call, QueueKind queue, Deadline deadline) {
        return new Redirector(call, queue, deadline).run();
    }

    @Override
    public CompletableFuture<Object> submit(Script.Call call, QueueKind queue, Deadline deadline) {
        return new Redirector(call, queue, deadline).submit();
    }

    /** Sends a batch to each master at the same time, so that a master that does not answer does not delay the other ones. */
    @Override
    public List<Result> runAll(List<Script.Call> calls, Deadline deadline) {
        List<Result> results = new ArrayList<>(runBatches(calls, deadline));
        List<Integer> misdirected = misdirected(results);
        if (!misdirected.isEmpty()) {
            // if one slot has moved, many have: a second batch for all of them, then single requests for the rest
            List<Result> second =
                    runBatches(misdirected.stream().map(calls::get).toList(), deadline);
            IntStream.range(0, second.size()).forEach(i -> results.set(misdirected.get(i), second.get(i)));
            misdirected(results).forEach(i -> results.set(i, runSingle(calls.get(i), deadline)));
        }
        return results;
    }

    /**
     * All masters, in the order of their first slots.
     *
     * @throws LockBackendException if a slot has no master
     */
    List<ClusterTopology.Master> masters(Deadline deadline) {
        return topology.masters(deadline);
    }

    SlotMap knownSlots() {
        return topology.knownSlots();
    }

    @Override
    public String place() {
        return topology.place();
    }

    @Override
    public void close() {
        topology.close();
        workers.shutdown();
        timer.shutdown();
        threads.close();
    }

    /** Does not claim the request, so that it ends as not applied at its deadline. */
    private static void lookUp(ClusterTopology topology, BatchedRequest<Integer, Node> request) {
        try {
            request.answered(topology.master(request.content(), request.deadline()));
        } catch (LockBackendException e) {
            request.failed(e);
        }
    }

    private List<Result> runBatches(List<Script.Call> calls, Deadline deadline) {
        Result[] results = new Result[calls.size()];
        Map<Node, List<Integer>> byMaster = new HashMap<>();
        for (int i = 0; i < results.length; i++) {
            try {
                byMaster.computeIfAbsent(topology.master(slot(calls.get(i)), deadline), node -> new ArrayList<>())
                        .add(i);
            } catch (LockBackendException e) {
                results[i] = new Result.Failed(e);
            }
        }
        List<CompletableFuture<Void>> batches = new ArrayList<>();
        byMaster.forEach((node, positions) -> batches.add(runOnWorker(() -> {
            List<Script.Call> batch = positions.stream().map(calls::get).toList();
            List<Result> replies = node.executor().runAll(batch, deadline);
            for (int i = 0; i < replies.size(); i++) {
                results[positions.get(i)] = replies.get(i);
                if (replies.get(i) instanceof Result.Failed failed) {
                    updateTopology(node, slot(batch.get(i)), failed.failure());
                }
            }
        })));
        batches.forEach(CompletableFuture::join);
        return List.of(results);
    }

    private Result runSingle(Script.Call call, Deadline deadline) {
        try {
            return new Result.Reply(run(call, QueueKind.HOLDER, deadline));
        } catch (LockBackendException e) {
            return new Result.Failed(e);
        }
    }

    /** The positions of scripts that did not run, and may run on another node or a moment later. */
    private static List<Integer> misdirected(List<Result> results) {
        return IntStream.range(0, results.size())
                .filter(i -> results.get(i) instanceof Result.Failed failed && isRepeatable(failed.failure()))
                .boxed()
                .toList();
    }

    private static boolean isRepeatable(LockBackendException failure) {
        return failure.getCause() instanceof JedisRedirectionException
                || RedisErrors.isSlotMoving(failure)
                || RedisErrors.isOutOfService(failure)
                || isUnreachable(failure);
    }

    private static boolean isUnreachable(LockBackendException failure) {
        return failure.outcome() == Outcome.NOT_APPLIED
                && failure.getCause() != null
                && !(failure.getCause() instanceof JedisDataException)
                && !(failure.getCause() instanceof InterruptedException);
    }

    private void updateTopology(Node node, int slot, LockBackendException failure) {
        if (failure.getCause() instanceof JedisMovedDataException moved) {
            topology.moved(slot, SlotMap.target(moved, node.address()));
        } else if (failure.outcome() == Outcome.UNKNOWN
                || RedisErrors.isOutOfService(failure)
                || isUnreachable(failure)) {
            topology.suspect(node.address());
        }
    }

    private static int slot(Script.Call call) {
        return Slots.of(call.keys().get(0));
    }

    private CompletableFuture<Void> runOnWorker(Runnable work) {
        try {
            return CompletableFuture.runAsync(work, workers);
        } catch (RejectedExecutionException closed) {
            work.run();
            return CompletableFuture.completedFuture(null);
        }
    }

    /** Sends one script, and follows redirections until a node has run it. For one thread at a time. */
    private final class Redirector {

        private final int slot;
        private final QueueKind queue;
        private final Deadline deadline;
        private Script.Call call;
        private Optional<Node> importingNode = Optional.empty();
        private Optional<Unreachable> unreachable = Optional.empty();
        private int attempts;
        private long pauseMillis = FIRST_PAUSE_MILLIS;

        Redirector(Script.Call call, QueueKind queue, Deadline deadline) {
            this.slot = slot(call);
            this.queue = queue;
            this.deadline = deadline;
            this.call = call;
        }

        Object run() {
            while (true) {
                Node node = importingNode.orElseGet(() -> topology.master(slot, deadline));
                RoutedCall attempt = attemptOn(node);
                try {
                    return node.executor().run(attempt, queue, deadline);
                } catch (LockBackendException e) {
                    pause(prepareNext(node, e));
                }
            }
        }

        /** Takes the steps of {@link #run} without blocking, each on the thread that has completed the step before. */
        CompletableFuture<Object> submit() {
            return importingNode
                    .or(() -> topology.trustedMaster(slot))
                    .map(this::submitTo)
                    .orElseGet(() -> lookUps.submit(slot, deadline).thenCompose(this::submitTo));
        }

        private CompletableFuture<Object> submitTo(Node node) {
            RoutedCall attempt;
            try {
                attempt = attemptOn(node);
            } catch (LockBackendException e) {
                return CompletableFuture.failedFuture(e);
            }
            return node.executor().submit(attempt, queue, deadline).exceptionallyCompose(error -> {
                Throwable cause = error instanceof CompletionException ? error.getCause() : error;
                return cause instanceof LockBackendException failure
                        ? submitAfter(prepareNext(node, failure), failure)
                        : CompletableFuture.failedFuture(error);
            });
        }

        private CompletableFuture<Object> submitAfter(long millis, LockBackendException lastFailure) {
            if (millis == 0) {
                return submit();
            }
            CompletableFuture<Long> paused = new CompletableFuture<>();
            try {
                if (timer.schedule(() -> paused.complete(millis), millis, TimeUnit.MILLISECONDS)
                        .isCancelled()) {
                    throw notAccepted(lastFailure);
                }
            } catch (RejectedExecutionException | OutOfMemoryError closedOrNoThread) {
                throw notAccepted(lastFailure);
            }
            return paused.thenCompose(unused -> submit());
        }

        /** Counts an attempt, or throws if the last one could not reach this node. */
        private RoutedCall attemptOn(Node node) {
            if (unreachable.isPresent() && unreachable.get().address().equals(node.address())) {
                throw unreachable.get().failure();
            }
            attempts++;
            return new RoutedCall(call, importingNode.isPresent() ? Route.IMPORTER : Route.OWNER);
        }

        /** Returns the pause in ms before the next attempt, or throws if there must be none. Never blocks. */
        private long prepareNext(Node node, LockBackendException failure) {
            updateTopology(node, slot, failure);
            importingNode = Optional.empty();
            unreachable = Optional.empty();
            if (!isRepeatable(failure)) {
                throw failure;
            }
            if (attempts == MOST_ATTEMPTS || deadline.hasPassed()) {
                throw notAccepted(failure);
            }
            if (failure.getCause() instanceof JedisAskDataException ask) {
                importingNode = Optional.of(topology.node(SlotMap.target(ask, node.address())));
                return 0;
            }
            if (failure.getCause() instanceof JedisMovedDataException) {
                return attempts > 1 ? nextPause() : 0;
            }
            if (isUnreachable(failure)) {
                unreachable = Optional.of(new Unreachable(node.address(), failure));
                return 0;
            }
            // the optional key often does not exist, and a node accepts a script for a moving slot only if it has
            // all keys
            call = RedisErrors.isSlotMoving(failure) ? call.withoutOptionalKey() : call;
            return nextPause();
        }

        private LockBackendException notAccepted(LockBackendException failure) {
            return new LockBackendException(
                    Outcome.NOT_APPLIED,
                    "no node of " + place() + " accepted the request: " + failure.getMessage(),
                    failure);
        }

        private long nextPause() {
            long millis = Math.min(pauseMillis, deadline.remainingMillis());
            pauseMillis *= 2;
            return millis;
        }

        private void pause(long millis) {
            if (millis > 0) {
                LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(millis));
                if (Thread.interrupted()) {
                    throw RedisErrors.interrupted(place(), new InterruptedException());
                }
            }
        }
    }

    private record Unreachable(Host address, LockBackendException failure) {}
}
