// SPDX-License-Identifier: Apache-2.0
package io.polylock.engine.internal.lifecycle;

import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.engine.internal.common.LockOptions;
import io.polylock.engine.internal.common.Slot;
import io.polylock.engine.internal.concurrent.Interrupts;
import io.polylock.engine.internal.context.EngineContext;
import io.polylock.engine.internal.lease.ActiveLease;
import io.polylock.engine.internal.lease.Grant;
import io.polylock.engine.internal.lease.LeaseHandle;
import io.polylock.engine.internal.lease.RenewalScheduler;
import io.polylock.engine.internal.queue.AttemptContext;
import io.polylock.engine.internal.queue.AttemptResult;
import io.polylock.engine.internal.queue.WaitQueues;
import io.polylock.engine.internal.request.RequestSender;
import io.polylock.engine.internal.support.Futures;
import io.polylock.engine.internal.support.SafeLog;
import io.polylock.engine.internal.support.Stripes;
import io.polylock.internal.DurationText;
import io.polylock.spi.LockRequest;
import io.polylock.spi.Ownership;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;

/** Creates leases from grants, and releases grants that cannot be used. Thread-safe. */
public final class LeaseFactory {

    private final EngineContext context;
    private final ManagerLifecycle lifecycle;
    private final Stripes<WaitQueues> waitQueues;
    private final RenewalScheduler renewals;

    public LeaseFactory(
            EngineContext context,
            ManagerLifecycle lifecycle,
            Stripes<WaitQueues> waitQueues,
            RenewalScheduler renewals) {
        this.context = context;
        this.lifecycle = lifecycle;
        this.waitQueues = waitQueues;
        this.renewals = renewals;
    }

    /**
     * Creates a lease and starts its renewals. The result is a failure if the grant came too late, and the lock is
     * released then.
     *
     * @param releaser ends the lease later
     * @param sender releases a grant that cannot be used
     * @throws IllegalStateException if the manager is closing; the lock is released then
     */
    public AttemptResult create(
            Grant grant,
            LockOptions options,
            AttemptContext attemptContext,
            ActiveLease.Releaser releaser,
            RequestSender sender) {
        Slot slot = grant.slot();
        LockRequest request = grant.request();
        ActiveLease lease =
                new ActiveLease(context, grant, options, attemptContext.handoverSeries(), releaser, renewals);
        Duration remaining = lease.state().remaining();
        if (remaining.isZero() || remaining.compareTo(options.minValidity()) < 0) {
            var _ = releaseOrUndo(sender, slot, request);
            return new AttemptResult.Failed(new LockBackendException(
                    Outcome.NOT_APPLIED,
                    "lock '" + slot.lockName() + "' was granted too late: its remaining validity was only "
                            + DurationText.rounded(remaining) + ", so it was released"));
        }
        if (!lifecycle.leaseStarted(lease)) {
            var _ = releaseOrUndo(sender, slot, request);
            throw ManagerLifecycle.closedException();
        }
        waitQueues.of(request.name()).leaseStarted(lease);
        LeaseHandle handle = LeaseHandle.of(lease);
        OptionalLong callStart = OptionalLong.empty();
        try {
            // For a permit, this selects the call and starts the next wait for the slot.
            callStart = attemptContext.recipient().claim();
            // Published before the timers start, so that listeners do not get the event about a loss first.
            if (callStart.isPresent()) {
                long waitedNanos = context.nanoTime() - callStart.getAsLong();
                context.eventPublisher()
                        .acquired(
                                slot.lockName(),
                                waitedNanos,
                                attemptContext.wokenBy(),
                                grant.fencingToken(),
                                lease.id());
            } else {
                lease.hideFromListeners();
            }
            lease.scheduleExpiry();
            if (options.renewal() == LockOptions.Renewal.AUTOMATIC) {
                renewals.schedule(lease);
            }
            return new AttemptResult.Acquired(handle);
        } catch (RuntimeException | Error noTimer) {
            if (callStart.isEmpty()) {
                lease.hideFromListeners();
            }
            handle.releaseUnused(); // on this thread, because no other may be available
            throw noTimer;
        }
    }

    /** Releases a lock that has no lease, and repeats the release in the background if it fails. A closing manager waits for it. */
    public CompletableFuture<?> releaseOrUndo(RequestSender sender, Slot slot, LockRequest request) {
        LockRequest release = request.withAnswerWithin(context.answerWithin());
        CompletableFuture<Ownership> ended = Futures.started(() ->
                        Interrupts.defer(() -> sender.release(slot, release)).orElseThrow())
                .exceptionally(failure -> {
                    SafeLog.log(Level.DEBUG, "releasing lock '" + request.name() + "' failed; it is repeated", failure);
                    context.undoQueue().addGrant(slot, request);
                    return Ownership.ABSENT;
                });
        lifecycle.track(ended);
        return ended;
    }
}
