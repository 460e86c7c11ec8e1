// SPDX-License-Identifier: Apache-2.0
package io.polylock.engine.internal;

import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.LockHolder;
import io.polylock.LossCause;
import io.polylock.ManagerOptions;
import io.polylock.ManagerState;
import io.polylock.engine.internal.acquire.AcquireAttempt;
import io.polylock.engine.internal.acquire.CallContext;
import io.polylock.engine.internal.acquire.FirstConnection;
import io.polylock.engine.internal.call.Calls;
import io.polylock.engine.internal.call.SeveralLocks;
import io.polylock.engine.internal.common.EngineSettings;
import io.polylock.engine.internal.common.Slot;
import io.polylock.engine.internal.concurrent.BlockingTask;
import io.polylock.engine.internal.concurrent.Interrupts;
import io.polylock.engine.internal.concurrent.VirtualCallers;
import io.polylock.engine.internal.context.EngineContext;
import io.polylock.engine.internal.leader.Candidates;
import io.polylock.engine.internal.lease.LeaseExtender;
import io.polylock.engine.internal.lease.RenewalScheduler;
import io.polylock.engine.internal.lifecycle.LeaseFactory;
import io.polylock.engine.internal.lifecycle.LeaseReleaser;
import io.polylock.engine.internal.lifecycle.ManagerLifecycle;
import io.polylock.engine.internal.queue.WaitQueues;
import io.polylock.engine.internal.support.Futures;
import io.polylock.engine.internal.support.SafeLog;
import io.polylock.engine.internal.support.Stripes;
import io.polylock.internal.Checks;
import io.polylock.spi.BackendFeature;
import io.polylock.spi.Holder;
import io.polylock.spi.Inspection;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockName;
import io.polylock.spi.LockRequest;
import io.polylock.spi.OwnerToken;
import io.polylock.spi.ReadLeases;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;

/** Assembles the parts of a lock manager on one backend, and closes them. Also sends the requests that create no lease. Thread-safe. */
public final class Engine {

    /** The lock that {@link #ping} asks for. It may be held, because the request changes nothing. */
    private static final LockName PING = new LockName("polylock/ping");

    private final EngineContext context;
    private final ManagerLifecycle lifecycle;
    private final FirstConnection firstConnection;
    private final Stripes<WaitQueues> waitQueues;
    private final RenewalScheduler renewals;
    private final LeaseReleaser releaser;
    private final Calls calls;
    private final SeveralLocks severalLocks;
    private final Candidates candidates;

    public Engine(LockBackend backend, ManagerOptions options, EngineSettings settings) {
        context = EngineContext.of(backend, options, settings);
        lifecycle = new ManagerLifecycle(context.clock(), options.maxWaitingCalls());
        firstConnection = new FirstConnection(context, options.connectWithin());
        waitQueues =
                new Stripes<>(() -> new WaitQueues(context.clock(), context.timer(), settings, context.overtime()));
        renewals = new RenewalScheduler(context);
        LeaseFactory leaseFactory = new LeaseFactory(context, lifecycle, waitQueues, renewals);
        releaser = new LeaseReleaser(context, lifecycle, waitQueues, leaseFactory);
        AcquireAttempt attempt = new AcquireAttempt(context, leaseFactory, releaser, firstConnection, options.label());
        CallContext callContext = new CallContext(context, lifecycle, waitQueues, firstConnection, attempt);
        calls = new Calls(callContext);
        severalLocks = new SeveralLocks(context, callContext, calls);
        candidates = new Candidates(context, calls, options.closeGrace());
    }

    public Calls calls() {
        return calls;
    }

    public SeveralLocks severalLocks() {
        return severalLocks;
    }

    public Candidates candidates() {
        return candidates;
    }

    public LeaseExtender extender() {
        return new LeaseExtender(context, renewals);
    }

    /** Sends a request that changes nothing. */
    public void ping(Duration timeLimit) {
        Checks.answerWithin(timeLimit);
        lifecycle.requireOpen();
        Optional<Inspection> inspection = context.feature(Inspection.class);
        context.pings().run(Slot.first(PING), () -> {
            if (inspection.isPresent()) {
                inspection.get().inspect(PING, timeLimit);
            } else {
                context.store()
                        .backend()
                        .renew(new LockRequest(PING, OwnerToken.random(), "", Checks.SMALLEST_RENEWED_TTL, timeLimit));
            }
        });
        firstConnection.answered();
    }

    public ManagerState describe() {
        VirtualCallers callers = context.virtualCallers();
        return Futures.resultOf(callers.awaitEnd(
                callers.start(() -> CompletableFuture.completedFuture(lifecycle.describe())), () -> {}));
    }

    public Optional<LockHolder> holder(LockName name) {
        try {
            return firstConnection.run(Duration.ZERO, _ -> inspect(name)).map(holder -> lockHolder(name, holder));
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new LockBackendException(
                    Outcome.NOT_APPLIED, "interrupted before the request for lock '" + name + "'", e);
        }
    }

    private Optional<Holder> inspect(LockName name) {
        Inspection inspection = inspection(name);
        return context.blockingRequests().get(Slot.first(name), () -> inspect(inspection, name));
    }

    private Optional<Holder> inspect(Inspection inspection, LockName name) {
        long sentNanos = context.nanoTime();
        try {
            return inspection.inspect(name, context.answerWithin());
        } catch (LockBackendException e) {
            firstConnection.requestFailed(e, context.nanoTime() - sentNanos, context.answerWithin());
            throw e;
        }
    }

    public Optional<LockHolder> revoke(LockName name) {
        Inspection inspection = inspection(name);
        return context.blockingRequests()
                .get(Slot.first(name), () -> inspection.revoke(name, context.answerWithin()))
                .map(holder -> lockHolder(name, holder));
    }

    private Inspection inspection(LockName name) {
        lifecycle.requireOpen();
        context.store().backend().checkCaller(name);
        return context.feature(Inspection.class)
                .orElseThrow(() -> new UnsupportedOperationException(
                        "this backend cannot show or revoke locks, because it does not have the feature Inspection"));
    }

    private static LockHolder lockHolder(LockName name, Holder holder) {
        return new LockHolder(
                name.value(), holder.label(), holder.remaining(), holder.fencingToken(), holder.heldFor());
    }

    public boolean hasReadLeases() {
        return context.feature(ReadLeases.class).isPresent();
    }

    /** Returns a feature of the backend whose operations check their arguments. */
    public <F extends BackendFeature> Optional<F> feature(Class<F> type) {
        return context.feature(type)
                .map(feature -> CheckedFeatures.of(
                        type, feature, operation -> context.blockingRequests().run(Slot.first(PING), operation)));
    }

    /** Stops the candidates, waits for open leases and running calls, and then ends all threads and the backend. */
    public void close() {
        if (context.virtualCallers().mustHandOff()) {
            Executor newThread = task -> context.clock().startThread("polylock-close", task);
            boolean _ = BlockingTask.run(context.virtualCallers(), newThread, () -> {
                close();
                return true;
            });
        } else {
            candidates.close(this::closeWithin);
        }
    }

    private void closeWithin(Duration grace) {
        long startNanos = context.nanoTime();
        lifecycle.startClosing();
        try {
            lifecycle.awaitNoLeases(grace);
            lifecycle.awaitNoRequests(context.answerWithin());
            // Comes first, because a release during the last requests would postpone a request that nothing sends.
            loseOpenLeases();
            releaser.startLastRequests();
            boolean goesOn = true;
            while (goesOn) {
                goesOn = lifecycle.awaitTrackedRequests(context.answerWithin())
                        && context.nanoTime() - startNanos < Checks.saturatedNanos(grace);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        Interrupts.defer(this::endAll);
    }

    private void loseOpenLeases() {
        lifecycle.leases().forEach(lease -> lease.lose(LossCause.CLOSED));
    }

    private boolean endAll() {
        try {
            loseOpenLeases();
            releaser.close();
            context.workers().close();
            context.virtualCallers().close();
            context.finisher().close();
            context.futureCompleter().close();
            context.undoQueue().close();
            context.warnings().flush();
            context.eventPublisher().close();
        } finally {
            closeBackend();
        }
        return true;
    }

    private void closeBackend() {
        try {
            context.store().backend().close();
        } catch (RuntimeException e) {
            SafeLog.logFailure(Level.WARNING, "closing the backend failed", e);
        }
    }
}
