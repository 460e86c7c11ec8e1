// SPDX-License-Identifier: Apache-2.0
package io.polylock.redis.internal.cluster;

import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.engine.internal.support.Futures;
import io.polylock.redis.internal.execution.AsyncScriptExecutor;
import io.polylock.redis.internal.execution.QueueKind;
import io.polylock.redis.internal.script.RedisErrors;
import io.polylock.redis.internal.script.RedisKeys;
import io.polylock.redis.internal.script.Script;
import io.polylock.redissupport.internal.RequestFailures;
import io.polylock.redissupport.internal.ScriptResult;
import io.polylock.redissupport.internal.Slots;
import io.polylock.spi.BackendUrl.Host;
import io.polylock.spi.Deadline;
import io.polylock.spi.Sharding;
import io.polylock.spi.support.BackendThreads;
import io.polylock.spi.support.BatchedRequest;
import io.polylock.spi.support.RequestQueue;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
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

    private static final Duration FIRST_PAUSE = Duration.ofMillis(5);

    private final ClusterTopology topology;
    private final BackendThreads threads;

    /** Looks up the masters of slots on one worker, for scripts without a thread. The timer ends the wait of each. */
    private final RequestQueue<Integer, Host> lookUps;

    public ClusterScriptExecutor(BackendThreads threads, ClusterTopology topology) {
        this.threads = threads;
        this.topology = topology;
        this.lookUps = new RequestQueue<>(
                new RequestQueue.Pool(
                        threads, 1, topology::serverName, () -> RequestFailures.noTimeLeft(topology.serverName())),
                1,
                _ -> 1,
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

    /** Submits all scripts before it waits. The queue of each master forms the batches, so that a silent master delays no other. */
    @Override
    public List<ScriptResult> runAll(List<Script.Call> calls, Deadline deadline) {
        List<CompletableFuture<Object>> replies = calls.stream()
                .map(call -> submit(call, QueueKind.HOLDER, deadline))
                .toList();
        return replies.stream()
                .map(reply -> ScriptResult.of(() -> Futures.resultOf(reply)))
                .toList();
    }

    /** Returns the feature that names the last known master of a lock. */
    public Sharding sharding(RedisKeys keys) {
        return name -> topology.knownSlots().serverOf(keys.lock(name));
    }

    ClusterTopology topology() {
        return topology;
    }

    @Override
    public String serverName() {
        return topology.serverName();
    }

    @Override
    public void close() {
        topology.close();
    }

    /** Does not claim the request, so that it ends as not applied at its deadline. */
    private static void lookUp(ClusterTopology topology, BatchedRequest<Integer, Host> request) {
        try {
            request.answered(topology.master(request.content(), request.deadline()));
        } catch (LockBackendException e) {
            request.failed(e);
        }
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

    private void updateTopology(Host node, int slot, LockBackendException failure) {
        if (failure.getCause() instanceof JedisMovedDataException moved) {
            topology.moved(slot, SlotMap.target(moved, node));
        } else if (failure.outcome() == Outcome.UNKNOWN
                || RedisErrors.isOutOfService(failure)
                || isUnreachable(failure)) {
            topology.suspect(node);
        }
    }

    /** Sends one script, and follows redirections until a node has run it. For one thread at a time. */
    private final class Redirector {

        private final int slot;
        private final QueueKind queue;
        private final Deadline deadline;
        private Script.Call call;
        private Optional<Host> importingNode = Optional.empty();
        private Optional<Unreachable> unreachable = Optional.empty();
        private int attempts;
        private Duration pause = FIRST_PAUSE;

        Redirector(Script.Call call, QueueKind queue, Deadline deadline) {
            this.slot = Slots.of(call.keys().getFirst());
            this.queue = queue;
            this.deadline = deadline;
            this.call = call;
        }

        Object run() {
            while (true) {
                Host node = importingNode.orElseGet(() -> topology.master(slot, deadline));
                Script.Call attempt = attemptOn(node);
                try {
                    return topology.node(node).run(attempt, queue, deadline);
                } catch (LockBackendException e) {
                    await(prepareNext(node, e));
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

        private CompletableFuture<Object> submitTo(Host node) {
            Script.Call attempt = attemptOn(node);
            return topology.node(node)
                    .submit(attempt, queue, deadline)
                    .exceptionallyCompose(error -> Futures.withoutWrapper(error) instanceof LockBackendException failure
                            ? submitAfter(prepareNext(node, failure), failure)
                            : CompletableFuture.failedFuture(error));
        }

        private CompletableFuture<Object> submitAfter(Duration time, LockBackendException lastFailure) {
            if (time.isZero()) {
                return submit();
            }
            CompletableFuture<Duration> paused = new CompletableFuture<>();
            if (threads.atDeadline(threads.deadlineIn(time), () -> paused.complete(time))
                    .isEmpty()) {
                throw notAccepted(lastFailure);
            }
            return paused.thenCompose(_ -> submit());
        }

        /** Counts an attempt, or throws if the last one could not reach this node. */
        private Script.Call attemptOn(Host node) {
            if (unreachable.isPresent() && unreachable.get().address().equals(node)) {
                throw unreachable.get().failure();
            }
            attempts++;
            return importingNode.isPresent() ? call.toImporter() : call;
        }

        /** Returns the pause before the next attempt, or throws if there must be none. Never blocks. */
        private Duration prepareNext(Host node, LockBackendException failure) {
            updateTopology(node, slot, failure);
            importingNode = Optional.empty();
            unreachable = Optional.empty();
            if (!isRepeatable(failure)) {
                throw failure;
            }
            if (attempts == MOST_ATTEMPTS || threads.remaining(deadline).isZero()) {
                throw notAccepted(failure);
            }
            if (failure.getCause() instanceof JedisAskDataException ask) {
                importingNode = Optional.of(SlotMap.target(ask, node));
                return Duration.ZERO;
            }
            if (failure.getCause() instanceof JedisMovedDataException) {
                return attempts > 1 ? nextPause() : Duration.ZERO;
            }
            if (isUnreachable(failure)) {
                unreachable = Optional.of(new Unreachable(node, failure));
                return Duration.ZERO;
            }
            // the optional key often does not exist, and a node accepts a script for a moving slot only if it has
            // all keys
            call = RedisErrors.isSlotMoving(failure) ? call.withoutOptionalKey() : call;
            return nextPause();
        }

        private LockBackendException notAccepted(LockBackendException failure) {
            return new LockBackendException(
                    Outcome.NOT_APPLIED,
                    "no node of " + serverName() + " accepted the request: " + failure.getMessage(),
                    failure);
        }

        private Duration nextPause() {
            Duration time = Collections.min(List.of(pause, threads.remaining(deadline)));
            pause = pause.multipliedBy(2);
            return time;
        }

        private void await(Duration time) {
            try {
                if (!time.isZero()) {
                    threads.clock().newPause().await(time);
                }
            } catch (InterruptedException e) {
                throw RequestFailures.interrupted(serverName(), e);
            }
        }
    }

    private record Unreachable(Host address, LockBackendException failure) {}
}
