// SPDX-License-Identifier: Apache-2.0
package io.polylock.engine.internal.permit;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.polylock.LockTimeoutException;
import io.polylock.engine.internal.acquire.AcquireSteps;
import io.polylock.engine.internal.acquire.CallContext;
import io.polylock.engine.internal.acquire.Progress;
import io.polylock.engine.internal.common.Slot;
import io.polylock.engine.internal.concurrent.Interrupts;
import io.polylock.engine.internal.lease.LeaseHandle;
import io.polylock.engine.internal.queue.AttemptResult;
import io.polylock.engine.internal.queue.TimeoutReason;
import io.polylock.engine.internal.queue.Waiter;
import io.polylock.engine.internal.request.RequestSender;
import io.polylock.engine.internal.support.Futures;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** One call that waits for a permit: it searches unless other calls wait already, and then waits in its queue. Thread-safe. */
final class PermitCall implements AcquireSteps {

    private enum Phase {
        NEW,
        SEARCHING,
        WAITING
    }

    private final CallContext calls;
    private final PermitQueues queues;
    private final Waiter waiter;
    private final List<Object> queueKey;
    private final SlotSearch search;

    /** Completes only exceptionally, when the queue ends its calls. */
    private final CompletableFuture<LeaseHandle> failure = new CompletableFuture<>();

    private volatile boolean queued;
    private volatile Phase phase = Phase.NEW;

    // used by the thread that runs the steps
    private long searchStartNanos;
    private boolean finalCheckDone;

    @GuardedBy("this")
    private Optional<LeaseHandle> granted = Optional.empty();

    @GuardedBy("this")
    private boolean left;

    PermitCall(CallContext calls, PermitQueues queues, Waiter waiter, RequestSender sender) {
        this.calls = calls;
        this.queues = queues;
        this.waiter = waiter;
        this.queueKey = List.of(waiter.name(), waiter.options().asKey());
        this.search = new SlotSearch(
                calls, sender, waiter.name(), waiter.options(), waiter.origin().recipient(), this::nanosForSearch);
    }

    Waiter waiter() {
        return waiter;
    }

    /** Calls with equal keys share a queue, because each of them can use a grant that was requested for another. */
    List<Object> queueKey() {
        return queueKey;
    }

    @Override
    public void join() {
        queued = queues.joinExisting(this);
    }

    @Override
    public Progress runUntilPause() throws InterruptedException {
        if (!search.isPending()) {
            calls.lifecycle().requireOpen();
            Interrupts.check("while waiting for", waiter.name());
        }
        if (phase == Phase.NEW) {
            start();
        }
        Optional<LeaseHandle> lease =
                phase == Phase.SEARCHING ? search.advance().flatMap(this::searchEnded) : Optional.empty();
        lease = lease.or(this::takeResult);
        if (lease.isPresent()) {
            return new Progress.Done(lease.get());
        }
        return phase == Phase.WAITING ? new Progress.Paused(planPause()) : search.unfinished();
    }

    private void start() {
        if (!queued) {
            join(); // An asynchronous call may have waited for a place since the last time.
        }
        if (queued) {
            calls.engine().eventPublisher().contended(waiter.name(), Optional.empty());
        }
        phase = queued ? Phase.WAITING : Phase.SEARCHING;
        searchStartNanos = now();
    }

    private Optional<LeaseHandle> searchEnded(AttemptResult result) {
        phase = Phase.WAITING;
        queues.searchTook(now() - searchStartNanos);
        switch (result) {
            case AttemptResult.Acquired(var lease) -> {
                return Optional.of(lease);
            }
            case AttemptResult.Failed failed -> failed.throwIfRefused();
            case AttemptResult.Contended _ -> {}
        }
        if (waiter.remainingNanos(now()) > 0) {
            queues.join(this, search);
            queued = true;
        }
        return Optional.empty();
    }

    /** The requests after the first one get overtime, because the earlier ones may have used most of a short wait. */
    private long nanosForSearch() {
        long now = now();
        long ofFirstAttempt = waiter.origin().leastFirstTimeLimit().toNanos() - waiter.waitedNanos(now);
        long remaining = waiter.remainingNanos(now);
        long overtime = remaining > 0 && search.hasAnswer()
                ? calls.engine().overtime().nanosAfterDeadline(waiter.waitNanos(), remaining)
                : 0;
        return hasLeft() ? 0 : Math.max(remaining + overtime, ofFirstAttempt);
    }

    /** Shortly before its deadline, the first call lets the queue ask once more for each slot. */
    private Duration planPause() {
        long now = now();
        long remaining = waiter.remainingNanos(now);
        if (remaining <= 0) {
            throw timeoutException();
        }
        long untilFinalCheck = waiter.nanosUntilFinalCheck(now, queues.roundTripNanos());
        if (untilFinalCheck <= 0 && !finalCheckDone) {
            finalCheckDone = true;
            if (queues.isFirst(this)) {
                queues.slotWaiters(this)
                        .forEach(each -> calls.waitQueues(each.name()).askAgain(each));
            }
        }
        return Duration.ofNanos(finalCheckDone ? remaining : untilFinalCheck);
    }

    @Override
    public Optional<Slot> nextSlot() {
        return phase == Phase.WAITING ? Optional.empty() : Optional.of(search.nextSlot());
    }

    @Override
    public Optional<RuntimeException> timeOut() {
        return search.isAsking() ? Optional.empty() : Optional.of(timeoutException());
    }

    /** A timeout needs an answer for every slot, because a slot without one may be free. */
    private RuntimeException timeoutException() {
        Duration waited = waiter.timeOfCall(now());
        if (!queued) {
            return search.timeoutException(waiter, waited);
        }
        List<LockTimeoutException> slots = new ArrayList<>();
        for (Waiter slotWaiter : queues.slotWaiters(this)) {
            RuntimeException reason = calls.waitQueues(slotWaiter.name()).timeoutException(slotWaiter, waited);
            if (!(reason instanceof LockTimeoutException taken)) {
                return reason;
            }
            slots.add(taken);
        }
        Optional<Duration> freeIn =
                slots.stream().flatMap(slot -> slot.freeIn().stream()).min(Comparator.naturalOrder());
        Optional<LockTimeoutException> oldest = slots.stream()
                .filter(slot -> slot.heldFor().isPresent())
                .max(Comparator.comparing(slot -> slot.heldFor().orElseThrow()));
        LockTimeoutException ofHolder = new LockTimeoutException(
                waiter.name().value(), waited, freeIn, oldest.flatMap(LockTimeoutException::holderLabel));
        LockTimeoutException timeout = oldest.flatMap(LockTimeoutException::heldFor)
                .map(ofHolder::withHeldFor)
                .orElse(ofHolder);
        return TimeoutReason.afterOwnCalls(
                timeout.withReason(SlotSearch.allTaken(waiter.options())), queues.grantsAhead(this));
    }

    /** Gives the call its lease. Returns false if the call has ended. */
    boolean grant(LeaseHandle lease) {
        synchronized (this) {
            if (left) {
                return false;
            }
            granted = Optional.of(lease);
        }
        waiter.wakeUp();
        return true;
    }

    /** @param cause an unchecked exception or an error */
    void fail(Throwable cause) {
        failure.completeExceptionally(cause);
        waiter.wakeUp();
    }

    private Optional<LeaseHandle> takeResult() {
        return failure.isDone() ? Optional.of(Futures.resultOf(failure)) : takeLease();
    }

    /** Forgets the lease, because a reference from here would keep it renewed after the application has lost it. */
    private synchronized Optional<LeaseHandle> takeLease() {
        Optional<LeaseHandle> lease = granted;
        granted = Optional.empty();
        return lease;
    }

    synchronized boolean hasLeft() {
        return left;
    }

    @Override
    public Optional<LeaseHandle> leave() {
        synchronized (this) {
            left = true;
        }
        queues.leave(this);
        return takeLease();
    }

    private long now() {
        return calls.engine().nanoTime();
    }
}
