// SPDX-License-Identifier: Apache-2.0
package io.polylock.engine.internal.lease;

import io.polylock.Lease;
import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.engine.internal.common.LockOptions;
import io.polylock.engine.internal.context.EngineContext;
import io.polylock.spi.LockName;
import io.polylock.spi.LockRequest;
import io.polylock.spi.Ownership;
import java.time.Duration;
import java.util.List;
import java.util.function.LongUnaryOperator;

/** Renews a lease while its caller waits, and gives it other options. Thread-safe. */
public final class LeaseExtender {

    private final EngineContext context;
    private final RenewalScheduler renewalScheduler;

    public LeaseExtender(EngineContext context, RenewalScheduler renewalScheduler) {
        this.context = context;
        this.renewalScheduler = renewalScheduler;
    }

    public void extend(Lease lease, LockName name, LockOptions options) {
        options.checkTogether(context.settings());
        if (!(lease instanceof LeaseHandle handle)
                || !handle.activeLease().context().store().equals(context.store())
                || !handle.lockName().equals(name.value())) {
            throw new IllegalArgumentException(
                    "lock '" + name + "' cannot extend the " + lease + ": use a lock of the same manager and name");
        }
        if (handle.mode() != options.mode()) {
            throw new IllegalArgumentException(
                    "lock '" + name + "' has the mode " + options.mode() + ", and cannot extend the " + lease
                            + ": a lease keeps its mode, so release it and acquire the lock again");
        }
        // The request gets half of the remaining time. If its answer is lost, a renewal can use the other half.
        if (!handle.isLost()) {
            renew(handle.activeLease(), options, remaining -> remaining / 2);
        }
        handle.requireHeld();
    }

    /** Lets a lease last at least as long as a new one with these options would. Leaves it to the caller to report a loss. */
    public void prolong(LeaseHandle handle, LockOptions nested) {
        boolean wasInterrupted = false;
        try {
            // An interrupt can end a request, but must not fail Lock.lock().
            do {
                wasInterrupted |= Thread.interrupted();
            } while (!tryToProlong(handle, nested));
        } finally {
            if (wasInterrupted) {
                Thread.currentThread().interrupt();
            }
        }
    }

    /** Returns false if an interrupt has ended the request. */
    private boolean tryToProlong(LeaseHandle handle, LockOptions nested) {
        ActiveLease active = handle.activeLease();
        try {
            active.time()
                    .optionsForNestedCall(nested)
                    .filter(_ -> handle.isHeld())
                    .ifPresent(options -> {
                        if (options.ttl().compareTo(nested.ttl()) > 0) {
                            // The lease outlasts the nested TTL and only lacks renewal, so the call need not wait for
                            // the store.
                            active.state().switchOptions(options, context.nanoTime());
                            context.virtualCallers().execute(() -> renewalScheduler.schedule(active));
                        } else {
                            renew(active, options, _ -> Long.MAX_VALUE);
                        }
                    });
            return true;
        } catch (LockBackendException e) {
            if (handle.isHeld() && !Thread.currentThread().isInterrupted()) {
                throw e;
            }
            return !handle.isHeld();
        }
    }

    /** @param longest computes the longest timeout of the request from the remaining time of the lease, both in nanoseconds */
    private void renew(ActiveLease lease, LockOptions options, LongUnaryOperator longest) {
        context.blockingRequests().run(lease.slot(), () -> renewAndSchedule(lease, options, longest));
    }

    private void renewAndSchedule(ActiveLease lease, LockOptions options, LongUnaryOperator longest) {
        try {
            renewWithPermit(lease, options, longest);
            renewalScheduler.schedule(lease);
        } catch (RuntimeException | Error e) {
            // A renewal that was due in the meantime has skipped this lease.
            renewalScheduler.scheduleRetries(List.of(lease), 1);
            throw e;
        }
    }

    private void renewWithPermit(ActiveLease lease, LockOptions options, LongUnaryOperator longest) {
        if (!lease.requestPermit().take(context.answerWithin())) {
            throw new LockBackendException(
                    Outcome.NOT_APPLIED,
                    "lock '" + lease.slot().lockName()
                            + "' was not extended, because its last request has no answer yet");
        }
        try {
            Duration timeLimit =
                    context.timeLimit(longest.applyAsLong(lease.time().remainingNanos()));
            LockRequest request = lease.request().withTtl(options.requestTtl()).withAnswerWithin(timeLimit);
            Validity validity = Validity.startingNow(context.clock(), request.ttl(), context.settings());
            lease.extensionSent(request);
            Ownership found = context.store().backend().renew(request);
            if (found == Ownership.HELD) {
                lease.extended(options, validity);
            } else {
                lease.notFound(found);
            }
        } finally {
            lease.requestPermit().giveBack();
        }
    }
}
