// SPDX-License-Identifier: Apache-2.0
package io.polylock.engine.internal.lifecycle;

import io.polylock.LockEvent.WokenBy;
import io.polylock.ReleaseOutcome;
import io.polylock.engine.internal.common.Durations;
import io.polylock.engine.internal.context.EngineContext;
import io.polylock.engine.internal.lease.ActiveLease;
import io.polylock.engine.internal.lease.Grant;
import io.polylock.engine.internal.lease.Validity;
import io.polylock.engine.internal.queue.AttemptContext;
import io.polylock.engine.internal.queue.AttemptResult;
import io.polylock.engine.internal.queue.WaitQueues;
import io.polylock.engine.internal.queue.Waiter;
import io.polylock.engine.internal.request.RequestSender;
import io.polylock.engine.internal.support.SafeLog;
import io.polylock.engine.internal.support.Stripes;
import io.polylock.spi.Acquisition;
import io.polylock.spi.Handover;
import io.polylock.spi.LockRequest;
import io.polylock.spi.OwnerToken;
import io.polylock.spi.Ownership;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * Releases a lock, or hands it over to the next waiter of this manager in the same request. Thread-safe.
 *
 * <ol>
 *   <li>{@link WaitQueues#startHandover} selects the first waiter of the queue, unless that sends a request of its own.
 *       Without a waiter, or if the store has no hand-over, the lock is released.
 *   <li>The hand-over request replaces the owner token of the lease by a new one for the waiter.
 *   <li>If the store grants it, the waiter gets a new lease. If the waiter has given up in the meantime, that lease is
 *       released, which may hand the lock over to another waiter.
 *   <li>If the store does not grant it, the waiter asks for the lock itself. After an unknown outcome both owner tokens
 *       are undone.
 * </ol>
 */
public final class LeaseReleaser implements ActiveLease.Releaser {

    private static final Optional<ReleaseOutcome> RELEASED = Optional.of(ReleaseOutcome.RELEASED);

    private final EngineContext context;
    private final ManagerLifecycle lifecycle;
    private final Stripes<WaitQueues> waitQueues;
    private final LeaseFactory leaseFactory;
    private final Optional<Handover> handover;
    private final SignalFollowUp signalFollowUp;
    private final PostponedReleases postponedReleases;

    public LeaseReleaser(
            EngineContext context,
            ManagerLifecycle lifecycle,
            Stripes<WaitQueues> waitQueues,
            LeaseFactory leaseFactory) {
        this.context = context;
        this.lifecycle = lifecycle;
        this.waitQueues = waitQueues;
        this.leaseFactory = leaseFactory;
        this.handover = context.feature(Handover.class);
        this.postponedReleases = new PostponedReleases(context, leaseFactory);
        this.signalFollowUp = new SignalFollowUp(context, waitQueues);
    }

    @Override
    public CompletableFuture<Ownership> release(ActiveLease lease, RequestSender sender) {
        Optional<Waiter> nextWaiter = handover.isPresent() && lease.canBeHandedOver()
                ? queuesOf(lease).startHandover(lease)
                : Optional.empty();
        return nextWaiter.isPresent()
                ? sender.call(lease.slot(), () -> handOver(handover.get(), lease, nextWaiter.get()))
                : sender.release(lease.slot(), lease.request().withAnswerWithin(context.answerWithin()));
    }

    @Override
    public void releaseLater(ActiveLease lease, Duration delay) {
        postponedReleases.add(lease, delay, () -> followUp(lease));
    }

    /** Starts the last requests of a closing manager, for the locks that it would otherwise leave taken. */
    public void startLastRequests() {
        postponedReleases.leaveToStore().forEach(lifecycle::track);
        context.undoQueue().sendAll().forEach(lifecycle::track);
    }

    @Override
    public void leaseEnded(ActiveLease lease) {
        // Comes first, because a closing manager may end as soon as it has no lease.
        Optional<Duration> leftToOthers =
                lease.releaseState().outcome().equals(RELEASED) ? followUp(lease) : Optional.empty();
        lifecycle.leaseEnded(lease);
        queuesOf(lease).leaseEnded(lease, leftToOthers);
    }

    private WaitQueues queuesOf(ActiveLease lease) {
        return waitQueues.of(lease.request().name());
    }

    /** The end of a group of readers needs none, because the store signals it to all waiting managers. */
    private Optional<Duration> followUp(ActiveLease released) {
        return released.slot().isRead()
                ? Optional.empty()
                : signalFollowUp.released(released.request().name());
    }

    /** Passes on the signals that other managers still need from this one. */
    public void close() {
        waitQueues.all().forEach(WaitQueues::removeEmptyQueues);
        signalFollowUp.close();
    }

    private Ownership handOver(Handover store, ActiveLease lease, Waiter nextWaiter) {
        Duration ttl = nextWaiter.options().requestTtl();
        Duration requestTimeLimit = Durations.min(context.answerWithin(), ttl);
        String label = lease.request().label();
        LockRequest request = new LockRequest(nextWaiter.name(), OwnerToken.random(), label, ttl, requestTimeLimit);
        Validity validity = Validity.startingNow(context.clock(), ttl, context.settings());
        Acquisition acquisition;
        try {
            acquisition = store.handOver(lease.request().owner(), request);
        } catch (RuntimeException | Error e) {
            waitQueues.of(nextWaiter.name()).cancelHandover(nextWaiter);
            if (context.store().mayHaveBeenApplied(e)) {
                context.undoQueue().addHandover(lease.slot(), lease.request(), request);
            }
            throw e;
        }
        return switch (acquisition) {
            case Acquisition.Granted(var fencingToken) -> {
                // Published before the event about the next lease, so that listeners get both in order.
                lease.publishReleased(ReleaseOutcome.RELEASED);
                startNextLease(lease, nextWaiter, new Grant(nextWaiter.slot(), request, fencingToken, validity));
                yield Ownership.HELD;
            }
            case Acquisition.Contended(var freeIn) -> {
                waitQueues.of(nextWaiter.name()).cancelHandover(nextWaiter);
                yield freeIn.isPresent() ? Ownership.OTHER_OWNER : Ownership.ABSENT;
            }
        };
    }

    private void startNextLease(ActiveLease ended, Waiter nextWaiter, Grant grant) {
        AttemptContext attemptContext = new AttemptContext(
                nextWaiter.origin().recipient(),
                WokenBy.HAND_OVER,
                ended.handoverSeries().next(grant.validity().startNanos()));
        AttemptResult result;
        try {
            result = leaseFactory.create(grant, nextWaiter.options(), attemptContext, this, context.blockingSender());
        } catch (RuntimeException | Error e) {
            waitQueues.of(nextWaiter.name()).cancelHandover(nextWaiter);
            SafeLog.log(Level.DEBUG, "lock '" + nextWaiter.name() + "' was handed over but could not be used", e);
            return;
        }
        if (!(result instanceof AttemptResult.Acquired acquired)) {
            waitQueues.of(nextWaiter.name()).cancelHandover(nextWaiter);
        } else if (!waitQueues.of(nextWaiter.name()).completeHandover(nextWaiter, acquired.lease())) {
            // The releasing thread must not wait for a second request.
            var _ = acquired.lease().startReleaseOfUnused();
        }
    }
}
