// SPDX-License-Identifier: Apache-2.0
package io.polylock.redlock.internal.node;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.polylock.engine.internal.support.Futures;
import io.polylock.spi.LockClock;
import io.polylock.spi.LockName;
import io.polylock.spi.LockRequest;
import io.polylock.spi.Memory;
import io.polylock.spi.OwnerToken;
import io.polylock.spi.QuorumMember;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;

/**
 * Checks one node in the background, also while no lock is in use. Thread-safe.
 *
 * <p>A check reads the memory of the node, so that the wait of a restarted one begins before a lock is needed, and compares the settings
 * of the clients. While the node is down or has missed releases, checks follow after 50 ms, and then after twice the pause, up to 1 s.
 */
public final class NodeMonitor {

    private static final LockName PROBE = new LockName("polylock probe");
    private static final Duration FIRST_PAUSE = Duration.ofMillis(50);
    private static final Duration LONGEST_PAUSE = Duration.ofSeconds(1);
    private static final Duration TIME_LIMIT = Duration.ofSeconds(2);

    private final QuorumNode node;
    private final QuorumNode.Shared shared;
    private final Executor thread;

    @GuardedBy("this")
    private LockClock.Scheduled next = () -> {};

    @GuardedBy("this")
    private Optional<Duration> urgentPause = Optional.empty();

    NodeMonitor(QuorumNode node, QuorumNode.Shared shared, Executor thread) {
        this.node = node;
        this.shared = shared;
        this.thread = thread;
    }

    public synchronized void checkAfter(Duration delay) {
        next.cancel();
        next = shared.workers().after(delay, this::start);
    }

    public synchronized void checkSoon() {
        if (urgentPause.isEmpty()) {
            urgentPause = Optional.of(FIRST_PAUSE);
            checkAfter(FIRST_PAUSE);
        }
    }

    /** The next check is also scheduled if this one gets no thread. */
    private void start() {
        var _ = Futures.started(() -> CompletableFuture.allOf().thenComposeAsync(_ -> node.send(this::check), thread))
                .whenComplete((_, _) -> schedule());
    }

    private synchronized void schedule() {
        Duration longer = urgentPause.orElse(FIRST_PAUSE).multipliedBy(2);
        urgentPause = Optional.of(Collections.min(List.of(longer, LONGEST_PAUSE)))
                .filter(_ -> node.releases().hasMissed() || node.health().isDown());
        checkAfter(urgentPause.orElse(shared.rules().checkInterval()));
    }

    /** Counts as one request, because a replica or a full server still answers those parts that only read. */
    private CompletionStage<Void> check() {
        shared.settings().forget(node);
        Duration limit = Collections.max(List.of(TIME_LIMIT, shared.rules().nodeDeadline()));
        Optional<QuorumMember> member = node.backend().feature(QuorumMember.class);
        if (node.health().isDown() || node.releases().hasMissed() || member.isEmpty()) {
            var _ = node.backend().renew(new LockRequest(PROBE, OwnerToken.random(), "", TIME_LIMIT, limit));
            node.releases().repeatMissed(limit);
        }
        if (member.isEmpty()) {
            return CompletableFuture.allOf();
        }
        Memory memory = member.get().memory(limit);
        node.health().memorySeen(memory.incarnation(), memory.age());
        return shared.settings().compare(node, memory, limit);
    }
}
