// SPDX-License-Identifier: Apache-2.0
package io.polylock.redlock;

import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.spi.LockClock;
import io.polylock.spi.SplitPhase.Pending;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;

/**
 * Sends a request to several nodes at the same time and collects the answers. Thread-safe.
 *
 * <ol>
 *   <li>Sends the request to every node, without waiting for an answer.
 *   <li>Waits for one node after the other, 0.5 to 2 ms each and longer under load, until the answers decide the result or the time
 *       limit ends.
 *   <li>Waits for the other answers as long as the request has taken so far, at least 2 ms. This is cheaper than step 4.
 *   <li>Reads the answers that are still missing in the background, so that a node that hangs does not delay the request.
 * </ol>
 */
final class Fanout {

    private static final long LEAST_EXTRA_NANOS = Duration.ofMillis(2).toNanos();

    /** The wait for one node before the next one is checked. It doubles with each round. */
    private static final long FIRST_WAIT_NANOS = Duration.ofNanos(500_000).toNanos();

    private static final long LONGEST_WAIT_NANOS = Duration.ofMillis(2).toNanos();

    /** With many threads each waits longer, because their wake-ups would otherwise take the processor time that the answers need. */
    private static final long WAIT_NANOS_PER_THREAD = Duration.ofNanos(250_000).toNanos();

    private final LockClock clock;
    private final AtomicInteger waitingThreads = new AtomicInteger();

    Fanout(LockClock clock) {
        this.clock = clock;
    }

    /** A request to several nodes. The thread that sends it calls all methods except {@link #answeredLate}. */
    interface Request<T> {

        Pending<T> send(QuorumNode node);

        void answered(QuorumNode node, T answer);

        void failed(QuorumNode node, LockBackendException failure);

        /** True if further answers cannot change the result. */
        boolean isDecided();

        /** The answer of a node is still missing, and is read in the background from now on. */
        default void pending(QuorumNode node) {}

        /** A pending answer has arrived; empty if the request has failed. Called on a background thread. */
        default void answeredLate(QuorumNode node, Optional<T> answer) {}
    }

    private record Sent<T>(QuorumNode node, Pending<T> pending, long atNanos, Optional<NodeHealth> health) {}

    /**
     * Sends a request, and returns when its result is decided or the time limit ends.
     *
     * @param within the time limit for answers that can change the result
     */
    <T> void send(List<QuorumNode> nodes, Duration within, Request<T> request) {
        send(nodes, within, request, node -> Optional.of(node.health()));
    }

    /**
     * Sends a request that says nothing about the health of the nodes, so that its failure affects no other request. It must run
     * on worker threads, because late answers are not read.
     */
    <T> void sendUnrecorded(List<QuorumNode> nodes, Duration within, Request<T> request) {
        send(nodes, within, request, node -> Optional.empty());
    }

    private <T> void send(
            List<QuorumNode> nodes,
            Duration within,
            Request<T> request,
            Function<QuorumNode, Optional<NodeHealth>> health) {
        long start = clock.nanoTime();
        List<Sent<T>> open = sendToAll(nodes, start, request, health);
        awaitDecision(open, start + within.toNanos(), request);
        long took = clock.nanoTime() - start;
        long end = start + Math.min(Math.max(2 * took, took + LEAST_EXTRA_NANOS), within.toNanos());
        for (Sent<T> each : open) {
            if (!tryRead(each, Math.max(0, end - clock.nanoTime()), request)) {
                readInBackground(each, request);
            }
        }
    }

    private <T> void awaitDecision(List<Sent<T>> open, long endNanos, Request<T> request) {
        long leastWait =
                Math.min(waitingThreads.incrementAndGet() * WAIT_NANOS_PER_THREAD, (endNanos - clock.nanoTime()) / 8);
        try {
            long wait = FIRST_WAIT_NANOS;
            while (!open.isEmpty() && !request.isDecided()) {
                long left = endNanos - clock.nanoTime();
                if (left <= 0) {
                    break;
                }
                readEach(open, Math.min(Math.max(wait, leastWait), left / open.size() + 1), request);
                wait = Math.min(LONGEST_WAIT_NANOS, 2 * wait);
            }
        } finally {
            waitingThreads.decrementAndGet();
        }
    }

    private static <T> List<Sent<T>> sendToAll(
            List<QuorumNode> nodes, long now, Request<T> request, Function<QuorumNode, Optional<NodeHealth>> health) {
        List<Sent<T>> sent = new ArrayList<>(nodes.size());
        boolean anySlow = false;
        for (QuorumNode node : nodes) {
            try {
                sent.add(new Sent<>(node, request.send(node), now, health.apply(node)));
                anySlow |= node.health().isSlow();
            } catch (RuntimeException e) {
                fail(node, health.apply(node), e, now, request);
            }
        }
        if (anySlow) {
            sent.sort(Comparator.comparing(each -> each.node.health().isSlow()));
        }
        return sent;
    }

    private static <T> void readEach(List<Sent<T>> open, long nanos, Request<T> request) {
        Iterator<Sent<T>> each = open.iterator();
        while (each.hasNext() && !request.isDecided()) {
            if (tryRead(each.next(), nanos, request)) {
                each.remove();
            }
        }
    }

    /** Returns false if the answer has not arrived within a time. */
    private static <T> boolean tryRead(Sent<T> sent, long nanos, Request<T> request) {
        Optional<T> answer;
        try {
            answer = sent.pending.answer(Duration.ofNanos(nanos));
        } catch (RuntimeException e) {
            fail(sent.node, sent.health, e, sent.atNanos, request);
            return true;
        }
        if (answer.isEmpty()) {
            sent.health.ifPresent(NodeHealth::markSlow);
            return false;
        }
        sent.health.ifPresent(NodeHealth::markFast);
        sent.health.ifPresent(NodeHealth::answered);
        request.answered(sent.node, answer.get());
        return true;
    }

    private static <T> void fail(
            QuorumNode node,
            Optional<NodeHealth> health,
            RuntimeException cause,
            long sentAtNanos,
            Request<T> request) {
        LockBackendException failure = asBackendException(node, cause);
        health.ifPresent(each -> each.failed(failure, sentAtNanos));
        request.failed(node, failure);
    }

    private static <T> void readInBackground(Sent<T> sent, Request<T> request) {
        QuorumNode node = sent.node;
        request.pending(node);
        request.failed(node, new LockBackendException(Outcome.UNKNOWN, node.name() + " has not answered yet"));
        if (sent.health.isPresent()) {
            node.runInBackground(() -> awaitLateAnswer(sent, request));
        }
    }

    private static <T> void awaitLateAnswer(Sent<T> sent, Request<T> request) {
        Optional<T> answer = Optional.empty();
        try {
            answer = sent.pending.answer(Duration.ofHours(1)); // ends earlier, with the time limit of the request
            sent.node.health().answered();
        } catch (RuntimeException e) {
            sent.node.health().failed(asBackendException(sent.node, e), sent.atNanos);
        }
        request.answeredLate(sent.node, answer);
    }

    private static LockBackendException asBackendException(QuorumNode node, RuntimeException e) {
        return e instanceof LockBackendException known
                ? known
                : new LockBackendException(Outcome.UNKNOWN, node.name() + " failed: " + e, e);
    }
}
