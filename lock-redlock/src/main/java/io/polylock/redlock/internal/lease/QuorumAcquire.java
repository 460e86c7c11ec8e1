// SPDX-License-Identifier: Apache-2.0
package io.polylock.redlock.internal.lease;

import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.internal.DurationText;
import io.polylock.redlock.RedlockOptions.Tokens;
import io.polylock.redlock.internal.lease.QuorumDecision.Purpose;
import io.polylock.redlock.internal.lease.QuorumDecision.Verdict;
import io.polylock.redlock.internal.node.BlockingNodeAdapter;
import io.polylock.redlock.internal.node.QuorumNode;
import io.polylock.redlock.internal.node.QuorumRules;
import io.polylock.redlock.internal.round.Answers;
import io.polylock.redlock.internal.round.Question;
import io.polylock.redlock.internal.round.Quorum;
import io.polylock.spi.Acquisition;
import io.polylock.spi.LockRequest;
import io.polylock.spi.OwnerToken;
import io.polylock.spi.Ownership;
import io.polylock.spi.Vote;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Collectors;

/**
 * One attempt to acquire a lock on a quorum, or to hand it over. Its steps run one after the other, on the threads that deliver answers.
 *
 * <ol>
 *   <li><b>Join.</b> All nodes are asked to grant the lock. Each vote contains a fencing token of the node. {@link QuorumDecision}
 *       counts the votes. Without fencing tokens the lock is acquired now if a majority has granted it.
 *   <li><b>Confirm.</b> {@link TokenPlan} computes the fencing token of the lease. The nodes whose votes count store it. The
 *       lock is acquired when a majority has stored it. If faults of nodes prevent that, the votes are counted again without these
 *       nodes, and with the votes that came late.
 *   <li><b>Give back.</b> If the attempt has failed, the lock is released on each node that may have granted it.
 * </ol>
 *
 * <p>Votes that are split among several clients count as contention. In a hand-over the lock of the giver counts as free, provided that a
 * majority says that the giver held it. The giver has lost the lock only if so many nodes deny this that no majority is left.
 *
 * <p>Source: <a href="https://redis.io/docs/latest/develop/use/patterns/distributed-locks/">Redlock</a>, steps 2, 3 and 5.
 */
public final class QuorumAcquire {

    private static final long LEAST_STEP_NANOS = 1_000_000;

    private final Quorum quorum;
    private final QuorumRules rules;
    private final QuorumRenewal renewal;
    private final LockRequest request;
    private final Optional<OwnerToken> giver;
    private final long startNanos;
    private final Map<QuorumNode, CompletableFuture<Vote.Join>> joins = new LinkedHashMap<>();
    private final Map<QuorumNode, LockBackendException> failedToConfirm = new LinkedHashMap<>();

    /** The nodes that have stored this token would refuse a smaller one when the votes are counted again. */
    private long plannedToken;

    /**
     * Sends nothing yet.
     *
     * @param giver the present owner, if the lock is handed over
     */
    public QuorumAcquire(Quorum quorum, QuorumRenewal renewal, LockRequest request, Optional<OwnerToken> giver) {
        this.quorum = quorum;
        this.rules = quorum.rules();
        this.renewal = renewal;
        this.request = request;
        this.giver = giver;
        this.startNanos = quorum.clock().nanoTime();
    }

    public CompletableFuture<Acquisition> run() {
        var question = new Question<Vote.Join>(this::join, votes -> count(votes).isJoinDecided(), this::patience);
        return quorum.ask(quorum.nodes(), stepLimit(), question).thenCompose(this::afterVotes);
    }

    /** Split votes are a result of an acquire request, which is contention, but not of a hand-over. */
    private Optional<Duration> patience(Answers<Vote.Join> votes) {
        QuorumDecision decision = count(votes);
        return quorum.afterMajority(
                        votes.received().size() - decision.quarantines().size(), rules.nodeDeadline())
                .flatMap(time -> giver.isPresent() && decision.verdict() == Verdict.OPEN
                        ? quorum.afterAskingAll(votes, time)
                        : Optional.of(time));
    }

    /** Three quarters of the remaining time, so that some is left for the next steps. */
    private Duration stepLimit() {
        long left = request.answerWithin().toNanos() - (quorum.clock().nanoTime() - startNanos);
        return Duration.ofNanos(Math.max(LEAST_STEP_NANOS, left / 4 * 3));
    }

    /** Asks each node only once. */
    private CompletableFuture<Vote.Join> join(QuorumNode node, Duration left) {
        LockBackendException failure = failedToConfirm.get(node);
        return failure != null
                ? CompletableFuture.failedFuture(failure)
                : joins.computeIfAbsent(node, _ -> node.join(request.withAnswerWithin(left), giver));
    }

    private QuorumDecision count(Answers<Vote.Join> votes) {
        QuorumDecision decision = new QuorumDecision(rules, giver.isPresent() ? Purpose.HAND_OVER : Purpose.ACQUIRE);
        votes.received().forEach((node, vote) -> {
            switch (vote) {
                case Acquisition.Contended(var freeIn) -> decision.contended(freeIn);
                case Vote.Joined joined when BlockingNodeAdapter.isPlainGrant(joined) -> decision.granted();
                case Vote.Joined joined -> decision.joined(node.number(), joined);
            }
        });
        votes.failures().forEach((_, _) -> decision.silent());
        return decision;
    }

    private CompletableFuture<Acquisition> afterVotes(Answers<Vote.Join> votes) {
        QuorumDecision decision = count(votes);
        if (decision.verdict() != Verdict.JOINED) {
            return giveBack(votes).thenApply(_ -> contendedOrThrow(decision, votes));
        }
        if (rules.tokens() == Tokens.UNFENCED) {
            return granted(OptionalLong.empty());
        }
        TokenPlan computed = decision.tokenPlan();
        TokenPlan plan = new TokenPlan(Math.max(computed.token(), plannedToken), computed.targets());
        plannedToken = plan.token();
        List<QuorumNode> targets =
                plan.targets().stream().map(quorum.nodes()::get).toList();
        Question<Vote.Confirmation> question = new Question<>(
                (node, left) -> node.send(() -> node.requests()
                        .confirm(
                                request.withAnswerWithin(left),
                                decision.vote(node.number()).incarnation(),
                                plan.token(),
                                rules.maxSkew())),
                answers -> plan.isDecided(answers.received().values(), rules),
                answers -> Optional.of(rules.nodeDeadline())
                        .filter(_ -> !answers.received().isEmpty() && hasLateGrant(votes)));
        return quorum.ask(targets, stepLimit(), question)
                .thenCompose(answers -> afterConfirmations(plan, votes, answers));
    }

    private boolean hasLateGrant(Answers<Vote.Join> votes) {
        return votes.requests().entrySet().stream()
                .filter(each -> !votes.received().containsKey(each.getKey()))
                .map(Map.Entry::getValue)
                .anyMatch(vote -> vote.isDone()
                        && !vote.isCompletedExceptionally()
                        && vote.join() instanceof Vote.Joined joined
                        && rules.quarantineLeft(joined.age()).isEmpty());
    }

    /** A hand-over reports no contention here, because the manager would conclude that the giver had lost the lock. */
    private CompletableFuture<Acquisition> afterConfirmations(
            TokenPlan plan, Answers<Vote.Join> votes, Answers<Vote.Confirmation> answers) {
        Map<QuorumNode, LockBackendException> faults = new LinkedHashMap<>(answers.failures());
        answers.received()
                .forEach((node, answer) -> faultIn(answer).ifPresent(why -> {
                    node.health().refused(why);
                    faults.put(node, new LockBackendException(Outcome.NOT_APPLIED, why));
                }));
        if (TokenPlan.isConfirmed(answers.received().values(), rules)) {
            return granted(OptionalLong.of(plan.token()));
        }
        if (answers.count(new Vote.Confirmed()) + faults.size()
                == plan.targets().size()) {
            failedToConfirm.putAll(faults);
            return run();
        }
        return giveBack(votes).thenApply(_ -> {
            LockBackendException unavailable = unavailable(votes);
            if (giver.isPresent() || unavailable.outcome() == Outcome.UNKNOWN) {
                throw unavailable;
            }
            return new Acquisition.Contended(Optional.empty());
        });
    }

    /** The reason of a refusal that is a fault of the node; empty if another owner is the reason. */
    private Optional<String> faultIn(Vote.Confirmation answer) {
        return switch (answer) {
            case Vote.Confirmed _ -> Optional.empty();
            case Vote.Refused(var reason) ->
                switch (reason) {
                    case FORGOTTEN -> Optional.of("it has lost its data since it joined");
                    case AHEAD_OF_CLOCK ->
                        Optional.of("its clock is more than " + DurationText.exact(rules.maxSkew())
                                + " (maxSkew) behind that of another node");
                    case NOT_OWNER, OUTDATED -> Optional.empty();
                };
        };
    }

    /** Frees the nodes on which the giver may have stayed, and later takes those that a competitor had. */
    private CompletableFuture<Acquisition> granted(OptionalLong token) {
        AtomicBoolean hadCompetitor = new AtomicBoolean();
        for (QuorumNode node : quorum.nodes()) {
            CompletableFuture<Vote.Join> vote = Objects.requireNonNullElseGet(
                    joins.get(node),
                    () -> CompletableFuture.failedFuture(node.health().leftOut()));
            var _ = vote.whenComplete((answer, failure) -> {
                if (failure != null) {
                    renewal.regainWhenANodeIsBack(request, startNanos);
                    if (node.asBackendException(failure).outcome() != Outcome.UNKNOWN) {
                        node.releases().missedJoin(request.owner());
                    }
                }
                if (!(answer instanceof Vote.Joined joined && joined.before() == Vote.Joined.Before.GIVERS)) {
                    releaseGiver(node);
                }
                if (answer instanceof Acquisition.Contended && !hadCompetitor.getAndSet(true)) {
                    renewal.regainAfter(rules.nodeDeadline(), request, startNanos);
                }
            });
        }
        return CompletableFuture.completedFuture(new Acquisition.Granted(token));
    }

    private void releaseGiver(QuorumNode node) {
        giver.ifPresent(owner -> node.releases()
                .releaseInBackground(
                        new LockRequest(request.name(), owner, "", rules.maxTtl(), request.answerWithin())));
    }

    /**
     * Waits only for the nodes that have granted the lock, and beyond the node deadline only while a majority may still have it. Adds
     * the failures of these releases to those of the votes.
     */
    private CompletableFuture<Void> giveBack(Answers<Vote.Join> votes) {
        List<QuorumNode> nodes =
                joins.keySet().stream().filter(this::mayHaveGranted).toList();
        List<QuorumNode> granted = nodes.stream()
                .filter(node -> votes.received().containsKey(node) || failedToConfirm.containsKey(node))
                .toList();
        Question<Ownership> question = new Question<>(
                (node, _) ->
                        node.releases().repeatIfMissed(request, node.releases().release(request)),
                answers -> answers.received().keySet().containsAll(granted),
                answers -> Optional.of(rules.nodeDeadline())
                        .filter(_ -> granted.stream()
                                        .filter(node -> !answers.received().containsKey(node))
                                        .count()
                                < quorum.majority()));
        return quorum.ask(nodes, stepLimit(), question)
                .thenAccept(answers -> answers.failures().forEach((node, failure) -> {
                    if (!answers.requests().containsKey(node)) {
                        node.releases().releaseInBackground(request);
                    }
                    if (granted.contains(node)) {
                        String message = "the lock may stay taken there until its TTL ends: " + failure.getMessage();
                        votes.failures().put(node, new LockBackendException(Outcome.UNKNOWN, message, failure));
                    }
                }));
    }

    private boolean mayHaveGranted(QuorumNode node) {
        return Objects.requireNonNull(joins.get(node))
                .handle((vote, failure) -> failure == null
                        ? vote instanceof Vote.Joined
                        : node.asBackendException(failure).outcome() == Outcome.UNKNOWN)
                .getNow(true);
    }

    /** For a hand-over, contention tells the manager that the giver did not hold the lock any more. */
    private Acquisition contendedOrThrow(QuorumDecision decision, Answers<Vote.Join> votes) {
        return switch (decision.verdict()) {
            case ONE_STORE_TWICE -> throw oneStoreTwice(decision.sameStore());
            case UNAVAILABLE, OPEN, JOINED -> throw unavailable(votes);
            case GIVER_IS_NOT_OWNER -> new Acquisition.Contended(Optional.empty());
            // the nodes apply one grant or renewal within the node deadline
            case CONTENDED -> new Acquisition.Contended(decision.freeIn(rules.nodeDeadline()));
        };
    }

    private LockBackendException oneStoreTwice(List<Integer> same) {
        String names =
                same.stream().map(number -> quorum.nodes().get(number).name()).collect(Collectors.joining(" and "));
        return new LockBackendException(
                Outcome.REFUSED, names + " are one store: a quorum needs stores that fail independently");
    }

    private LockBackendException unavailable(Answers<Vote.Join> votes) {
        List<Duration> times = count(votes).quarantines();
        String what = "lock '" + request.name() + "'";
        if (!times.isEmpty()) {
            int counting = votes.received().size() - times.size();
            Duration wait = times.get(Math.clamp(quorum.majority() - counting, 1, times.size()) - 1);
            what += " (" + times.size() + " nodes are new or have lost their data, and count in "
                    + wait.plusMillis(999).toSeconds() + " s"
                    + (counting == 0
                            ? "; if the quorum is new and no other client uses its servers, 'polylock quorum init URL' ends this wait)"
                            : ")");
        }
        return quorum.unavailable(what, 0, votes.failures());
    }
}
