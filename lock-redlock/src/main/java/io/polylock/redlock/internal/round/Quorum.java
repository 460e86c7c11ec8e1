// SPDX-License-Identifier: Apache-2.0
package io.polylock.redlock.internal.round;

import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.engine.internal.support.Futures;
import io.polylock.redlock.internal.node.QuorumNode;
import io.polylock.redlock.internal.node.QuorumRules;
import io.polylock.spi.LockClock;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Collectors;

/** The nodes of a quorum, and what all requests to them share. Thread-safe. */
public record Quorum(
        List<QuorumNode> nodes, QuorumRules rules, LockClock clock, LockClock.Workers workers, AtomicBoolean closed) {

    /** Each round ends by itself, unless the backend was closed meanwhile. */
    private static final Duration LAST_RESORT = Duration.ofSeconds(1);

    /** How long {@link #close} waits for the releases on nodes that are slower than the majority. */
    private static final Duration CLOSE_TIME_LIMIT = Duration.ofMillis(500);

    public int majority() {
        return rules.majority();
    }

    /** Starts a {@link Round}. */
    public <T> CompletableFuture<Answers<T>> ask(List<QuorumNode> some, Duration within, Question<T> question) {
        return new Round<>(this, some, question, within).start();
    }

    /** Runs a {@link Round} with all nodes, and waits for its end. */
    public <T> Answers<T> askAll(Duration within, Question<T> question) {
        requireOpen();
        return await(ask(nodes, within, question), within);
    }

    /** The patience of a question that can do with the answers of a majority. */
    public Optional<Duration> afterMajority(int answers, Duration patience) {
        return answers >= majority() ? Optional.of(patience) : Optional.empty();
    }

    /** The patience of a question whose answers give no result yet. A node that is down may be back, and gets the node deadline. */
    public Optional<Duration> afterAskingAll(Answers<?> answers, Duration patience) {
        boolean onlyDown = nodes.stream()
                .allMatch(node ->
                        answers.received().containsKey(node) || node.health().isDown());
        return afterMajority(answers.received().size(), onlyDown ? rules.nodeDeadline() : patience)
                .filter(_ -> answers.requests().size() == nodes.size());
    }

    /** Waits for the result of a request. An interrupt stays set, and does not end the wait, because the outcome would be unknown. */
    public <T> T await(CompletableFuture<T> result, Duration answerWithin) {
        return Futures.await(result, clock, answerWithin.plus(LAST_RESORT)).orElseThrow(Quorum::timeout);
    }

    public static LockBackendException timeout() {
        return new LockBackendException(Outcome.UNKNOWN, "the quorum did not answer in time");
    }

    /**
     * The exception for a request that got no majority. Its outcome is UNKNOWN if the nodes that have applied the request and
     * those that may have applied it are a majority, and REFUSED if so many nodes refused it that no later attempt can succeed.
     *
     * @param what the subject of the message, such as {@code "lock 'x'"}
     * @param applied how many nodes have applied the request
     */
    public LockBackendException unavailable(String what, int applied, Map<QuorumNode, LockBackendException> failures) {
        List<Outcome> outcomes =
                failures.values().stream().map(LockBackendException::outcome).toList();
        boolean isRefused = nodes.size() - Collections.frequency(outcomes, Outcome.REFUSED) < majority();
        Outcome outcome = applied + Collections.frequency(outcomes, Outcome.UNKNOWN) >= majority()
                ? Outcome.UNKNOWN
                : isRefused ? Outcome.REFUSED : Outcome.NOT_APPLIED;
        String reasons = failures.entrySet().stream()
                .map(failure ->
                        failure.getKey().name() + ": " + failure.getValue().getMessage())
                .collect(Collectors.joining("; "));
        LockBackendException exception = new LockBackendException(
                outcome,
                what + " needs " + majority() + " of " + nodes.size() + " nodes"
                        + (failures.isEmpty() ? "" : "; no answer from " + failures.size() + " (" + reasons + ")"));
        failures.values().forEach(exception::addSuppressed);
        return exception;
    }

    public void requireOpen() {
        if (closed.get()) {
            throw new IllegalStateException("the backend " + this + " is closed");
        }
    }

    /** Refuses further requests and ends the threads. The backends of the nodes stay open. */
    public void close() {
        closed.set(true);
        List<CompletableFuture<?>> underWay = nodes.stream()
                .filter(node -> !node.health().isDown())
                .flatMap(node -> node.releases().underWay().stream())
                .toList();
        Futures.awaitAll(underWay, LockClock.system(), CLOSE_TIME_LIMIT);
        workers.close();
    }

    @Override
    public String toString() {
        return nodes.stream().map(QuorumNode::name).collect(Collectors.joining(";", "redlock:", ""));
    }
}
