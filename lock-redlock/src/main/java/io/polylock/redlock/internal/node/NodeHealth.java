// SPDX-License-Identifier: Apache-2.0
package io.polylock.redlock.internal.node;

import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;

/**
 * What the answers of one node say about it. Reports each change. Thread-safe.
 *
 * <p>A node is down from a request without an answer until its next answer. It is slow if its last three answers lagged behind the
 * majority, or one was missing for long.
 */
public final class NodeHealth {

    private static final int MOST_LAGS = 3;

    private final QuorumNode node;
    private final QuorumNode.Shared shared;

    private final AtomicBoolean isDown = new AtomicBoolean();
    private final AtomicReference<String> youngIncarnation = new AtomicReference<>("");
    private final AtomicInteger lags = new AtomicInteger();

    private volatile boolean isQuarantined;
    private volatile long answeredAtNanos;
    private volatile String lastFailure = "";

    NodeHealth(QuorumNode node, QuorumNode.Shared shared) {
        this.node = node;
        this.shared = shared;

        this.answeredAtNanos = shared.clock().nanoTime();
    }

    public boolean isDown() {
        return isDown.get();
    }

    public long answeredAtNanos() {
        return answeredAtNanos;
    }

    /** The failure of a request that leaves out this node. */
    public LockBackendException leftOut() {
        return new LockBackendException(Outcome.NOT_APPLIED, "left out after a failure: " + lastFailure);
    }

    void answered() {
        answeredAtNanos = shared.clock().nanoTime();
        if (isDown() && isDown.getAndSet(false)) {
            shared.events().up(node.name());
            shared.whenNodeIsBack().run();
        }
    }

    /**
     * Marks the node as down after a request without an answer. Not if another request was answered since this one was sent, or
     * if this thread was interrupted: then the cause is on this machine, such as a lack of connections.
     */
    void failed(LockBackendException failure, long sentAtNanos) {
        String why = String.valueOf(failure.getMessage());
        if (failure.outcome() == Outcome.REFUSED) {
            answered();
            refused(why);
        } else if (answeredAtNanos - sentAtNanos <= 0 && !Thread.currentThread().isInterrupted()) {
            lastFailure = why;
            if (!isDown.getAndSet(true)) {
                shared.events().down(node.name(), why);
                node.monitor().checkSoon();
            }
        }
    }

    /** The node is not left out for a refusal, because that may concern only one lock. */
    public void refused(String why) {
        shared.events().refuses(node.name(), why);
    }

    /** Reports each incarnation once that is too young to count. */
    void memorySeen(String incarnation, Duration age) {
        Optional<Duration> quarantine = shared.rules().quarantineLeft(age);
        isQuarantined = quarantine.isPresent();
        quarantine
                .filter(_ -> !incarnation.equals(youngIncarnation.getAndSet(incarnation)))
                .ifPresent(left -> shared.events().quarantined(node.name(), left));
    }

    /** Whether the data of the node was too young to count when it last told its age. */
    public boolean isQuarantined() {
        return isQuarantined;
    }

    public boolean isSlow() {
        return lags.get() >= MOST_LAGS || isDown();
    }

    public void lagged() {
        lags.updateAndGet(count -> Math.min(MOST_LAGS, count + 1));
    }

    public void keptUp() {
        lags.set(0);
    }

    public void markSlow() {
        lags.set(MOST_LAGS);
    }
}
