// SPDX-License-Identifier: Apache-2.0
package io.polylock.engine.internal.permit;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.polylock.Lease;
import io.polylock.engine.internal.acquire.AcquireSteps;
import io.polylock.engine.internal.acquire.CallContext;
import io.polylock.engine.internal.async.AsyncAcquire;
import io.polylock.engine.internal.common.LockOptions;
import io.polylock.engine.internal.common.Slot;
import io.polylock.engine.internal.lease.LeaseHandle;
import io.polylock.engine.internal.queue.AttemptResult;
import io.polylock.engine.internal.queue.Recipient;
import io.polylock.engine.internal.queue.Waiter;
import io.polylock.engine.internal.request.RequestSender;
import io.polylock.internal.Checks;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;

/**
 * The calls of one manager that wait for permits, in the order in which they began. A permit is an exclusive lease on one of several names,
 * so a lock cannot have more holders than names, and the store keeps no count. Thread-safe: one monitor guards all queues, and
 * waits are started and cancelled outside it.
 *
 * <ol>
 *   <li>While a queue has calls, it has one wait for each slot. Signals, polls and hand-overs are those of an exclusive lock.
 *   <li>A grant goes to the call that is first at that moment. If each call waited for all slots itself, the first call would get
 *       all free slots at once, and would have to release them again.
 *   <li>The next wait for a slot starts before the granted one ends, so that the subscription of the slot stays.
 *   <li>A queue ends with its last call. A grant that arrives later is released, and the backend passes a signal that
 *       no request has followed on to another manager.
 * </ol>
 */
public final class PermitQueues {

    /** A longer search has probably waited for a new connection. */
    private static final long LONGEST_ROUND_TRIP_NANOS = Duration.ofMillis(125).toNanos();

    /** The wait for a slot has no deadline of its own: it is cancelled at the deadline of the last call. */
    private static final Duration UNTIL_CANCELLED = Checks.LARGEST_TTL.multipliedBy(100);

    private final CallContext callContext;

    @GuardedBy("this")
    private final Map<List<Object>, CallQueue> queues = new HashMap<>();

    private volatile long roundTripNanos;

    /** Not used again after it has become empty. */
    private static final class CallQueue {

        final List<Object> key;
        final LockOptions options;

        /** Each call with the number of grants before it joined. */
        final Map<PermitCall, Long> calls = new TreeMap<>(Comparator.comparing(PermitCall::waiter, Waiter.ORDER));

        /** The waits that have no grant yet. */
        final Set<SlotWait> waits = new LinkedHashSet<>();

        long grants;

        CallQueue(PermitCall first) {
            this.key = first.queueKey();
            this.options = first.waiter().options();
            calls.put(first, grants);
        }
    }

    public PermitQueues(CallContext callContext) {
        this.callContext = callContext;
    }

    public AcquireSteps newCall(Waiter waiter, RequestSender sender) {
        return new PermitCall(callContext, this, waiter, sender);
    }

    void searchTook(long nanos) {
        roundTripNanos = Math.min(nanos, LONGEST_ROUND_TRIP_NANOS);
    }

    /** An estimate from the last search of this manager. */
    long roundTripNanos() {
        return roundTripNanos;
    }

    /** Adds a call to its queue if other calls wait there. Returns false if there are none. */
    synchronized boolean joinExisting(PermitCall call) {
        Optional<CallQueue> queue = Optional.ofNullable(queues.get(call.queueKey()));
        if (!call.hasLeft()) {
            queue.ifPresent(existing -> existing.calls.put(call, existing.grants));
        }
        return queue.isPresent();
    }

    /** Adds a call whose search has just ended without a permit. */
    void join(PermitCall call, SlotSearch search) {
        List<SlotWait> waits = new ArrayList<>();
        synchronized (this) {
            if (joinExisting(call) || call.hasLeft()) {
                return;
            }
            CallQueue queue = new CallQueue(call);
            for (int permit = 1; permit <= queue.options.permits(); permit++) {
                Slot slot = Slot.of(call.waiter().name(), permit);
                waits.add(new SlotWait(queue, slot, search.resultOf(slot)));
            }
            queue.waits.addAll(waits);
            queues.put(queue.key, queue);
        }
        waits.forEach(SlotWait::start);
    }

    void leave(PermitCall call) {
        List<SlotWait> unused;
        synchronized (this) {
            unused = queueOf(call).map(queue -> remove(queue, List.of(call))).orElse(List.of());
        }
        unused.forEach(SlotWait::cancel);
    }

    /** Returns the waits to cancel, if no call is left. */
    private synchronized List<SlotWait> remove(CallQueue queue, List<PermitCall> calls) {
        calls.forEach(queue.calls::remove);
        return queue.calls.isEmpty() && queues.remove(queue.key, queue) ? List.copyOf(queue.waits) : List.of();
    }

    synchronized boolean isFirst(PermitCall call) {
        return queueOf(call)
                .filter(queue -> queue.calls.keySet().iterator().next() == call)
                .isPresent();
    }

    /** The number of calls that have got a permit while this one waited behind them. */
    synchronized long grantsAhead(PermitCall call) {
        return queueOf(call)
                .map(queue -> queue.grants - queue.calls.getOrDefault(call, 0L))
                .orElse(0L);
    }

    /** Returns the waiters that wait on behalf of a call, one for each slot. */
    synchronized List<Waiter> slotWaiters(PermitCall call) {
        return queueOf(call).stream()
                .flatMap(queue -> queue.waits.stream())
                .map(wait -> wait.inner.waiter())
                .toList();
    }

    private synchronized Optional<CallQueue> queueOf(PermitCall call) {
        return Optional.ofNullable(queues.get(call.queueKey())).filter(queue -> queue.calls.containsKey(call));
    }

    /** The wait of a queue for the next grant of one slot. */
    private final class SlotWait implements Recipient {

        private final CallQueue queue;
        private final AsyncAcquire inner;
        private volatile Optional<PermitCall> recipient = Optional.empty();

        SlotWait(CallQueue queue, Slot slot, Optional<AttemptResult> lastResult) {
            this.queue = queue;
            Waiter.Origin origin = Waiter.Origin.onBehalfOf(this, lastResult);
            long now = callContext.engine().nanoTime();
            this.inner = AsyncAcquire.ofSlot(
                    callContext, wakeUp -> new Waiter(slot, queue.options, now, UNTIL_CANCELLED, wakeUp, origin));
        }

        void start() {
            CompletableFuture<Lease> _ = inner.future().whenComplete((lease, failure) -> {
                if (failure == null) {
                    deliver((LeaseHandle) lease);
                } else if (!inner.future().isCancelled()) {
                    fail(failure);
                }
            });
            inner.start();
        }

        void cancel() {
            inner.future().cancel(false);
        }

        @Override
        public OptionalLong claim() {
            Optional<SlotWait> next = Optional.empty();
            List<SlotWait> unused = List.of();
            synchronized (PermitQueues.this) {
                if (recipient.isEmpty() && !queue.calls.isEmpty()) {
                    recipient = queue.calls.keySet().stream().findFirst();
                    queue.grants++;
                    queue.waits.remove(this);
                    unused = remove(queue, List.of(recipient.orElseThrow()));
                    if (!queue.calls.isEmpty()) {
                        next = Optional.of(new SlotWait(queue, inner.waiter().slot(), Optional.empty()));
                        queue.waits.add(next.get());
                    }
                }
            }
            next.ifPresent(SlotWait::start);
            unused.forEach(SlotWait::cancel);
            return recipient
                    .map(call -> call.waiter().origin().recipient().claim())
                    .orElse(OptionalLong.empty());
        }

        private void deliver(LeaseHandle lease) {
            if (recipient.filter(call -> call.grant(lease)).isEmpty()) {
                var _ = lease.startReleaseOfUnused();
            }
        }

        /** Ends all calls of the queue, because only a refusal of the store or the end of the manager makes a wait fail. */
        private void fail(Throwable failure) {
            List<PermitCall> calls;
            List<SlotWait> unused;
            synchronized (PermitQueues.this) {
                calls = recipient.map(List::of).orElseGet(() -> List.copyOf(queue.calls.keySet()));
                unused = remove(queue, calls);
            }
            calls.forEach(call -> call.fail(failure));
            unused.forEach(SlotWait::cancel);
        }
    }
}
