// SPDX-License-Identifier: Apache-2.0
package io.polylock.redlock.internal.signal;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.polylock.redlock.internal.node.QuorumNode;
import io.polylock.redlock.internal.round.Quorum;
import io.polylock.spi.LockName;
import io.polylock.spi.ReleaseSignals;
import io.polylock.spi.ReleaseSignals.SignalListener;
import io.polylock.spi.ReleaseSignals.Subscription;
import java.time.Duration;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/**
 * The subscriptions of one listener to all nodes. A release reaches the nodes one after the other, so the signal of a single node comes
 * too early: the lock may still be taken on the others. Thread-safe.
 *
 * <ul>
 *   <li>The listener is notified when a majority has signalled. The signals of the other nodes that follow within 50 ms belong to the
 *       same release. They are dropped, because they would make the manager ask again when it is not its turn.
 *   <li>If only a minority has signalled, the listener is notified 5 ms after the first signal. The other nodes may be down, or
 *       may have notified another client. The time doubles with each such minority up to 80 ms, and is 5 ms again after a
 *       majority.
 * </ul>
 */
final class QuorumSubscription implements Subscription {

    private static final Duration MINORITY_DELAY = Duration.ofMillis(5);
    private static final long SAME_RELEASE_NANOS = Duration.ofMillis(50).toNanos();
    private static final int MOST_DOUBLINGS = 4;

    private final Quorum quorum;
    private final SignalListener listener;
    private final CompletableFuture<Boolean> closed = new CompletableFuture<>();

    @GuardedBy("this")
    private final Set<QuorumNode> signalled = new HashSet<>();

    @GuardedBy("this")
    private final Set<QuorumNode> late = new HashSet<>();

    @GuardedBy("this")
    private long majorityNanos;

    @GuardedBy("this")
    private long notifications;

    @GuardedBy("this")
    private int minorities;

    QuorumSubscription(Quorum quorum, SignalListener listener) {
        this.quorum = quorum;
        this.listener = listener;
    }

    /** Subscribes to one node. The subscription ends with this one, or at once if this one was closed in the meantime. */
    Subscription subscribe(QuorumNode node, LockName name, Duration within) {
        Subscription subscription = node.feature(ReleaseSignals.class).watch(name, listenerFor(node), within);
        var _ = closed.thenRun(subscription::close);
        return subscription;
    }

    private SignalListener listenerFor(QuorumNode node) {
        return new SignalListener() {
            @Override
            public void released() {
                if (completesMajority(node)) {
                    listener.released();
                }
            }

            @Override
            public void gap() {
                if (!closed.isDone()) {
                    listener.gap();
                }
            }
        };
    }

    /** Counts the signal of a node. The first one of a release starts the delay for a minority. */
    private synchronized boolean completesMajority(QuorumNode node) {
        long now = quorum.clock().nanoTime();
        if (closed.isDone() || (late.remove(node) && now - majorityNanos < SAME_RELEASE_NANOS)) {
            return false;
        }
        signalled.add(node);
        boolean isMajority = signalled.size() >= quorum.majority();
        if (isMajority) {
            late.addAll(quorum.nodes());
            late.removeAll(signalled);
            majorityNanos = now;
            signalled.clear();
            notifications++;
            minorities = 0;
        } else if (signalled.size() == 1) {
            long expected = notifications;
            quorum.workers().after(MINORITY_DELAY.multipliedBy(1L << minorities), () -> notifyOfMinority(expected));
        }
        return isMajority;
    }

    /** Does nothing if the listener was notified since the delay began. */
    private void notifyOfMinority(long expected) {
        synchronized (this) {
            if (closed.isDone() || notifications != expected || signalled.isEmpty()) {
                return;
            }
            signalled.clear();
            notifications++;
            minorities = Math.min(minorities + 1, MOST_DOUBLINGS);
        }
        listener.released();
    }

    @Override
    public void close() {
        closed.complete(true);
    }
}
