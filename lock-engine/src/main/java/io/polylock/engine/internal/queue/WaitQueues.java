// SPDX-License-Identifier: Apache-2.0
package io.polylock.engine.internal.queue;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.polylock.LockTimeoutException;
import io.polylock.ReleaseOutcome;
import io.polylock.engine.internal.common.EngineSettings;
import io.polylock.engine.internal.common.Overtime;
import io.polylock.engine.internal.concurrent.SafeTimer;
import io.polylock.engine.internal.lease.ActiveLease;
import io.polylock.engine.internal.lease.LeaseHandle;
import io.polylock.engine.internal.queue.Waiter.State;
import io.polylock.engine.internal.support.BestEffort;
import io.polylock.engine.internal.support.RecentValues;
import io.polylock.engine.internal.support.Stripes;
import io.polylock.spi.Holder;
import io.polylock.spi.LockClock;
import io.polylock.spi.LockName;
import io.polylock.spi.ReleaseSignals.Subscription;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;

/**
 * Lets the calls of one manager wait for locks, in one {@link WaitQueue} for each lock. Three parties report to it:
 *
 * <ul>
 *   <li>A waiting call begins with {@link #join}. It then carries out each {@link #nextStep}, and reports the answers of the store
 *       by {@link #attemptEnded}. If it gives up, it calls {@link #leave}.
 *   <li>A lease of this manager reports {@link #leaseStarted} and {@link #leaseEnded}. Its release first tries {@link
 *       #startHandover}, to pass the lock directly to the next waiter.
 *   <li>The subscription of a queue reports {@link #subscribed}, and then each release in the store by {@link #signalled}.
 * </ul>
 *
 * <p>A queue is normally removed with its last waiter. While managers take turns, it stays for a moment after a grant and after a
 * release. The next call then waits for its turn with the same subscription, instead of overtaking the manager that the store has
 * signalled.
 *
 * <p>Thread-safe: a manager has several {@link Stripes} of this class, and the monitor of each guards its queues and waiters. Waking a waiter and closing a subscription may block or call back, so
 * they are collected as {@link Effects} and run outside the monitor.
 */
public final class WaitQueues {

    private final LockClock clock;
    private final SafeTimer timer;
    private final EngineSettings engineSettings;
    private final Overtime overtime;

    /**
     * The locks for which another manager was notified of a release but did not ask. The entries outlast the queues, so that a new
     * queue does not pause for a dead manager again.
     */
    private final RecentValues<Boolean> silentManagers;

    @GuardedBy("this")
    private final Map<LockName, WaitQueue> queues = new HashMap<>();

    @GuardedBy("this")
    private final OwnLeases ownLeases = new OwnLeases();

    /** The consequences of a change of a queue, which must run outside the monitor. */
    private record Effects(List<Waiter> toWake, Optional<Subscription> unusedSubscription) {

        static final Effects NONE = new Effects(List.of(), Optional.empty());

        static Effects wake(Optional<Waiter> first, List<Waiter> admitted) {
            List<Waiter> all = new ArrayList<>(admitted);
            if (first.isPresent()) {
                all.addFirst(first.get());
            }
            return new Effects(all, Optional.empty());
        }

        static Effects wakeFirstOf(WaitQueue queue) {
            return wake(queue.first(), List.of());
        }

        static Effects closeSubscription(Optional<Subscription> unused) {
            return new Effects(List.of(), unused);
        }

        void run() {
            toWake.forEach(Waiter::wakeUp);
            unusedSubscription.ifPresent(Effects::close);
        }

        /** The calling thread may just have got a lease, and must not fail. So a failure is only logged. */
        private static void close(Subscription subscription) {
            BestEffort.isolate(Level.DEBUG, "closing a subscription failed", subscription::close);
        }
    }

    public WaitQueues(LockClock clock, SafeTimer timer, EngineSettings engineSettings, Overtime overtime) {
        this.clock = clock;
        this.timer = timer;
        this.engineSettings = engineSettings;
        this.overtime = overtime;
        this.silentManagers =
                new RecentValues<>(clock, engineSettings.handovers().shortPausePeriod());
    }

    // Waiting calls

    /** Adds a waiter to the queue of its lock, unless it has given up already. */
    public synchronized void join(Waiter waiter) {
        if (waiter.state == State.LEFT) {
            return;
        }
        WaitQueue queue = queues.computeIfAbsent(waiter.name(), this::newQueue);
        if (queue.isEmpty() && !ownLeases.hasWriter(waiter.name())) {
            queue.planFirstRequest(waiter, now());
        }
        queue.add(waiter, now());
        if (waiter.slot().isRead()) {
            // Earlier readers were admitted as soon as possible, so only the new waiter can be admitted now. It asks
            // for
            // its next step anyway, and needs no wake-up.
            var _ = admitReaders(queue);
        }
    }

    /** Tells a waiter what to do now. A waiter that has left its queue is told to time out. */
    public synchronized WaitStep nextStep(Waiter waiter) {
        if (waiter.state == State.HANDED_OVER) {
            return new WaitStep.TakeLease(takeLease(waiter));
        }
        Optional<WaitQueue> queue = queueOf(waiter);
        return queue.isPresent() ? queue.get().nextStep(waiter, now()) : new WaitStep.TimeOut();
    }

    /**
     * Takes a handed-over lease out of its waiter. If the waiter kept a reference, the lease would be renewed even after the
     * application has dropped it.
     */
    private static LeaseHandle takeLease(Waiter waiter) {
        LeaseHandle lease = waiter.handedOver.orElseThrow();
        waiter.handedOver = Optional.empty();
        waiter.state = State.LEFT;
        return lease;
    }

    /** Reports the result of the request that {@link WaitStep.Ask} demanded. */
    public void attemptEnded(Waiter waiter, AttemptResult result) {
        Effects effects = Effects.NONE;
        synchronized (this) {
            if (result instanceof AttemptResult.Acquired) {
                effects = removeGrantedWaiter(waiter);
                waiter.state = State.LEFT;
            } else {
                queueOf(waiter)
                        .filter(queue -> queue.isAsking(waiter))
                        .ifPresent(queue -> queue.notGranted(waiter, result, now()));
            }
        }
        effects.run();
    }

    /** Reports that readers have refused the last request of a writer. Returns the time for which it holds back new ones. */
    public synchronized Duration refusedByReaders(Waiter writer) {
        return queueOf(writer)
                .map(queue -> queue.refusedByReaders(writer, now()))
                .orElse(Duration.ZERO);
    }

    /** Lets the queue of a waiter ask at once if its lock may be free. */
    public void askAgain(Waiter waiter) {
        Optional<Waiter> first;
        synchronized (this) {
            queueOf(waiter).ifPresent(queue -> queue.headSchedule.askAgain(now()));
            first = queueOf(waiter).flatMap(WaitQueue::first);
        }
        first.ifPresent(Waiter::wakeUp);
    }

    /** Reports the holder that {@link WaitStep.Inspect} has read, for the message of a timeout. */
    public synchronized void inspected(WaitQueue queue, Holder holder, AttemptResult.Obstacle obstacle) {
        queue.timeoutReason.inspected(holder, obstacle, now());
    }

    /** Ends a wait. Returns a lease that was handed over in the meantime, which the caller must release. */
    public Optional<LeaseHandle> leave(Waiter waiter) {
        Effects effects;
        synchronized (this) {
            if (waiter.state == State.LEFT) {
                return Optional.empty();
            }
            if (waiter.state == State.HANDED_OVER) {
                return Optional.of(takeLease(waiter));
            }
            queueOf(waiter).ifPresent(queue -> queue.waiterGivesUp(waiter, now()));
            effects = removeWaiter(waiter, _ -> false);
            waiter.state = State.LEFT;
        }
        effects.run();
        return Optional.empty();
    }

    private synchronized Effects removeGrantedWaiter(Waiter waiter) {
        queueOf(waiter).ifPresent(queue -> {
            queue.granted(waiter, now());
            markHeldByThisManager(queue);
        });
        return removeWaiter(waiter, this::isInOwnTurn);
    }

    /** Returns whether managers take turns on the lock, and this one holds it. */
    private synchronized boolean isInOwnTurn(WaitQueue queue) {
        return ownLeases.hasWriter(queue.name) && queue.pauses.takesTurns();
    }

    /**
     * Removes a waiter, and wakes those that may ask now.
     *
     * @param keepsEmptyQueue decides whether the queue stays for a moment if this was its last waiter
     */
    private synchronized Effects removeWaiter(Waiter waiter, Predicate<WaitQueue> keepsEmptyQueue) {
        Optional<WaitQueue> found = queueOf(waiter);
        if (found.isEmpty()) {
            return Effects.NONE;
        }
        WaitQueue queue = found.get();
        Optional<Waiter> newFirst = queue.remove(waiter, now());
        if (!queue.isEmpty()) {
            return Effects.wake(newFirst, admitReaders(queue));
        }
        return keepsEmptyQueue.test(queue) ? removeQueueLater(queue) : removeQueueNow(queue);
    }

    private synchronized List<Waiter> admitReaders(WaitQueue queue) {
        return queue.admitReaders(ownLeases.readerCount(queue.name));
    }

    // Timeouts

    /** Returns whether the wait can end at its deadline, because no acquire request or hand-over for the waiter is in flight. */
    public synchronized boolean mayTimeOut(Waiter waiter) {
        return queueOf(waiter)
                .filter(queue -> !queue.isAsking(waiter) && !waiter.awaitsHandover(now()))
                .isPresent();
    }

    /** Creates the exception for a waiter whose time is over. */
    public RuntimeException timeoutException(Waiter waiter) {
        return timeoutException(waiter, waiter.timeOfCall(now()));
    }

    /** Creates the exception with a given time of waiting. A call for a permit needs that, because other waiters queue on its behalf. */
    public synchronized RuntimeException timeoutException(Waiter waiter, Duration waited) {
        Optional<ActiveLease> ownLease = ownLeases.writer(waiter.name());
        if (ownLease.isPresent()) {
            return timeoutBehindOwnLease(waiter, waited, ownLease.get());
        }
        String name = waiter.slot().lockName().value();
        return queueOf(waiter)
                .map(queue -> queue.timeoutException(waiter, waited, now()))
                .orElseGet(() -> new LockTimeoutException(name, waited, Optional.empty(), Optional.empty()));
    }

    private synchronized RuntimeException timeoutBehindOwnLease(Waiter waiter, Duration waited, ActiveLease ownLease) {
        String name = waiter.slot().lockName().value();
        String label = ownLease.request().label();
        Duration remaining = ownLease.state().remaining();
        // A lease that has only just ended is still being released. That is normal, so the message does not suggest a
        // stuck release.
        LockTimeoutException timeout = ownLease.state().hasEndedWithin(overtime.longestNanos())
                ? new LockTimeoutException(name, waited, Optional.empty(), Optional.of(label))
                : LockTimeoutException.ofOwnLock(name, waited, remaining, label);
        timeout = remaining.isZero()
                ? timeout
                : timeout.withHeldFor(ownLease.state().age());
        long grantsAhead =
                queueOf(waiter).map(queue -> queue.grantsAhead(waiter)).orElse(0L);
        return TimeoutReason.afterOwnCalls(timeout, grantsAhead);
    }

    // Leases of this manager

    public synchronized void leaseStarted(ActiveLease lease) {
        ownLeases.add(lease);
    }

    public synchronized boolean isHeldByThisManager(LockName name) {
        return ownLeases.hasWriter(name);
    }

    /** Returns true if no call of this manager holds the lock or waits for it. */
    public synchronized boolean isUnused(LockName name) {
        return !ownLeases.hasWriter(name) && !queues.containsKey(name);
    }

    /**
     * Selects the waiter that gets the lock of a lease that ends. The caller must report the result by
     * {@link #completeHandover} or {@link #cancelHandover}. Empty if no waiter can take the lock over, or if other
     * managers must get a chance first.
     */
    public synchronized Optional<Waiter> startHandover(ActiveLease giver) {
        WaitQueue queue = queues.get(giver.request().name());
        if (queue == null || giver.slot().isRead()) {
            return Optional.empty();
        }
        return queue.startHandover(giver.handoverSeries(), now());
    }

    /** Gives the new lease to its waiter. Returns false if the waiter has given up in the meantime. */
    public boolean completeHandover(Waiter waiter, LeaseHandle lease) {
        Effects effects;
        synchronized (this) {
            if (waiter.state != State.HANDOVER_PENDING) {
                return false;
            }
            effects = removeGrantedWaiter(waiter);
            waiter.handedOver = Optional.of(lease);
            waiter.state = State.HANDED_OVER;
        }
        waiter.wakeUp();
        effects.run();
        return true;
    }

    /** Lets the waiter ask for the lock itself, because the hand-over failed. */
    public void cancelHandover(Waiter waiter) {
        synchronized (this) {
            if (waiter.state == State.HANDOVER_PENDING) {
                waiter.state = State.QUEUED;
            }
        }
        waiter.wakeUp(); // Earlier wake-ups had no effect, because the hand-over was pending.
    }

    /**
     * Reports that a lease of this manager was released or lost. The first waiter then asks for the lock, or waits for its turn.
     *
     * @param leftToOthers the time that another manager needs to ask, if the store has reported that one waits
     */
    public void leaseEnded(ActiveLease lease, Optional<Duration> leftToOthers) {
        Effects effects = lease.slot().isRead()
                ? readerEnded(lease)
                : writerEnded(lease, lease.releaseState().outcome(), leftToOthers);
        effects.run();
    }

    private synchronized Effects readerEnded(ActiveLease lease) {
        ownLeases.removeReader(lease);
        WaitQueue queue = queues.get(lease.request().name());
        if (queue == null) {
            return Effects.NONE;
        }
        queue.readerEnded(now());
        return Effects.wake(queue.first(), admitReaders(queue));
    }

    private synchronized Effects writerEnded(
            ActiveLease lease, Optional<ReleaseOutcome> outcome, Optional<Duration> leftToOthers) {
        if (!ownLeases.removeWriter(lease)) {
            return Effects.NONE;
        }
        LockName name = lease.request().name();
        if (leftToOthers.isPresent()) {
            // Another manager waits. Even without waiters a queue is needed, so that the next call does not overtake
            // it.
            WaitQueue queue = queues.computeIfAbsent(name, this::newQueue);
            queue.leftToOthers(lease.handoverSeries(), leftToOthers.get(), now());
            return queue.isEmpty() ? removeQueueLater(queue) : Effects.wakeFirstOf(queue);
        }
        WaitQueue queue = queues.get(name);
        if (queue == null) {
            return Effects.NONE;
        }
        queue.leaseEnded(lease.handoverSeries(), outcome, now());
        return queue.isEmpty() ? removeQueueNow(queue) : Effects.wakeFirstOf(queue);
    }

    // Release signals

    /** Reports a release signal, or that signals may have been missed. */
    void signalled(WaitQueue queue) {
        recordSignal(queue).run();
    }

    private synchronized Effects recordSignal(WaitQueue queue) {
        if (!exists(queue)) {
            return Effects.NONE;
        }
        boolean isHeld = ownLeases.hasWriter(queue.name);
        if (isHeld) {
            queue.pauses.signalledWhileHeldByThisManager(now());
        } else {
            queue.pauses.signalled(now());
        }
        queue.timeoutReason.released();
        boolean isUnused = queue.isEmpty()
                && !isHeld
                && queue.headSchedule.timeToStayEmpty().isZero();
        // Signals arrive on a thread of the backend, which must not close the subscription. So the timer removes an
        // unused queue.
        return isUnused ? removeQueueLater(queue) : Effects.wakeFirstOf(queue);
    }

    /** Reports a confirmed subscription. Closes it if its queue does not exist any more. */
    void subscribed(WaitQueue queue, Subscription subscription) {
        Effects effects = Effects.closeSubscription(Optional.of(subscription));
        synchronized (this) {
            if (exists(queue)) {
                queue.subscribed(subscription, now());
                effects = Effects.wakeFirstOf(queue);
            }
        }
        effects.run();
    }

    synchronized void notSubscribed(WaitQueue queue, SubscriptionState.State why) {
        queue.subscriptionState.ended(why);
    }

    // Creating and removing queues

    private synchronized WaitQueue newQueue(LockName name) {
        WaitQueue queue = new WaitQueue(name, engineSettings, overtime, new Turns(name, silentManagers), clock);
        markHeldByThisManager(queue);
        return queue;
    }

    /**
     * If this manager holds the lock, tells the queue to wait for the end of that lease. A lease can be over before its grant is
     * reported here, and the queue would then wait for an end that has passed.
     */
    private synchronized void markHeldByThisManager(WaitQueue queue) {
        if (ownLeases.hasWriter(queue.name)) {
            queue.heldByThisManager(now());
        }
    }

    /** Returns whether a queue has not been removed. */
    synchronized boolean exists(WaitQueue queue) {
        return queue.equals(queues.get(queue.name));
    }

    private synchronized Effects removeQueueNow(WaitQueue empty) {
        empty.cancelRemoval();
        return queues.remove(empty.name, empty) ? Effects.closeSubscription(empty.subscription()) : Effects.NONE;
    }

    /** Lets the timer remove an empty queue, unless a call joins it before. If no timer can be set, the queue is removed now. */
    private Effects removeQueueLater(WaitQueue empty) {
        try {
            empty.planRemoval(timer.after(empty.headSchedule.timeToStayEmpty(), () -> removeQueueIfEmpty(empty)));
            return Effects.NONE;
        } catch (RuntimeException | Error noTimer) {
            return removeQueueNow(empty);
        }
    }

    private void removeQueueIfEmpty(WaitQueue queue) {
        Effects effects;
        synchronized (this) {
            effects = queue.isEmpty() ? removeQueueNow(queue) : Effects.NONE;
        }
        effects.run();
    }

    /** Removes the queues without waiters, because a closed manager has no timer for that. */
    public void removeEmptyQueues() {
        List<WaitQueue> all;
        synchronized (this) {
            all = List.copyOf(queues.values());
        }
        all.forEach(this::removeQueueIfEmpty);
    }

    /** The number of locks that calls wait for. For tests. */
    public synchronized int size() {
        return queues.size();
    }

    private synchronized Optional<WaitQueue> queueOf(Waiter waiter) {
        boolean isQueued = waiter.state == State.QUEUED || waiter.state == State.HANDOVER_PENDING;
        return isQueued ? Optional.ofNullable(queues.get(waiter.name())) : Optional.empty();
    }

    private long now() {
        return clock.nanoTime();
    }
}
