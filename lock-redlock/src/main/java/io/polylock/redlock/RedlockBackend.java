// SPDX-License-Identifier: Apache-2.0
package io.polylock.redlock;

import io.polylock.LockBackendException;
import io.polylock.engine.internal.support.Futures;
import io.polylock.internal.ModuleVersions;
import io.polylock.redlock.RedlockOptions.Tokens;
import io.polylock.redlock.internal.inspection.QuorumInspection;
import io.polylock.redlock.internal.lease.AttemptLimiter;
import io.polylock.redlock.internal.lease.QuorumAcquire;
import io.polylock.redlock.internal.lease.QuorumRelease;
import io.polylock.redlock.internal.lease.QuorumRenewal;
import io.polylock.redlock.internal.node.ClockSkewMonitor;
import io.polylock.redlock.internal.node.QuorumEvents;
import io.polylock.redlock.internal.node.QuorumNode;
import io.polylock.redlock.internal.node.QuorumRules;
import io.polylock.redlock.internal.node.SettingsComparison;
import io.polylock.redlock.internal.round.Quorum;
import io.polylock.redlock.internal.signal.QuorumReleaseSignals;
import io.polylock.spi.Acquisition;
import io.polylock.spi.AsyncRequests;
import io.polylock.spi.BackendFeature;
import io.polylock.spi.BatchRenewal;
import io.polylock.spi.Fencing;
import io.polylock.spi.Handover;
import io.polylock.spi.Inspection;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockClock;
import io.polylock.spi.LockName;
import io.polylock.spi.LockRequest;
import io.polylock.spi.OwnerToken;
import io.polylock.spi.Ownership;
import io.polylock.spi.QuorumMember;
import io.polylock.spi.ReleaseSignals;
import io.polylock.spi.ResendingClient;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.IntStream;

/**
 * Locks on a quorum of independent stores, called nodes. A lock is held if more than half of the nodes have granted it, so
 * locks survive the loss of fewer than half of the nodes. Each grant has a fencing token that a majority of the nodes has
 * stored, and that is larger than that of every earlier grant. Thread-safe.
 *
 * <p>All clients of a quorum must use the same nodes, the same {@code maxTtl} and the same {@code maxSkew}. Otherwise two
 * clients can hold the same lock.
 *
 * <p>Source: <a href="https://redis.io/docs/latest/develop/use/patterns/distributed-locks/">Redlock</a>.
 */
public final class RedlockBackend implements LockBackend {

    private static final List<Integer> SIZES = List.of(1, 3, 5, 7);

    private final QuorumEvents events;
    private final Quorum quorum;
    private final QuorumRenewal renewal;
    private final AttemptLimiter attempts;
    private final SettingsComparison settings;
    private final List<BackendFeature> features = new ArrayList<>();

    private RedlockBackend(List<LockBackend> backends, RedlockOptions options, LockClock clock) {
        LockClock.Workers workers = clock.newWorkers("polylock-redlock");
        this.events = new QuorumEvents(options.listener(), clock, workers);
        QuorumRules rules = options.rules(backends.size());
        this.settings = new SettingsComparison(rules, events);
        QuorumNode.Shared shared = new QuorumNode.Shared(
                rules, clock, workers, events, new ClockSkewMonitor(clock, events), settings, this::nodeIsBack);
        List<QuorumNode> nodes = IntStream.range(0, backends.size())
                .mapToObj(number -> new QuorumNode(number, backends.get(number), shared))
                .toList();
        this.quorum = new Quorum(nodes, rules, clock, workers, new AtomicBoolean());
        this.renewal = new QuorumRenewal(quorum);
        this.attempts = new AttemptLimiter(
                clock, workers, request -> new QuorumAcquire(quorum, renewal, request, Optional.empty()).run());
        addFeatures(backends);
        nodes.forEach(node -> node.monitor().checkAfter(rules.checkInterval()));
    }

    /**
     * Creates a backend with fencing tokens and the default options.
     *
     * @param nodes 1, 3, 5 or 7 backends, the same for all clients. Each must use a store that fails independently of the
     *     others. They are closed with this backend
     * @throws IllegalArgumentException if the number is wrong, a backend is listed twice, or one cannot confirm fencing tokens
     */
    public static RedlockBackend of(List<? extends LockBackend> nodes) {
        return of(nodes, RedlockOptions.DEFAULTS);
    }

    /**
     * Creates a backend with options.
     *
     * @param nodes 1, 3, 5 or 7 backends, as for {@link #of(List)}
     * @param options the options, of which {@code maxTtl} and {@code maxSkew} must be the same for all clients
     * @throws IllegalArgumentException as {@link #of(List)} does
     */
    public static RedlockBackend of(List<? extends LockBackend> nodes, RedlockOptions options) {
        ModuleVersions.requireEqual(RedlockBackend.class);
        return of(nodes, options, LockClock.system());
    }

    static RedlockBackend of(List<? extends LockBackend> nodes, RedlockOptions options, LockClock clock) {
        List<LockBackend> backends = List.copyOf(nodes);
        Objects.requireNonNull(options, "options");
        if (!SIZES.contains(backends.size())) {
            throw new IllegalArgumentException("a quorum must have 1, 3, 5 or 7 nodes but has " + backends.size()
                    + (backends.size() % 2 == 0
                            ? ": with an even number it survives no more failures than with one node less"
                            : ""));
        }
        if (backends.stream().distinct().count() < backends.size()) {
            throw new IllegalArgumentException("a quorum must not have the same backend twice");
        }
        for (LockBackend backend : backends) {
            if (options.tokens() == Tokens.FENCED
                    && backend.feature(QuorumMember.class).isEmpty()) {
                throw new IllegalArgumentException(backend
                        + " cannot confirm fencing tokens, because it does not have the feature QuorumMember: use other nodes, or"
                        + " leases without fencing tokens (UNFENCED)");
            }
        }
        return new RedlockBackend(backends, options, clock);
    }

    private void addFeatures(List<LockBackend> nodes) {
        if (quorum.rules().tokens() == Tokens.FENCED) {
            features.add(new Fencing() {});
        }
        if (allHave(QuorumMember.class, nodes) || allHave(Handover.class, nodes)) {
            features.add((Handover)
                    (giver, heir) -> quorum.await(startAcquire(heir, Optional.of(giver)), heir.answerWithin()));
        }
        if (allHave(BatchRenewal.class, nodes)) {
            features.add((BatchRenewal) renewal::renewAll);
        }
        if (quorum.nodes().stream().noneMatch(QuorumNode::needsThreads)) {
            features.add(new QuorumAsyncRequests());
        }
        if (allHave(ReleaseSignals.class, nodes)) {
            features.add(new QuorumReleaseSignals(quorum));
        }
        if (allHave(Inspection.class, nodes)) {
            features.add(new QuorumInspection(quorum));
        }
        List<ResendingClient> resending = nodes.stream()
                .flatMap(node -> node.feature(ResendingClient.class).stream())
                .toList();
        if (!resending.isEmpty()) {
            features.add(new QuorumResendingClient(resending));
        }
    }

    private static boolean allHave(Class<? extends BackendFeature> feature, List<LockBackend> nodes) {
        return nodes.stream().allMatch(node -> node.feature(feature).isPresent());
    }

    @Override
    public Acquisition tryAcquire(LockRequest request) {
        return quorum.await(startAcquire(request, Optional.empty()), request.answerWithin());
    }

    private CompletableFuture<Acquisition> startAcquire(LockRequest request, Optional<OwnerToken> giver) {
        quorum.requireOpen();
        quorum.rules().requireAllowedTtl(request);
        if (settings.takePart()) {
            quorum.nodes().forEach(node -> node.monitor().checkSoon());
        }
        giver.ifPresent(renewal::stopRegaining);
        return giver.isPresent() ? new QuorumAcquire(quorum, renewal, request, giver).run() : attempts.submit(request);
    }

    @Override
    public Ownership renew(LockRequest request) {
        return renewal.renew(request);
    }

    /** Releases the lock on all nodes. A node that is down is released when it answers again. */
    @Override
    public Ownership release(LockRequest request) {
        return quorum.await(new QuorumRelease(quorum, renewal, request).run(), request.answerWithin());
    }

    /**
     * Returns the status of each node. Every call asks the nodes.
     *
     * @param answerWithin the timeout for the answers: positive
     * @return one status for each node, in the order of the nodes
     */
    public List<NodeStatus> nodes(Duration answerWithin) {
        return new QuorumAdministration(quorum).status(answerWithin);
    }

    /**
     * Makes a new quorum usable at once. Without this call it grants locks only when the data of its nodes is
     * {@code maxTtl + maxSkew} old, because a node cannot know whether it has lost locks that are still held. So call it only
     * if no lock can have been lost.
     *
     * @param answerWithin the timeout for the answers: positive
     * @throws IllegalStateException if only some of the nodes are new: these have lost their data, and must wait
     * @throws LockBackendException if a node does not answer; some nodes may have been initialised
     */
    public void initialise(Duration answerWithin) {
        new QuorumAdministration(quorum).initialise(answerWithin);
    }

    @Override
    public <F extends BackendFeature> Optional<F> feature(Class<F> type) {
        return BackendFeature.find(features, type);
    }

    @Override
    public void leftToExpire(LockRequest request) {
        quorum.nodes().forEach(node -> node.backend().leftToExpire(request));
    }

    @Override
    public void checkCaller(LockName name) {
        quorum.nodes().forEach(node -> node.checkCaller(name));
    }

    @Override
    public void close() {
        attempts.close();
        quorum.close();
        events.flush();
        quorum.nodes().forEach(node -> node.backend().close());
    }

    @Override
    public String toString() {
        return quorum.toString();
    }

    private void nodeIsBack() {
        renewal.nodeIsBack();
    }

    private record QuorumResendingClient(List<ResendingClient> nodes) implements ResendingClient {

        @Override
        public boolean outcomeCoversAllCopies() {
            return nodes.stream().allMatch(ResendingClient::outcomeCoversAllCopies);
        }
    }

    private final class QuorumAsyncRequests implements AsyncRequests {

        @Override
        public LockBackend backend() {
            return RedlockBackend.this;
        }

        @Override
        public CompletionStage<Acquisition> tryAcquire(LockRequest request) {
            return Futures.started(() -> startAcquire(request, Optional.empty()));
        }

        @Override
        public CompletionStage<Ownership> release(LockRequest request) {
            return Futures.started(new QuorumRelease(quorum, renewal, request)::run);
        }
    }
}
