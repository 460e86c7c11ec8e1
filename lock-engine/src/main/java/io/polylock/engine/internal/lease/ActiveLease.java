// SPDX-License-Identifier: Apache-2.0
package io.polylock.engine.internal.lease;

import io.polylock.Lease;
import io.polylock.LockBackendException;
import io.polylock.LockException;
import io.polylock.LockTimeoutException;
import io.polylock.LossCause;
import io.polylock.ManagerState;
import io.polylock.ReleaseOutcome;
import io.polylock.engine.internal.common.CallingThread;
import io.polylock.engine.internal.common.LockOptions;
import io.polylock.engine.internal.common.Slot;
import io.polylock.engine.internal.context.EngineContext;
import io.polylock.engine.internal.event.EventPublisher;
import io.polylock.engine.internal.lease.LeaseState.Phase;
import io.polylock.engine.internal.request.RequestSender;
import io.polylock.engine.internal.support.BestEffort;
import io.polylock.engine.internal.support.FullHeap;
import io.polylock.internal.Checks;
import io.polylock.spi.LockRequest;
import io.polylock.spi.Ownership;
import java.lang.System.Logger.Level;
import java.lang.ref.WeakReference;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;

/**
 * One lease of a manager, from its grant to its release or loss. It records each answer of the store and each timer in the {@link
 * LeaseState}, and then reports the change. Thread-safe.
 *
 * <ol>
 *   <li>After the grant, {@link #scheduleExpiry} sets a timer for the end of the validity.
 *   <li>While the lease is held, {@link LeaseRenewer} calls {@link #renewed}, and {@link LeaseExtender} calls {@link #extended}.
 *   <li>If the timer finds the lease expired, or a renewal does not find it in the store, {@link #reportLoss} tells the listeners,
 *       the manager and the holder.
 *   <li>When the holder is done, {@link #release} ends the lease, and a {@link StoreRelease} frees its lock.
 * </ol>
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

    static {
        // The first loss action loads and links classes. If the heap were full then, the holder would not learn of the
        // loss, or LossCause would stay unusable. So an empty action runs now.
        isolated(_ -> {}, LossCause.EXPIRED, "").run();
    }

    private final long id = LAST_ID.incrementAndGet();
    private final Slot slot;
    private final OptionalLong fencingToken;
    private final HandoverSeries handoverSeries;
    private final Releaser releaser;
    private final RenewalScheduler renewals;

    private final LeaseState state;
    private final LeaseTimers timers;
    private final ReleaseState releaseState;
    private final RequestPermit requestPermit;
    private final EngineContext context;
    private final boolean exclusive;

    /** Set when the timer has been told that the holder has found no time left. */
    private final AtomicBoolean isLossScheduled = new AtomicBoolean();

    private volatile LockRequest request;
    private volatile EventPublisher eventPublisher;
    private volatile Optional<WeakReference<Lease>> handle = Optional.empty();
    private volatile boolean wasExtensionSent;
    private volatile Optional<Thread> holdingThread = Optional.empty();
    private volatile CallingThread acquirer = CallingThread.UNKNOWN;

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

        this.state = new LeaseState(LeaseTime.granted(context.clock(), grant.validity(), options));
        this.timers = new LeaseTimers(state);
        this.releaseState = new ReleaseState(state);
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

    void acquiredBy(CallingThread thread) {
        acquirer = thread;
    }

    /** Returns empty if the lease is over. */
    public Optional<ManagerState.Held> describe() {
        String name = slot.lockName().value();
        return state.lasts()
                ? Optional.of(
                        new ManagerState.Held(name, slot.permit(), state.age(), fencingToken, acquirer.toString()))
                : Optional.empty();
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

    @Override
    public boolean equals(Object other) {
        return other instanceof ActiveLease lease && lease.id == id;
    }

    /** Cheaper than the identity hash, whose first use calls the JVM. */
    @Override
    public int hashCode() {
        return Long.hashCode(id);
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

    /**
     * Returns the request that was granted. If an extension has asked for a longer TTL since, the request has that TTL, because an
     * undo must last as long as the store may keep the lock.
     */
    public LockRequest request() {
        return request;
    }

    /** Returns whether the lease was granted as exclusive. An extension with other options does not change that. */
    boolean isExclusive() {
        return exclusive;
    }

    LockRequest renewalRequest(Duration timeLimit) {
        return request.withTtl(state.time().renewalTtl()).withAnswerWithin(timeLimit);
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

    LeaseTime time() {
        return state.time();
    }

    LeaseTimers timers() {
        return timers;
    }

    public ReleaseState releaseState() {
        return releaseState;
    }

    EngineContext context() {
        return context;
    }

    // While the lease is held

    /**
     * Returns the time for which the holder may rely on the lease. If a step of the wall clock has shortened it, a renewal starts. If
     * the step has ended it, the timer reports the loss, because the caller may hold monitors.
     */
    Duration remaining() {
        Duration remaining = state.remaining();
        if (remaining.isZero() && state.phase() == Phase.HELD && !isLossScheduled.getAndSet(true)) {
            context.virtualCallers().execute(this::scheduleExpiry);
        } else if (!remaining.isZero() && state.noticeClockStep()) {
            context.virtualCallers().execute(() -> renewals.schedule(this));
        }
        return remaining;
    }

    /**
     * Records an extension before its answer, because the store may apply it without answering. The caller has the {@link
     * RequestPermit}.
     */
    void extensionSent(LockRequest extension) {
        wasExtensionSent = true;
        request = extension.ttl().compareTo(request.ttl()) > 0 ? extension : request;
    }

    /** Continues with other options after the store has renewed the lock for their TTL. */
    void extended(LockOptions options, Validity validity) {
        state.switchOptions(options, validity.startNanos());
        timers.cancelNextRenewal();
        if (renewed(validity)) {
            scheduleExpiry();
        }
    }

    /**
     * Extends the lease after the store has renewed it. Returns false if the answer came too late, because a loss is
     * final.
     */
    boolean renewed(Validity validity) {
        context.warnings().answered();
        LeaseState.Renewal renewal = state.renewed(validity);
        if (renewal.phase() == Phase.HELD) {
            eventPublisher.renewed(slot.lockName(), renewal.marginNanos(), renewal.ttl(), id);
        } else if (renewal.phase() == Phase.LOST) {
            loseIfExpired(); // The timer may not have reported the loss yet.
            if (!state.holderMayStillWork()) {
                releaseLostLock();
            }
        }
        return renewal.phase() != Phase.LOST;
    }

    /**
     * A renewal has succeeded after the lease was declared lost, so the store keeps a lock without a holder. This releases it, after
     * any minimum hold.
     */
    private void releaseLostLock() {
        Duration minHold = state.time().remainingMinHold();
        if (minHold.isZero()) {
            context.undoQueue().addGrant(slot, request);
        } else {
            releaser.releaseLater(this, minHold);
        }
    }

    // Loss

    /** Starts the timer that reports the loss of the lease at the end of its validity. */
    public void scheduleExpiry() {
        timers.setExpiryCheck(
                () -> context.timer().after(Duration.ofNanos(state.time().remainingNanos()), this::checkExpiry));
    }

    /** Runs on the timer. If a renewal has moved the end of the validity meanwhile, the timer is set for the new end. */
    private void checkExpiry() {
        loseIfExpired();
        scheduleExpiry();
    }

    void loseIfExpired() {
        reportLoss(state.loseIfExpired());
    }

    /** Ends the lease, because a renewal did not find it in the store. */
    void notFound(Ownership found) {
        reportLoss(releaseState.loseAsNotFound(found));
    }

    public void lose(LossCause cause) {
        reportLoss(state.lose(cause));
    }

    /**
     * Reports a loss to the listeners, the manager, the holder and the log, in this order. The state returns each loss only once. So
     * if the heap is full, this method waits and continues with the step that has failed. It keeps its progress in local variables,
     * because a lambda for each step would need memory itself.
     */
    private void reportLoss(Optional<LeaseState.Loss> newLoss) {
        if (newLoss.isEmpty()) {
            return;
        }
        LeaseState.Loss loss = newLoss.get();
        boolean isEventPublished = false;
        boolean isManagerTold = false;
        int startedActions = 0;
        while (true) {
            try {
                if (!isEventPublished) {
                    // A closing manager ends the threads of its listeners after its last lease, so the event is first.
                    eventPublisher.lost(slot.lockName(), loss.cause(), loss.heldNanos(), id);
                    isEventPublished = true;
                }
                if (!isManagerTold) {
                    timers.cancelAll();
                    releaser.leaseEnded(this);
                    isManagerTold = true;
                }
                while (startedActions < loss.actions().size()) {
                    startLossAction(loss.actions().get(startedActions), loss.cause());
                    startedActions++;
                }
                warnOfLoss(loss.cause());
                return;
            } catch (VirtualMachineError e) {
                FullHeap.pauseOrThrow(e);
            }
        }
    }

    private void warnOfLoss(LossCause cause) {
        String detail = switch (cause) {
            case CLOSED -> " (its manager or leadership was closed before its release)";
            case MAX_HOLD -> " (it was acquired by the thread " + Checks.printable(acquirer.toString()) + ")";
            default -> "";
        };
        context.warnings().warn(cause, "the lease on lock '" + slot.lockName() + "' is lost: " + cause + detail);
    }

    /** A refusal counts as a failure of the store, which has given a token that is outdated. */
    void reportFailure(LockException failure) {
        if (failure instanceof LockTimeoutException timeout) {
            eventPublisher.timedOut(slot.lockName(), Checks.saturatedNanos(timeout.waited()));
        } else {
            eventPublisher.failed(
                    slot.lockName(),
                    failure instanceof LockBackendException known
                            ? known.outcome()
                            : LockBackendException.Outcome.REFUSED,
                    0);
        }
        context.warnings()
                .warn(
                        failure.getClass(),
                        "a call that held lock '" + slot.lockName() + "' has failed: " + failure.getMessage());
    }

    /** Lets the lease end with its present validity. */
    void stopRenewal() {
        state.stopRenewal();
        context.virtualCallers().execute(timers::cancelUnlessRenewed);
    }

    /** Registers a loss action. If the lease is lost already, the action starts at once. */
    void onLost(Consumer<? super LossCause> action) {
        context.callbackPool().prepare();
        state.addLossAction(action).ifPresent(cause -> startLossAction(action, cause));
    }

    private void startLossAction(Consumer<? super LossCause> action, LossCause cause) {
        context.callbackPool()
                .execute(isolated(action, cause, "a loss action of lock '" + slot.lockName() + "' failed"));
    }

    /** Wraps an action of the application, so that its failure is only logged. */
    private static Runnable isolated(Consumer<? super LossCause> action, LossCause cause, String failure) {
        Runnable step = () -> action.accept(cause);
        return () -> BestEffort.isolate(Level.WARNING, failure, step);
    }

    // Release

    /** Ends the lease for its holder. If it has expired unnoticed, it counts as lost instead. */
    void end() {
        state.end();
        loseIfExpired();
        timers.cancelAll();
    }

    /** Releases the lease. The lock stays taken until its minimum hold is over. */
    CompletableFuture<ReleaseOutcome> release(RequestSender sender) {
        end();
        releaseState.postpone().ifPresent(this::releaseAfterMinHold);
        return releaseNow(sender);
    }

    /**
     * Plans the release for the end of the minimum hold. If that end is more than a TTL away, the last request had the rest of the
     * hold as its TTL, so the lock expires in time without a release. That does not hold after an extension, which may have moved
     * the expiry.
     */
    private void releaseAfterMinHold(Duration delay) {
        if (wasExtensionSent || delay.compareTo(state.time().ttl()) <= 0) {
            releaser.releaseLater(this, delay);
        } else {
            BestEffort.isolate(
                    Level.DEBUG,
                    "the backend failed to note the end of a lease",
                    () -> context.store().backend().leftToExpire(request));
        }
    }

    /** Releases the lease without regard to its minimum hold. */
    CompletableFuture<ReleaseOutcome> releaseNow(RequestSender sender) {
        end();
        return new StoreRelease(this, releaser, sender).start().thenApply(outcome -> {
            publishReleased(outcome);
            releaser.leaseEnded(this);
            return outcome;
        });
    }

    /** Publishes the event about a release, once for each outcome. */
    public void publishReleased(ReleaseOutcome outcome) {
        if (releaseState.markPublished(outcome)) {
            eventPublisher.released(slot.lockName(), outcome, state.heldNanos(), id);
        }
    }

    /**
     * Returns whether this is the first release. A repeated release must not hand the lock over, because an undo may be
     * releasing the same owner token and does not know the next owner.
     */
    public boolean canBeHandedOver() {
        return state.phase() == Phase.ENDED && releaseState.outcome().isEmpty();
    }
}
