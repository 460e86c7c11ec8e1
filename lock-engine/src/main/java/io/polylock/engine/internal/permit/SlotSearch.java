// SPDX-License-Identifier: Apache-2.0
package io.polylock.engine.internal.permit;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.LockTimeoutException;
import io.polylock.engine.internal.acquire.CallContext;
import io.polylock.engine.internal.acquire.PendingStep;
import io.polylock.engine.internal.acquire.Progress;
import io.polylock.engine.internal.common.LockOptions;
import io.polylock.engine.internal.common.Slot;
import io.polylock.engine.internal.concurrent.Interrupts;
import io.polylock.engine.internal.context.EngineContext;
import io.polylock.engine.internal.queue.AttemptContext;
import io.polylock.engine.internal.queue.AttemptResult;
import io.polylock.engine.internal.queue.AttemptResult.Contended;
import io.polylock.engine.internal.queue.Recipient;
import io.polylock.engine.internal.queue.TimeoutReason;
import io.polylock.engine.internal.queue.Waiter;
import io.polylock.engine.internal.request.RequestSender;
import io.polylock.engine.internal.request.Store;
import io.polylock.engine.internal.support.Futures;
import io.polylock.spi.LockName;
import io.polylock.spi.LockRequest;
import io.polylock.spi.OwnerToken;
import io.polylock.spi.Ownership;
import io.polylock.spi.RenewResult;
import java.time.Duration;
import java.util.BitSet;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongSupplier;

/**
 * One search for a free slot of a lock. An exclusive lock and a reader have one slot, so their search is one request. A search for a
 * permit is not atomic, and can miss one that is released meanwhile. Advanced by one thread at a time.
 *
 * <ol>
 *   <li>The search asks for the permits that this manager does not hold, in random order, so that managers rarely collide.
 *   <li>After the first miss it probes the other slots, in one round trip for each server, and skips those that have an owner.
 *   <li>It ends with the first grant, with the first failure, or at the deadline.
 * </ol>
 */
public final class SlotSearch {

    private final CallContext calls;
    private final EngineContext context;
    private final RequestSender sender;
    private final LockName name;
    private final LockOptions options;
    private final Recipient recipient;
    private final LongSupplier remainingNanos;
    private final BitSet untried = new BitSet();
    private final BitSet probed = new BitSet();
    private final BitSet taken = new BitSet();

    @GuardedBy("this")
    private final TimeoutReason timeoutReason = new TimeoutReason();

    @GuardedBy("this")
    private boolean isComplete;

    private volatile Slot next;
    private volatile boolean asking;
    private Optional<PendingStep<AttemptResult>> pending = Optional.empty();
    private Contended contended = Contended.TAKEN;
    private Optional<AttemptResult> failure = Optional.empty();
    private Duration timeLimit = Duration.ZERO;
    private long sentNanos;

    /** @param remainingNanos the time until the deadline; the first request is sent even if none is left */
    public SlotSearch(
            CallContext calls,
            RequestSender sender,
            LockName name,
            LockOptions options,
            Recipient recipient,
            LongSupplier remainingNanos) {
        this.calls = calls;
        this.context = calls.engine();
        this.sender = sender;
        this.name = name;
        this.options = options;
        this.recipient = recipient;
        this.remainingNanos = remainingNanos;
        this.untried.set(1, options.permits() + 1);
        this.next = randomUntriedSlot();
    }

    /** Sends the next request unless one is pending, and takes its answer if that has arrived. Returns empty until the search is over. */
    public Optional<AttemptResult> advance() throws InterruptedException {
        if (pending.isEmpty()) {
            Interrupts.check("before the request for", name);
            if (!hasNext()) {
                return Optional.of(exhausted());
            }
            pending = Optional.of(sendRequest());
        }
        PendingStep<AttemptResult> attempt = pending.get();
        if (!attempt.answer().isDone()) {
            return Optional.empty();
        }
        pending = Optional.empty();
        return switch (attempt.rest().run()) {
            case AttemptResult.Acquired acquired -> Optional.of(acquired);
            case AttemptResult.Failed failed -> Optional.of(failed(failed));
            case Contended answer -> {
                if (asking) {
                    missed(next, answer);
                }
                asking = false;
                yield hasNext() ? Optional.empty() : Optional.of(exhausted());
            }
        };
    }

    public boolean isPending() {
        return pending.isPresent();
    }

    /** The progress of a call whose search is not over. */
    public Progress unfinished() {
        return pending.isPresent() ? new Progress.Pending(pending.get().answer()) : new Progress.Paused(Duration.ZERO);
    }

    public Slot nextSlot() {
        return next;
    }

    boolean hasAnswer() {
        return !taken.isEmpty();
    }

    /** Returns whether an acquire request is in flight, or has been granted. Thread-safe. */
    boolean isAsking() {
        return asking;
    }

    /** Returns what the search knows about a permit: that it is taken, or that a failure kept the search from asking for it. */
    Optional<AttemptResult> resultOf(Slot slot) {
        return taken.get(slot.permit()) ? Optional.of(takenSlot(slot)) : failure;
    }

    private Contended takenSlot(Slot slot) {
        return new Contended(Optional.empty(), calls.attempt().obstacle(slot));
    }

    /** Thread-safe. */
    public synchronized RuntimeException timeoutException(Waiter waiter, Duration waited) {
        RuntimeException reason = timeoutReason.exception(waiter, waited, 0, context.nanoTime());
        if (options.hasPermits() && reason instanceof LockTimeoutException timeout) {
            return timeout.withReason(
                    isComplete ? allTaken(options) : "the wait ended before all permits were asked for");
        }
        return reason;
    }

    static String allTaken(LockOptions options) {
        return "all " + options.permits() + " permits were taken";
    }

    /** Selects the slot of the next request, if there is one and time for it. */
    private boolean hasNext() {
        while (!untried.get(next.permit()) || isOwnPermit(next)) {
            untried.clear(next.permit());
            if (untried.isEmpty()) {
                return false;
            }
            next = randomUntriedSlot();
        }
        return taken.isEmpty() || remainingNanos.getAsLong() > 0;
    }

    private Slot randomUntriedSlot() {
        int skip = options.hasPermits() ? context.clock().random().nextInt(untried.cardinality()) : 0;
        int permit = untried.nextSetBit(0);
        for (int i = 0; i < skip; i++) {
            permit = untried.nextSetBit(permit + 1);
        }
        return Slot.of(name, permit).withMode(options.mode());
    }

    private boolean isOwnPermit(Slot slot) {
        return options.hasPermits() && calls.waitQueues(slot.storedName()).isHeldByThisManager(slot.storedName());
    }

    private PendingStep<AttemptResult> sendRequest() {
        calls.lifecycle().requireOpen();
        sentNanos = context.nanoTime();
        timeLimit = context.timeLimit(remainingNanos.getAsLong());
        List<Slot> toProbe = taken.isEmpty() || probed.get(next.permit()) ? List.of() : slotsToProbe();
        return toProbe.size() < 2 ? ask(next) : probe(toProbe);
    }

    private PendingStep<AttemptResult> ask(Slot slot) {
        asking = true;
        return calls.attempt().start(sender, slot, options, timeLimit, AttemptContext.firstAsk(recipient));
    }

    /** The slots on the server of the next one, so that the probe waits for no other server. */
    private List<Slot> slotsToProbe() {
        Store store = sender.store();
        if (store.batchRenewal().isEmpty()) {
            return List.of();
        }
        String server = store.serverOf(next.storedName());
        return untried.stream()
                .mapToObj(permit -> Slot.of(name, permit))
                .filter(slot ->
                        !isOwnPermit(slot) && store.serverOf(slot.storedName()).equals(server))
                .toList();
    }

    private PendingStep<AttemptResult> probe(List<Slot> slots) {
        slots.forEach(slot -> probed.set(slot.permit()));
        long endNanos = sentNanos + timeLimit.toNanos();
        CompletableFuture<List<RenewResult>> answer = sender.call(next, () -> sendProbe(slots, endNanos));
        return new PendingStep<>(answer, () -> {
            try {
                skipOwned(slots, Futures.resultOf(answer));
                return contended;
            } catch (RuntimeException e) {
                Interrupts.checkAfter(e, name);
                return new AttemptResult.Failed(
                        Store.failureOf(e, Outcome.NOT_APPLIED, "the request for lock '" + name + "'"));
            }
        });
    }

    /** The wait for a request thread counts towards the timeout. */
    private List<RenewResult> sendProbe(List<Slot> slots, long endNanos) {
        Duration rest = Duration.ofNanos(endNanos - context.nanoTime());
        if (rest.isNegative() || rest.isZero()) {
            throw new LockBackendException(
                    Outcome.NOT_APPLIED,
                    "lock '" + name + "': the store did not answer the requests before this one in time");
        }
        OwnerToken newOwner = OwnerToken.random();
        List<LockRequest> requests = slots.stream()
                .map(slot -> new LockRequest(slot.storedName(), newOwner, "", options.requestTtl(), rest))
                .toList();
        return sender.store().batchRenewal().orElseThrow().probeAll(requests);
    }

    private void skipOwned(List<Slot> slots, List<RenewResult> results) {
        for (int i = 0; i < slots.size(); i++) {
            if (results.get(i) instanceof RenewResult.Answered answered
                    && answered.ownership() == Ownership.OTHER_OWNER) {
                missed(slots.get(i), takenSlot(slots.get(i)));
            }
        }
    }

    private synchronized void missed(Slot slot, Contended answer) {
        untried.clear(slot.permit());
        taken.set(slot.permit());
        contended = contended.and(answer);
        timeoutReason.add(contended);
    }

    private AttemptResult exhausted() {
        synchronized (this) {
            isComplete = untried.isEmpty();
            timeoutReason.add(contended);
        }
        context.eventPublisher().contended(name, contended.freeIn());
        return contended;
    }

    private synchronized AttemptResult failed(AttemptResult.Failed failed) {
        timeoutReason.add(failed.after(context.nanoTime() - sentNanos, timeLimit, context.answerWithin()));
        failure = Optional.of(failed);
        asking = false;
        return failed;
    }
}
