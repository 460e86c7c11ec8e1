// SPDX-License-Identifier: Apache-2.0
package io.polylock.redlock.internal.node;

import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.engine.internal.support.Futures;
import io.polylock.spi.AsyncQuorumMember;
import io.polylock.spi.BackendFeature;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockClock;
import io.polylock.spi.LockName;
import io.polylock.spi.LockRequest;
import io.polylock.spi.OwnerToken;
import io.polylock.spi.Ownership;
import io.polylock.spi.Vote;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;

/** One store of a quorum. Sends its requests without blocking, and records what their answers say about it. Thread-safe. */
public final class QuorumNode {

    private static final int REQUEST_THREADS = 8;
    private static final int OTHER_THREADS = 2;

    private final int number;
    private final LockBackend backend;
    private final String name;
    private final Shared shared;
    private final NodeHealth health;
    private final NodeMonitor monitor;
    private final NodeReleases releases;
    private final AsyncQuorumMember requests;
    private final NodeThreads inspections;
    private final NodeThreads subscriptions;

    /** What all nodes of a quorum use. */
    public record Shared(
            QuorumRules rules,
            LockClock clock,
            LockClock.Workers workers,
            QuorumEvents events,
            ClockSkewMonitor clocks,
            SettingsComparison settings,
            Runnable whenNodeIsBack) {}

    @SuppressWarnings("ReferenceEquality")
    public QuorumNode(int number, LockBackend backend, Shared shared) {
        this.number = number;
        this.backend = backend;
        this.name = backend.toString();
        this.shared = shared;
        this.monitor = new NodeMonitor(this, shared, shared.workers.lane("check-" + number, 1));
        this.health = new NodeHealth(this, shared);
        this.releases = new NodeReleases(this, shared.clock);
        this.requests = backend.feature(AsyncQuorumMember.class)
                .filter(feature -> feature.backend() == backend)
                .orElseGet(() -> new BlockingNodeAdapter(backend, threads("node-", REQUEST_THREADS)));
        this.inspections = threads("inspect-", OTHER_THREADS);
        this.subscriptions = threads("subscribe-", OTHER_THREADS);
    }

    public void checkCaller(LockName lock) {
        backend.checkCaller(lock);
    }

    private NodeThreads threads(String purpose, int count) {
        return new NodeThreads(name, shared.workers.lane(purpose + number, count), shared.clock);
    }

    /** The position in the list of nodes, from 0. */
    public int number() {
        return number;
    }

    public LockBackend backend() {
        return backend;
    }

    /** A feature that the backend is known to have. */
    public <F extends BackendFeature> F feature(Class<F> type) {
        return backend.feature(type).orElseThrow();
    }

    public String name() {
        return name;
    }

    public NodeHealth health() {
        return health;
    }

    public NodeMonitor monitor() {
        return monitor;
    }

    public NodeReleases releases() {
        return releases;
    }

    /** The requests of leases, whose answers are not recorded. */
    public AsyncQuorumMember requests() {
        return requests;
    }

    public boolean needsThreads() {
        return requests instanceof BlockingNodeAdapter;
    }

    /** The threads for inspection. No lease waits for them. */
    public NodeThreads inspections() {
        return inspections;
    }

    /** The threads that subscribe to release signals. No other request waits for them. */
    public NodeThreads subscriptions() {
        return subscriptions;
    }

    public CompletableFuture<Vote.Join> join(LockRequest request, Optional<OwnerToken> giver) {
        long sentMicros = shared.clock.epochMicros();
        return releases.join(request, giver).thenApply(vote -> {
            if (vote instanceof Vote.Joined joined && !BlockingNodeAdapter.isPlainGrant(joined)) {
                shared.clocks.record(this, joined.clockMicros(), sentMicros);
                health.memorySeen(joined.incarnation(), joined.age());
            }
            return vote;
        });
    }

    public CompletableFuture<Ownership> renew(LockRequest request) {
        return send(() -> requests.renew(request));
    }

    /** Returns the answer of each renewal. A backend without threads forms its batches itself. */
    public List<CompletableFuture<Ownership>> renewAll(List<LockRequest> renewals, Duration answerWithin) {
        return requests instanceof BlockingNodeAdapter blocking
                ? blocking.renewAll(renewals, answerWithin).stream()
                        .map(answer -> send(() -> answer))
                        .toList()
                : renewals.stream()
                        .map(each -> renew(each.withAnswerWithin(answerWithin)))
                        .toList();
    }

    /** Starts a request, and records whether the node answers. Every failure is reported by the future. */
    public <T> CompletableFuture<T> send(Supplier<? extends CompletionStage<T>> request) {
        long start = shared.clock.nanoTime();
        return Futures.<T>started(request).whenComplete((_, failure) -> {
            if (failure == null) {
                health.answered();
            } else {
                health.failed(asBackendException(failure), start);
            }
        });
    }

    public LockBackendException asBackendException(Throwable failure) {
        Throwable cause = Futures.withoutWrapper(failure);
        return cause instanceof LockBackendException known
                ? known
                : new LockBackendException(Outcome.UNKNOWN, name + " failed: " + cause, cause);
    }
}
