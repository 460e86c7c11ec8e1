// SPDX-License-Identifier: Apache-2.0
package io.polylock.engine.internal.lease;

import io.polylock.Lease;
import io.polylock.LossCause;
import io.polylock.ReleaseOutcome;
import io.polylock.engine.internal.common.LockOptions;
import io.polylock.engine.internal.common.Slot;
import io.polylock.engine.internal.concurrent.Interrupts;
import io.polylock.engine.internal.context.EngineContext;
import io.polylock.engine.internal.event.EventPublisher;
import io.polylock.engine.internal.lease.LeaseState.Phase;
import io.polylock.engine.internal.request.RequestSender;
import io.polylock.engine.internal.support.BestEffort;
import io.polylock.engine.internal.support.FullHeap;
import io.polylock.engine.internal.support.Futures;
import io.polylock.spi.LockRequest;
import io.polylock.spi.Ownership;
import io.polylock.spi.ResendingClient;
import java.lang.System.Logger.Level;
import java.lang.ref.WeakReference;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * One lease of a manager. Changes the {@link LeaseState} after requests and timers, and reports each change to the
 * listeners, to the holder and to the manager. Thread-safe.
 */
public final class ActiveLease {

    /** Releases leases in the store, and is told when a lease is over. */
    public interface Releaser {

        /** Releases the lock, or hands it over to the next waiter. Returns whether the store found the lease. */
        CompletableFuture<Ownership> release(ActiveLease lease, RequestSender sender);

        /** Releases the lock after a delay, without blocking the caller. */
        void releaseLater(ActiveLease lease, Duration delay);

        /** Called after a lease was released or lost, possibly several times. */
        void leaseEnded(ActiveLease lease);
    }

    private static final AtomicLong LAST_ID = new AtomicLong();
    private static final int STEPS_BEFORE_ACTIONS = 2;

    static {
        // The first run loads and links classes. In a full heap that would lose a notice, or leave LossCause unusable.
        isolated(cause -> {}, LossCause.EXPIRED, "").run();
    }

    private final long id = LAST_ID.incrementAndGet();
    private final Slot slot;
    private final OptionalLong fencingToken;
    private final HandoverSeries handoverSeries;
    private final Releaser releaser;
    private final RenewalScheduler renewals;

    private final LeaseState state;
    private final RequestPermit requestPermit;
    private final EngineContext context;
    private final boolean exclusive;
    private final AtomicBoolean isOvertaken = new AtomicBoolean();
    private volatile LockRequest request;
    private volatile EventPublisher eventPublisher;
    private volatile Optional<WeakReference<Lease>> handle = Optional.empty();
    private volatile boolean extensionSent;
    private volatile Optional<Thread> holdingThread = Optional.empty();

    public ActiveLease(
            EngineContext context,
            Grant grant,
            LockOptions options,
            HandoverSeries handoverSeries,
            Releaser releaser,
            RenewalScheduler renewals) {
        this.renewals = renewals;
        this.slot = grant.slot();
        this.request = grant.request();
        this.fencingToken = grant.fencingToken();
        this.handoverSeries = handoverSeries;
        this.releaser = releaser;

        this.state = new LeaseState(context.clock(), grant.validity(), options);
        this.requestPermit = new RequestPermit(context.clock());
        this.context = context;
        this.exclusive = options.isExclusive();
        this.eventPublisher = context.eventPublisher();
    }

    /** Remembers the object that the application holds, without keeping it reachable. */
    void trackHandle(Lease leaseHandle) {
        handle = Optional.of(new WeakReference<>(leaseHandle));
    }

    void bindTo(Thread thread) {
        holdingThread = Optional.of(thread);
    }

    /** Returns whether the lease is held although the application has no reference to it, or its thread has ended. */
    public boolean isAbandoned() {
        return state.phase() == Phase.HELD
                && (handle.filter(reference -> reference.refersTo(null)).isPresent()
                        || holdingThread.filter(thread -> !thread.isAlive()).isPresent());
    }

    /** Returns whether the holder has ended the lease, so that a release follows or has followed. */
    public boolean isEnded() {
        return state.phase() == Phase.ENDED;
    }

    /** Identifies the lease in events. */
    public long id() {
        return id;
    }

    public Slot slot() {
        return slot;
    }

    /** Publishes no events, because no call gets this lease. */
    public void hideFromListeners() {
        eventPublisher = EventPublisher.NONE;
    }

    /** The request that was granted, with the longest TTL that the store may have got since. An undo lasts for that TTL. */
    public LockRequest request() {
        return request;
    }

    /** Returns whether the lease was granted as exclusive. An extension with other options does not change that. */
    boolean isExclusive() {
        return exclusive;
    }

    LockRequest renewalRequest(Duration timeLimit) {
        return request.withTtl(state.renewalTtl()).withAnswerWithin(timeLimit);
    }

    OptionalLong fencingToken() {
        return fencingToken;
    }

    public HandoverSeries handoverSeries() {
        return handoverSeries;
    }

    RequestPermit requestPermit() {
        return requestPermit;
    }

    public LeaseState state() {
        return state;
    }

    /** Starts the timer that reports the loss of the lease at the end of its validity. */
    public void scheduleExpiry() {
        state.setExpiryCheck(
                () -> context.sharedTimer().after(Duration.ofNanos(state.remainingNanos()), this::checkExpiry));
    }

    /**
     * Returns the time for which the holder may rely on the lease. If a step of the wall clock has shortened it, a renewal starts. If
     * the step has ended it, the timer reports the loss, because the caller may hold monitors.
     */
    Duration remaining() {
        Duration remaining = state.remaining();
        if (remaining.isZero() && state.wasCutShort() && !isOvertaken.getAndSet(true)) {
            scheduleExpiry();
        } else if (!remaining.isZero() && state.noticeClockStep()) {
            renewals.schedule(this);
        }
        return remaining;
    }

    void loseIfExpired() {
        report(state.loseIfExpired());
    }

    private void checkExpiry() {
        loseIfExpired();
        scheduleExpiry();
    }

    /** Must be called with the {@link RequestPermit}. */
    void extensionSent(LockRequest extension) {
        extensionSent = true;
        request = extension.ttl().compareTo(request.ttl()) > 0 ? extension : request;
    }

    /** Continues with other options after the store has renewed the lock for their TTL. */
    void extended(LockOptions options, Validity validity) {
        state.restart(options, validity.startNanos());
        if (renewed(validity)) {
            scheduleExpiry();
        }
    }

    EngineContext context() {
        return context;
    }

    /**
     * Extends the lease after the store has renewed it. Returns false if the answer came too late, because a loss is
     * final.
     */
    boolean renewed(Validity validity) {
        context.warnings().answered();
        LeaseState.Renewal renewal = state.renewed(validity);
        if (renewal.phase() == Phase.LOST) {
            loseIfExpired();
        }
        if (renewal.phase() == Phase.HELD) {
            eventPublisher.renewed(slot.lockName(), renewal.marginNanos(), renewal.ttl(), id);
        } else if (renewal.phase() == Phase.LOST && !state.mayStillBeUsed()) {
            releaseLostLock();
        }
        return renewal.phase() != Phase.LOST;
    }

    /**
     * A renewal has succeeded after the lease was declared lost, so the store keeps a lock without a holder. This releases it, after
     * any minimum hold.
     */
    private void releaseLostLock() {
        Duration minHold = state.remainingMinHold();
        if (minHold.isZero()) {
            context.undoQueue().addGrant(slot, request);
        } else {
            releaser.releaseLater(this, minHold);
        }
    }

    /** Ends the lease, because a renewal did not find it in the store. */
    void notFound(Ownership found) {
        report(state.loseAsNotFound(found));
    }

    public void lose(LossCause cause) {
        report(state.lose(cause));
    }

    /**
     * Reports a loss in steps. The state returns each loss only once, so after an {@link OutOfMemoryError} the failed step is repeated
     * and no step is skipped.
     */
    private void report(Optional<LeaseState.Loss> loss) {
        for (int step = 0; loss.isPresent() && step <= loss.get().actions().size() + STEPS_BEFORE_ACTIONS; ) {
            try {
                reportStep(loss.get(), step);
                step++;
            } catch (VirtualMachineError e) {
                FullHeap.pauseOrThrow(e);
            }
        }
    }

    private void reportStep(LeaseState.Loss loss, int step) {
        LossCause cause = loss.cause();
        if (step == 0) {
            // The event comes first, because a closing manager ends the threads of its listeners after the last lease.
            eventPublisher.lost(slot.lockName(), cause, loss.heldNanos(), id);
        } else if (step == 1) {
            releaser.leaseEnded(this);
        } else if (step < loss.actions().size() + STEPS_BEFORE_ACTIONS) {
            runLossAction(loss.actions().get(step - STEPS_BEFORE_ACTIONS), cause);
        } else {
            String detail =
                    cause == LossCause.CLOSED ? " (its manager or leadership was closed before its release)" : "";
            context.warnings().warn(cause, "the lease on lock '" + slot.lockName() + "' is lost: " + cause + detail);
        }
    }

    void onLost(Consumer<? super LossCause> action) {
        state.addLossAction(action).ifPresent(cause -> runLossAction(action, cause));
    }

    private void runLossAction(Consumer<? super LossCause> action, LossCause cause) {
        context.callbackPool()
                .execute(isolated(action, cause, "a loss action of lock '" + slot.lockName() + "' failed"));
    }

    private static Runnable isolated(Consumer<? super LossCause> action, LossCause cause, String failure) {
        Runnable step = () -> action.accept(cause);
        return () -> BestEffort.isolate(Level.WARNING, failure, step);
    }

    void end() {
        loseIfExpired();
        state.end();
    }

    /**
     * Plans the release for the end of the minimum hold. If that is more than a TTL away, the lock already expires in the store at
     * that time, so no timer is needed. An extension may have moved the expiry, and therefore always needs one.
     */
    private void releaseAfterMinHold(Duration delay) {
        if (extensionSent || delay.compareTo(state.ttl()) <= 0) {
            releaser.releaseLater(this, delay);
        }
    }

    /** Releases the lease. The lock stays taken until its minimum hold is over. */
    CompletableFuture<ReleaseOutcome> release(RequestSender sender) {
        end();
        state.postponeRelease().ifPresent(this::releaseAfterMinHold);
        return releaseNow(sender);
    }

    /** Releases the lease without regard to its minimum hold. */
    CompletableFuture<ReleaseOutcome> releaseNow(RequestSender sender) {
        end();
        return unlessKnown(() -> releaseInStore(sender)).thenApply(outcome -> {
            publishReleased(outcome);
            releaser.leaseEnded(this);
            return outcome;
        });
    }

    private CompletableFuture<ReleaseOutcome> unlessKnown(Supplier<CompletableFuture<ReleaseOutcome>> release) {
        return state.knownOutcome().map(CompletableFuture::completedFuture).orElseGet(release);
    }

    /** Publishes the event about a release, once for each outcome. */
    public void publishReleased(ReleaseOutcome outcome) {
        if (state.startPublishing(outcome)) {
            eventPublisher.released(slot.lockName(), outcome, state.heldNanos(), id);
        }
    }

    private CompletableFuture<ReleaseOutcome> releaseInStore(RequestSender sender) {
        if (requestPermit.tryTake()) {
            return releaseWithPermit(sender);
        }
        return sender.call(slot, () -> requestPermit.take(context.answerWithin()))
                .thenCompose(hasPermit -> hasPermit
                        ? releaseWithPermit(sender)
                        : CompletableFuture.completedFuture(releaseInBackground()));
    }

    private CompletableFuture<ReleaseOutcome> releaseWithPermit(RequestSender sender) {
        return Futures.started(() -> unlessKnown(() -> sendRelease(sender)))
                .whenComplete((outcome, failure) -> requestPermit.giveBack());
    }

    private CompletableFuture<ReleaseOutcome> sendRelease(RequestSender sender) {
        boolean isValid = state.lossCause().isEmpty() && state.remainingNanos() > 0;
        // A client that sends a request twice may report the second release, which does not find the lease.
        boolean mayBeSecondAnswer =
                isValid && context.feature(ResendingClient.class).isPresent();
        return Futures.started(() ->
                        Interrupts.defer(() -> releaser.release(this, sender)).orElseThrow())
                .handle((found, failure) -> {
                    if (failure != null) {
                        return releaseFailed(failure);
                    }
                    if (found != Ownership.HELD && mayBeSecondAnswer) {
                        return state.releaseUnknown().orElse(ReleaseOutcome.UNKNOWN);
                    }
                    context.warnings().answered();
                    return state.releaseAnswered(found);
                });
    }

    private ReleaseOutcome releaseFailed(Throwable failure) {
        ReleaseOutcome outcome = releaseInBackground();
        context.warnings()
                .failed(
                        "release",
                        "releasing lock '" + slot.lockName() + "' got no answer; it is repeated in the background",
                        failure);
        return outcome;
    }

    /**
     * Returns whether this is the first release. A repeated release must not hand the lock over, because an undo may be
     * releasing the same owner token and does not know the next owner.
     */
    public boolean canBeHandedOver() {
        return state.phase() == Phase.ENDED && state.releaseOutcome().isEmpty();
    }

    private ReleaseOutcome releaseInBackground() {
        Optional<ReleaseOutcome> known = state.releaseUnknown();
        if (known.isEmpty()) {
            context.undoQueue().addGrant(slot, request);
        }
        return known.orElse(ReleaseOutcome.UNKNOWN);
    }
}
