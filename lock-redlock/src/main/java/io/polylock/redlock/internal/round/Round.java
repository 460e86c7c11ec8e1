// SPDX-License-Identifier: Apache-2.0
package io.polylock.redlock.internal.round;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.redlock.internal.node.QuorumNode;
import io.polylock.spi.LockClock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Sends a {@link Question} to several nodes at the same time, and collects the answers without a waiting thread. Thread-safe.
 *
 * <ol>
 *   <li>Leaves out the nodes that are down. They are asked too if the others give too few answers within the node deadline.
 *   <li>Waits until the answers decide the result, the missing nodes have been silent for too long, or the timeout ends. A node
 *       that answers other requests is not silent, so a queue does not count against it.
 *   <li>After a decision, waits for the nodes that usually keep up with the majority: 50 ms, or as long again as the decision took.
 *       Otherwise the caller's next request could overtake this one there, and find a lock that is about to be released.
 * </ol>
 */
public final class Round<T> {

    private static final long GRACE_NANOS = Duration.ofMillis(50).toNanos();

    /** An answer keeps up with the majority if it follows within this time, or within as long as the majority has taken. */
    private static final long LEAST_LAG_NANOS = Duration.ofMillis(2).toNanos();

    /** The time after the limit in which the backend of a node can still report what became of the request. */
    public static final Duration OVERRUN = Duration.ofMillis(100);

    private final Quorum quorum;
    private final List<QuorumNode> nodes;
    private final Question<T> question;
    private final long startNanos;
    private final long limitNanos;
    private final CompletableFuture<Answers<T>> result = new CompletableFuture<>();

    // The times count from the start.
    @GuardedBy("this")
    private final Answers<T> answers =
            new Answers<>(new LinkedHashMap<>(), new LinkedHashMap<>(), new LinkedHashMap<>());

    @GuardedBy("this")
    private final List<QuorumNode> missing = new ArrayList<>();

    @GuardedBy("this")
    private final List<QuorumNode> leftOut;

    @GuardedBy("this")
    private State state = State.SENDING;

    @GuardedBy("this")
    private OptionalLong majorityAt = OptionalLong.empty();

    @GuardedBy("this")
    private OptionalLong decidedAt = OptionalLong.empty();

    @GuardedBy("this")
    private OptionalLong patientSince = OptionalLong.empty();

    @GuardedBy("this")
    private LockClock.Scheduled timer = () -> {};

    @GuardedBy("this")
    private long timerAt = Long.MAX_VALUE;

    private enum State {
        SENDING,
        WAITING,
        ENDED
    }

    Round(Quorum quorum, List<QuorumNode> nodes, Question<T> question, Duration within) {
        this.quorum = quorum;
        this.nodes = nodes;
        this.question = question;
        this.leftOut = new ArrayList<>(nodes);
        this.startNanos = quorum.clock().nanoTime();
        this.limitNanos = within.toNanos();
    }

    /** The future completes by the timeout and the {@link #OVERRUN}, on a thread that must not block. */
    CompletableFuture<Answers<T>> start() {
        List<QuorumNode> up =
                nodes.stream().filter(node -> !node.health().isDown()).toList();
        ask(up.size() < quorum.majority() ? nodes : up).run();
        return result;
    }

    /** Runs outside the monitor, because a node may complete the requests of other rounds on this thread. */
    private void send(List<QuorumNode> some) {
        Duration left = Duration.ofNanos(Math.max(1, limitNanos - elapsed()));
        for (QuorumNode node : some) {
            CompletableFuture<T> request = question.send().apply(node, left);
            synchronized (this) {
                answers.requests().put(node, request);
            }
            var _ = request.whenComplete((answer, failure) -> {
                record(node, answer, failure);
                nextStep().run();
            });
        }
        synchronized (this) {
            state = State.WAITING;
        }
        nextStep().run();
    }

    private synchronized void record(QuorumNode node, T answer, @Nullable Throwable failure) {
        if (failure == null && nodes.size() == quorum.nodes().size()) {
            recordSpeed(node);
        }
        if (state == State.ENDED) {
            return;
        }
        missing.remove(node);
        if (failure == null) {
            answers.received().put(node, answer);
        } else {
            answers.failures().put(node, node.asBackendException(failure));
        }
    }

    /** Only a question to all nodes shows which of them are slower than a majority. */
    private synchronized void recordSpeed(QuorumNode node) {
        long now = elapsed();
        if (majorityAt.isEmpty() && answers.received().size() + 1 >= quorum.majority()) {
            majorityAt = OptionalLong.of(now);
        }
        long majority = majorityAt.orElse(now);
        if (now - majority > Math.max(LEAST_LAG_NANOS, majority)) {
            node.health().lagged();
        } else {
            node.health().keptUp();
        }
    }

    /** Returns what has to be done outside the monitor. */
    private synchronized Runnable nextStep() {
        if (state != State.WAITING) {
            return () -> {};
        }
        long now = elapsed();
        if (decidedAt.isEmpty() && question.isDecided().test(answers)) {
            decidedAt = OptionalLong.of(now);
        }
        if (decidedAt.isPresent()) {
            return missing.stream().allMatch(node -> node.health().isSlow())
                    ? end()
                    : awaitMissing(now, decidedAt.getAsLong() + Math.max(GRACE_NANOS, decidedAt.getAsLong()));
        }
        Optional<Duration> patience = question.patience().apply(answers);
        if (patience.isPresent()) {
            patientSince = OptionalLong.of(patientSince.orElse(now));
            long lastSign = missing.stream()
                    .mapToLong(node -> node.health().answeredAtNanos() - startNanos)
                    .reduce(patientSince.getAsLong(), Math::max);
            return awaitMissing(now, lastSign + patience.get().toNanos());
        }
        long nodeDeadline = quorum.rules().nodeDeadline().toNanos();
        boolean isOverdue = missing.isEmpty() || now >= nodeDeadline;
        return isOverdue && !leftOut.isEmpty() && now < limitNanos
                ? ask(List.copyOf(leftOut))
                : awaitMissing(now, now + Math.max(nodeDeadline - now, GRACE_NANOS));
    }

    private synchronized Runnable awaitMissing(long now, long until) {
        long wakeAt = Math.min(until, limitNanos + OVERRUN.toNanos());
        if (missing.isEmpty() || now >= wakeAt) {
            return end();
        }
        // Most rounds need one timer, because the first one is early enough for the stragglers too.
        wakeAt = now < GRACE_NANOS ? Math.min(wakeAt, GRACE_NANOS) : wakeAt;
        if (wakeAt < timerAt) {
            timer.cancel();
            timerAt = wakeAt;
            timer = quorum.workers().after(Duration.ofNanos(wakeAt - now), this::wake);
        }
        return () -> {};
    }

    /** A late timer shows that this process was stopped, and the silence of a node then means nothing. */
    private void wake() {
        synchronized (this) {
            if (elapsed() - timerAt > GRACE_NANOS) {
                patientSince = OptionalLong.empty();
            }
            timerAt = Long.MAX_VALUE;
        }
        nextStep().run();
    }

    private synchronized Runnable ask(List<QuorumNode> some) {
        leftOut.removeAll(some);
        missing.addAll(some);
        state = State.SENDING;
        return () -> send(some);
    }

    private synchronized Runnable end() {
        state = State.ENDED;
        timer.cancel();
        leftOut.forEach(node -> answers.failures().put(node, node.health().leftOut()));
        for (QuorumNode node : missing) {
            answers.failures().put(node, new LockBackendException(Outcome.UNKNOWN, "it has not answered yet"));
            node.health().markSlow();
        }
        Answers<T> last = answers;
        return () -> result.complete(last);
    }

    private long elapsed() {
        return quorum.clock().nanoTime() - startNanos;
    }
}
