// SPDX-License-Identifier: Apache-2.0
package io.polylock.redlock.internal.lease;

import io.polylock.LockBackendException;
import io.polylock.redlock.internal.node.QuorumNode;
import io.polylock.redlock.internal.round.Answers;
import io.polylock.redlock.internal.round.Question;
import io.polylock.redlock.internal.round.Quorum;
import io.polylock.spi.LockName;
import io.polylock.spi.Ownership;
import java.time.Duration;
import java.util.Arrays;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.Predicate;

/**
 * The answers to the renewal or release of one lease. The lease is held if a majority still held it, and lost if so many nodes did not
 * hold it that no majority is left. Otherwise the outcome is unknown.
 */
record OwnershipCount(Quorum quorum, Answers<Ownership> answers) {

    /**
     * Asks all nodes. After a majority has answered, a silent node is waited for as long as the patience, but only for the node deadline
     * if its answer cannot save the lease.
     */
    static CompletableFuture<OwnershipCount> ask(
            Quorum quorum,
            Duration within,
            Duration patience,
            Predicate<OwnershipCount> isEnough,
            BiFunction<QuorumNode, Duration, CompletableFuture<Ownership>> send) {
        Question<Ownership> question = new Question<>(
                send,
                answers -> isEnough.test(new OwnershipCount(quorum, answers)),
                answers -> new OwnershipCount(quorum, answers).isLost()
                        ? Optional.of(quorum.rules().nodeDeadline())
                        : quorum.afterAskingAll(answers, patience));
        return quorum.ask(quorum.nodes(), within, question).thenApply(answers -> new OwnershipCount(quorum, answers));
    }

    /** Mixed answers can show that the lease is lost, but not yet whether another owner holds the lock. */
    boolean isDecided() {
        return Arrays.stream(Ownership.values()).anyMatch(each -> answers.count(each) >= quorum.majority());
    }

    /** The next owner needs a majority of the nodes that count, so the answers of the others do not complete a release. */
    boolean isReleased() {
        return isDecided()
                && answers.received().keySet().stream()
                                .filter(node -> !node.health().isQuarantined())
                                .count()
                        >= quorum.majority();
    }

    boolean isHeld() {
        return answers.count(Ownership.HELD) >= quorum.majority();
    }

    boolean isLost() {
        return answers.received().size() - answers.count(Ownership.HELD)
                > quorum.nodes().size() - quorum.majority();
    }

    /** Throws {@link LockBackendException} if neither side has a majority. */
    Ownership renewalResult(LockName name) {
        return result(name, answers.count(Ownership.HELD));
    }

    /** Like {@link #renewalResult}. A release on one node makes the outcome unknown, because the lease may have had no node to spare. */
    Ownership releaseResult(LockName name) {
        return result(name, answers.count(Ownership.HELD) > 0 ? quorum.majority() : 0);
    }

    private Ownership result(LockName name, int applied) {
        if (isHeld()) {
            return Ownership.HELD;
        }
        if (isLost()) {
            boolean isTaken = answers.count(Ownership.OTHER_OWNER) > answers.count(Ownership.ABSENT);
            return isTaken ? Ownership.OTHER_OWNER : Ownership.ABSENT;
        }
        throw quorum.unavailable("lock '" + name + "'", applied, answers.failures());
    }
}
