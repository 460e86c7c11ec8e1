// SPDX-License-Identifier: Apache-2.0
package io.polylock.redlock.internal.signal;

import io.polylock.LockBackendException;
import io.polylock.redlock.internal.round.Answers;
import io.polylock.redlock.internal.round.Question;
import io.polylock.redlock.internal.round.Quorum;
import io.polylock.spi.LockName;
import io.polylock.spi.ReleaseSignals;
import java.time.Duration;
import java.util.Comparator;
import java.util.Objects;
import java.util.Optional;

/**
 * Release signals of a quorum. A subscription needs a majority of the nodes. One that is slow or refused does not make requests leave out
 * its node. Thread-safe.
 */
public final class QuorumReleaseSignals implements ReleaseSignals {

    private final Quorum quorum;

    public QuorumReleaseSignals(Quorum quorum) {
        this.quorum = quorum;
    }

    @Override
    public Subscription watch(LockName name, SignalListener listener, Duration answerWithin) {
        var subscription = new QuorumSubscription(quorum, Objects.requireNonNull(listener, "listener"));
        Question<Subscription> question = new Question<>(
                (node, limit) -> node.subscriptions().start(limit, left -> subscription.subscribe(node, name, left)),
                answers -> answers.received().size() >= quorum.majority(),
                _ -> Optional.empty());
        try {
            Answers<Subscription> answers = quorum.askAll(answerWithin, question);
            if (answers.received().size() < quorum.majority()) {
                throw quorum.unavailable("a subscription to lock '" + name + "'", 0, answers.failures());
            }
            return subscription;
        } catch (LockBackendException e) {
            subscription.close();
            throw e;
        }
    }

    /** Doubles the time of the nodes, because an acquisition takes two steps. */
    @Override
    public Optional<Duration> leftToOthers(LockName name) {
        return quorum.nodes().stream()
                .flatMap(node -> node.feature(ReleaseSignals.class).leftToOthers(name).stream())
                .max(Comparator.naturalOrder())
                .map(time -> time.multipliedBy(2));
    }

    @Override
    public boolean passOn(LockName name, Duration answerWithin) {
        Question<Boolean> question = new Question<>(
                (node, limit) -> node.subscriptions()
                        .start(limit, left -> node.feature(ReleaseSignals.class).passOn(name, left)),
                answers -> answers.count(true) >= quorum.majority() || answers.count(false) >= quorum.majority(),
                _ -> Optional.empty());
        return quorum.askAll(answerWithin, question).count(true) > 0;
    }

    @Override
    public boolean hasForeignHolder(LockName name) {
        return quorum.nodes().stream()
                .anyMatch(node -> node.feature(ReleaseSignals.class).hasForeignHolder(name));
    }
}
