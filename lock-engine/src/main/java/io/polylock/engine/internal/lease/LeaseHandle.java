// SPDX-License-Identifier: Apache-2.0
package io.polylock.engine.internal.lease;

import io.polylock.LeaseLostException;
import io.polylock.LockException;
import io.polylock.LockMode;
import io.polylock.LossCause;
import io.polylock.ReleaseOutcome;
import io.polylock.engine.internal.common.CallingThread;
import io.polylock.engine.internal.concurrent.CallerLoader;
import io.polylock.engine.internal.concurrent.VirtualCallers;
import io.polylock.engine.internal.integration.RenewableLease;
import io.polylock.engine.internal.request.RequestSender;
import io.polylock.engine.internal.support.Futures;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * The lease object of the application. The engine keeps only a weak reference to it, so that it notices when the
 * application has lost the lease without releasing it.
 */
public final class LeaseHandle implements RenewableLease {

    private final ActiveLease lease;
    private final AtomicBoolean closed = new AtomicBoolean();

    private LeaseHandle(ActiveLease lease) {
        this.lease = lease;
    }

    /** Creates the only handle of a lease. */
    public static LeaseHandle of(ActiveLease lease) {
        LeaseHandle handle = new LeaseHandle(lease);
        lease.trackHandle(handle);
        return handle;
    }

    @Override
    public String lockName() {
        return lease.slot().lockName().value();
    }

    @Override
    public int permit() {
        return lease.slot().permit();
    }

    @Override
    public LockMode mode() {
        return lease.slot().mode();
    }

    @Override
    public boolean isExclusive() {
        return lease.isExclusive();
    }

    @Override
    public OptionalLong fencingToken() {
        return lease.fencingToken();
    }

    @Override
    public boolean isHeld() {
        return !remaining().isZero();
    }

    @Override
    public Duration remaining() {
        return lease.remaining();
    }

    @Override
    public void onLost(Consumer<? super LossCause> action) {
        Objects.requireNonNull(action, "action");
        CallerLoader caller = new CallerLoader();
        lease.onLost(cause -> caller.accept(action, cause));
    }

    public Optional<LossCause> lossCause() {
        return lease.state().lossCause();
    }

    /** The time until a third of the TTL is left of the validity. Zero or less if that is over or the lease is not held. */
    public Duration untilLastThird() {
        return isHeld() ? lease.time().untilLastThird() : Duration.ZERO;
    }

    /** Returns whether a step of the wall clock has shortened the lease since its last renewal. */
    public boolean hasSeenClockStep() {
        return lease.time().hasSeenClockStep();
    }

    /** Ends the lease and its renewals while its holder may still work. The store keeps the lock until the TTL ends. */
    public void leaveToTtl() {
        callers().run(() -> lease.lose(LossCause.CLOSED));
    }

    ActiveLease activeLease() {
        return lease;
    }

    public long id() {
        return lease.id();
    }

    /** Records the thread for the description of the manager. */
    public LeaseHandle acquiredBy(CallingThread thread) {
        lease.acquiredBy(thread);
        return this;
    }

    /** Stops the renewals when a thread has ended, because no other thread can release this lease. */
    public void bindTo(Thread thread) {
        lease.bindTo(thread);
    }

    /**
     * Returns whether the lease has ended. Unlike {@link #isHeld}, it does not read the wall clock, so a renewal can still save the
     * lease after a step of that clock.
     */
    public boolean isLost() {
        return !lease.state().lasts();
    }

    /**
     * Checks that the lease still protects its holder.
     *
     * @throws LeaseLostException if it does not
     */
    public void requireHeld() {
        if (!isHeld()) {
            throw loss();
        }
    }

    @Override
    public LeaseLostException loss() {
        callers().execute(lease::loseIfExpired); // The timer may not have found the cause yet.
        Optional<LossCause> cause = lossCause()
                .or(() -> lease.isEnded() ? Optional.empty() : lease.time().causeIfExpired());
        return new LeaseLostException(lockName(), cause.orElse(LossCause.EXPIRED));
    }

    @Override
    public boolean isRenewed() {
        return lease.time().isRenewed();
    }

    @Override
    public void renewNow(Duration wait) throws InterruptedException {
        new LeaseRenewer(lease.context()).renewNow(lease, wait);
    }

    @Override
    public List<RenewableLease> renewTogether(List<RenewableLease> leases) {
        List<ActiveLease> own = new ArrayList<>();
        List<RenewableLease> others = new ArrayList<>();
        for (RenewableLease each : leases) {
            if (each instanceof LeaseHandle handle
                    && handle.lease.context().store().equals(lease.context().store())) {
                own.add(handle.lease);
            } else {
                others.add(each);
            }
        }
        if (!own.isEmpty()) {
            new LeaseRenewer(lease.context()).renewTogether(own);
        }
        return others;
    }

    @Override
    public void reportFailure(LockException failure) {
        callers().execute(() -> lease.reportFailure(failure));
    }

    /** Lets the lease end with its present validity. */
    public void stopRenewal() {
        lease.stopRenewal();
    }

    @Override
    public ReleaseOutcome release() {
        return releaseAndAwait(lease::release);
    }

    @Override
    public CompletableFuture<ReleaseOutcome> releaseAsync() {
        return startRelease()
                .thenApplyAsync(
                        outcome -> outcome,
                        new CallerLoader().on(lease.context().futureCompleter()));
    }

    /** Ends the lease, and releases it on a thread of the manager. The future completes on a thread that must not block. */
    public CompletableFuture<ReleaseOutcome> startRelease() {
        return AsyncReleases.start(lease, lease::release);
    }

    /** Like {@link #startRelease}, for a lease that the application never got. No work has run, so the minimum hold is ignored. */
    public CompletableFuture<ReleaseOutcome> startReleaseOfUnused() {
        return AsyncReleases.start(lease, lease::releaseNow);
    }

    /**
     * Releases a lease that the application never got. Does not keep its lock for the minimum hold, because no work ran.
     */
    public ReleaseOutcome releaseUnused() {
        return releaseAndAwait(lease::releaseNow);
    }

    private ReleaseOutcome releaseAndAwait(Function<RequestSender, CompletableFuture<ReleaseOutcome>> release) {
        return Futures.resultOf(
                callers().mustHandOff()
                        ? callers().awaitEnd(AsyncReleases.start(lease, release), () -> {})
                        : release.apply(lease.context().blockingSender()));
    }

    private VirtualCallers callers() {
        return lease.context().virtualCallers();
    }

    @Override
    public void close() {
        release();
        throwIfLost();
    }

    /**
     * Reports the loss of a lease that has ended, once.
     *
     * @throws LeaseLostException if it was lost
     */
    public void throwIfLost() {
        if (closed.compareAndSet(false, true)) {
            lease.state().lossCause().ifPresent(cause -> {
                throw new LeaseLostException(lockName(), cause);
            });
        }
    }

    @Override
    public String toString() {
        return (lease.slot().isRead() ? "read " : "") + "lease on lock '" + lockName() + "' "
                + lease.state().phase();
    }
}
