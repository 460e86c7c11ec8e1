// SPDX-License-Identifier: Apache-2.0
package io.polylock.redlock;

import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockClock;
import io.polylock.spi.LockName;
import io.polylock.spi.LockRequest;
import io.polylock.spi.OwnerToken;
import io.polylock.spi.Ownership;
import io.polylock.spi.SplitPhase;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Supplier;

/** One store of a quorum: its backend and the threads that send requests to it. Thread-safe. */
final class QuorumNode {

    private static final LockName PROBE = new LockName("polylock probe");

    /** For a backend without {@link SplitPhase}, where every request needs a thread. */
    private static final int MANY_THREADS = 8;

    private static final int FEW_THREADS = 2;

    private final int number;
    private final LockBackend backend;
    private final String name;
    private final LockClock clock;
    private final Duration deadline;
    private final NodeHealth health;
    private final UnansweredRequests unansweredRequests = new UnansweredRequests();
    private final Optional<SplitPhase> splitPhase;
    private final BlockingNodeAdapter blockingRequests;
    private final BlockingNodeAdapter inspectionRequests;
    private final BlockingNodeAdapter subscriptionRequests;
    private final Executor background;

    QuorumNode(
            int number,
            LockBackend backend,
            LockClock clock,
            LockClock.Workers workers,
            Duration deadline,
            QuorumEvents events) {
        this.number = number;
        this.backend = backend;
        this.name = backend.toString();
        this.clock = clock;
        this.deadline = deadline;
        this.health = new NodeHealth(name, clock, events);
        this.splitPhase = backend.feature(SplitPhase.class);
        int threads = splitPhase.isPresent() ? FEW_THREADS : MANY_THREADS;
        this.blockingRequests = new BlockingNodeAdapter(backend, name, workers.lane("node-" + number, threads), clock);
        this.inspectionRequests =
                new BlockingNodeAdapter(backend, name, workers.lane("inspect-" + number, FEW_THREADS), clock);
        this.subscriptionRequests =
                new BlockingNodeAdapter(backend, name, workers.lane("subscribe-" + number, FEW_THREADS), clock);
        this.background = workers.lane("late-" + number, FEW_THREADS);
    }

    /** The position in the list of nodes, from 0. */
    int number() {
        return number;
    }

    LockBackend backend() {
        return backend;
    }

    String name() {
        return name;
    }

    NodeHealth health() {
        return health;
    }

    UnansweredRequests unansweredRequests() {
        return unansweredRequests;
    }

    /**
     * Sends the requests of leases. They are sent on the caller's thread only if the node has answered recently, because
     * connecting to a dead node would block the caller.
     */
    SplitPhase requests() {
        return splitPhase.filter(split -> health.hasAnsweredRecently()).orElse(blockingRequests);
    }

    /** Sends requests of leases that have no method in {@link SplitPhase}. */
    BlockingNodeAdapter blockingRequests() {
        return blockingRequests;
    }

    /** Subscribes on threads of their own, so that no request waits for a subscription. */
    BlockingNodeAdapter subscriptionRequests() {
        return subscriptionRequests;
    }

    /** Sends all other requests, such as inspection, on threads of their own, so that no lease waits for them. */
    BlockingNodeAdapter inspectionRequests() {
        return inspectionRequests;
    }

    /** Sends a request on the caller's thread, and records whether the node answered. */
    <T> T call(Supplier<T> request) {
        long start = clock.nanoTime();
        try {
            T answer = request.get();
            health.answered();
            return answer;
        } catch (LockBackendException e) {
            health.failed(e, start);
            throw e;
        }
    }

    /** Returns the failure of a request that leaves out this node, which is down. Starts a probe if one is due. */
    LockBackendException leaveOut() {
        if (health.tryBeginProbe()) {
            try {
                background.execute(this::probe);
            } catch (RuntimeException | Error e) { // the backend is closed, or the JVM cannot start a thread
                health.endProbe();
            }
        }
        return new LockBackendException(Outcome.NOT_APPLIED, "left out after a failure: " + health.lastFailure());
    }

    private void probe() {
        LockRequest request = new LockRequest(PROBE, OwnerToken.random(), "", Duration.ofSeconds(1), deadline);
        try {
            Ownership unused = call(() -> backend.renew(request));
        } catch (RuntimeException | Error e) {
            // the node is still down, or the backend is closed
        } finally {
            health.endProbe();
        }
    }

    /** Releases a lock once, in the background. If that fails, the lock ends on this node with its TTL. */
    void releaseInBackground(LockRequest request) {
        long start = clock.nanoTime();
        runInBackground(() -> {
            // after the TTL there is nothing to release; the queue of a node that hangs may be long
            if (clock.nanoTime() - start < request.ttl().toNanos()) {
                release(request);
            }
        });
    }

    private void release(LockRequest request) {
        try {
            Ownership unused = call(() -> backend.release(request.withAnswerWithin(deadline)));
        } catch (RuntimeException e) {
            // the lock ends with its TTL
        }
    }

    /** Runs a task that may wait for this node. Drops it if the backend is closed. */
    void runInBackground(Runnable task) {
        try {
            background.execute(task);
        } catch (RejectedExecutionException closed) {
            // a lock that the task would have released ends with its TTL
        } catch (OutOfMemoryError noThread) {
            task.run(); // it ends with its time limit, and must read its answer before the connection can be used again
        }
    }
}
