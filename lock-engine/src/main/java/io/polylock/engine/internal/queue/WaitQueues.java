// SPDX-License-Identifier: Apache-2.0
package io.polylock.engine.internal.queue;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.polylock.LockTimeoutException;
import io.polylock.ReleaseOutcome;
import io.polylock.engine.internal.common.EngineSettings;
import io.polylock.engine.internal.common.Overtime;
import io.polylock.engine.internal.concurrent.SharedTimer;
import io.polylock.engine.internal.lease.ActiveLease;
import io.polylock.engine.internal.lease.LeaseHandle;
import io.polylock.engine.internal.queue.Waiter.State;
import io.polylock.engine.internal.support.BestEffort;
import io.polylock.engine.internal.support.RecentValues;
import io.polylock.spi.Holder;
import io.polylock.spi.LockClock;
import io.polylock.spi.LockName;
import io.polylock.spi.ReleaseSignals.Subscription;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * The queues of one manager, one for each lock that a call waits for, and the leases that it holds. Thread-safe: one monitor guards
 * all queues and waiters. Requests and wake-ups run outside it, because they may block or call back.
 *
 * <p>A queue is removed together with its last waiter. While managers take turns, it stays for a moment after a grant and after a
 * release. The next call then waits for its turn with the same subscription, instead of overtaking the manager that the store has
 * signalled.
 */
public final class WaitQueues {

    private final LockClock clock;
    private final SharedTimer timer;
    private final EngineSettings engineSettings;
    private final Overtime overtime;

    /**
     * The locks for which another manager was notified of a release but did not ask. The entries outlast the queues, so that a new
     * queue does not pause for a dead manager again.
     */
    private final RecentValues<Boolean> silentManagers;

    @GuardedBy("this")
    private final Map<LockName, WaitQueue> queues = new HashMap<>();

    /** The exclusive leases of this manager. Its read leases are kept apart, because a writer waits for them as for another manager. */
    @GuardedBy("this")
    private final Map<LockName, ActiveLease> ownLeases = new HashMap<>();

    @GuardedBy("this")
    private final Map<LockName, Set<ActiveLease>> ownReaders = new HashMap<>();

    /** The consequences of a change of a queue, which must run outside the monitor. */
    private record Effects(List<Waiter> toWake, Optional<Subscription> unusedSubscription) {

        static final Effects NONE = new Effects(List.of(), Optional.empty());

        static Effects wake(Optional<Waiter> first, List<Waiter> admitted) {
            return new Effects(Stream.concat(first.stream(), admitted.stream()).toList(), Optional.empty());
        }

        void run() {
            toWake.forEach(Waiter::wakeUp);
            unusedSubscription.ifPresent(WaitQueues::close);
        }
    }

    public WaitQueues(LockClock clock, SharedTimer timer, EngineSettings engineSettings, Overtime overtime) {
        this.clock = clock;
        this.timer = timer;
        this.engineSettings = engineSettings;
        this.overtime = overtime;
        this.silentManagers =
                new RecentValues<>(clock, engineSettings.handovers().shortPausePeriod());
    }

    /** Adds a waiter to the queue of its lock, unless it has given up already. */
    public synchronized void join(Waiter waiter) {
        if (waiter.state != State.LEFT) {
            WaitQueue queue = queues.computeIfAbsent(waiter.name(), this::newQueue);
            if (queue.isEmpty() && !ownLeases.containsKey(waiter.name())) {
                queue.startWith(waiter, now());
            }
            queue.add(waiter, now());
            if (waiter.slot().isRead()) {
                // Earlier readers were admitted as soon as possible, so this can admit only the new waiter. That runs
                // next, and needs no wake-up.
                var _ = admitReaders(queue);
            }
        }
    }

    private synchronized List<Waiter> admitReaders(WaitQueue queue) {
        return queue.admitReaders(ownReaders.getOrDefault(queue.name, Set.of()).size());
    }

    private synchronized WaitQueue newQueue(LockName name) {
        WaitQueue queue = new WaitQueue(name, engineSettings, overtime, new Turns(name, silentManagers), clock);
        markHeldByThisManager(queue);
        return queue;
    }

    /**
     * Tells the queue that this manager holds the lock, if it still does. After a lease has ended, the queue would wait in vain for
     * its end.
     */
    private synchronized void markHeldByThisManager(WaitQueue queue) {
        if (ownLeases.containsKey(queue.name)) {
            queue.heldByThisManager(now());
        }
    }

    public synchronized WaitStep nextStep(Waiter waiter) {
        if (waiter.state == State.HANDED_OVER) {
            return new WaitStep.TakeLease(takeLease(waiter));
        }
        return queueOf(waiter).map(queue -> queue.nextStep(waiter, now())).orElseGet(WaitStep.TimeOut::new);
    }

    /** Forgets the lease, because a reference from here would keep it renewed after the application has lost it. */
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
                effects = removeGranted(waiter);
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

    private synchronized Effects removeGranted(Waiter waiter) {
        queueOf(waiter).ifPresent(queue -> {
            queue.granted(waiter, now());
            markHeldByThisManager(queue);
        });
        return remove(waiter, queue -> isHeldByThisManager(queue.name) && queue.pauses.takesTurns());
    }

    /** Ends a wait. Returns a lease that was handed over in the meantime, which the caller must release. */
    public Optional<LeaseHandle> leave(Waiter waiter) {
        Effects effects;
        synchronized (this) {
            if (waiter.state == State.HANDED_OVER) {
                return Optional.of(takeLease(waiter));
            }
            queueOf(waiter).ifPresent(queue -> queue.givesUp(waiter, now()));
            effects = remove(waiter, emptyQueue -> false);
            waiter.state = State.LEFT;
        }
        effects.run();
        return Optional.empty();
    }

    private synchronized Effects remove(Waiter waiter, Predicate<WaitQueue> staysEmpty) {
        Optional<WaitQueue> queue = queueOf(waiter);
        if (queue.isEmpty()) {
            return Effects.NONE;
        }
        Optional<Waiter> newFirst = queue.get().remove(waiter, now());
        if (!queue.get().isEmpty()) {
            return Effects.wake(newFirst, admitReaders(queue.get()));
        }
        return staysEmpty.test(queue.get()) ? removeLater(queue.get()) : removeNow(queue.get());
    }

    private synchronized Effects removeNow(WaitQueue empty) {
        empty.planRemoval(Optional.empty());
        return queues.remove(empty.name, empty) ? new Effects(List.of(), empty.subscription()) : Effects.NONE;
    }

    private Effects removeLater(WaitQueue empty) {
        try {
            empty.planRemoval(
                    Optional.of(timer.after(empty.headSchedule.timeToStayEmpty(), () -> removeIfEmpty(empty))));
            return Effects.NONE;
        } catch (RuntimeException | Error noTimer) {
            return removeNow(empty);
        }
    }

    private void removeIfEmpty(WaitQueue queue) {
        Effects effects;
        synchronized (this) {
            effects = queue.isEmpty() ? removeNow(queue) : Effects.NONE;
        }
        effects.run();
    }

    /** Removes the queues without waiters, because a closed manager has no timer for that. */
    public void removeEmptyQueues() {
        List<WaitQueue> all;
        synchronized (this) {
            all = List.copyOf(queues.values());
        }
        all.forEach(this::removeIfEmpty);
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
            effects = removeGranted(waiter);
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

    public synchronized boolean isHeldByThisManager(LockName name) {
        return ownLeases.containsKey(name);
    }

    /** Returns true if no call of this manager holds the lock or waits for it. */
    public synchronized boolean isUnused(LockName name) {
        return !ownLeases.containsKey(name) && !queues.containsKey(name);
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

    public synchronized void leaseStarted(ActiveLease lease) {
        if (lease.slot().isRead()) {
            ownReaders
                    .computeIfAbsent(lease.request().name(), _ -> new HashSet<>(2))
                    .add(lease);
        } else {
            ownLeases.put(lease.request().name(), lease);
        }
    }

    private synchronized Effects readerEnded(LockName name, ActiveLease lease) {
        ownReaders.computeIfPresent(
                name, (lock, readers) -> readers.remove(lease) && readers.isEmpty() ? null : readers);
        WaitQueue queue = queues.get(name);
        if (queue == null) {
            return Effects.NONE;
        }
        queue.readerEnded(now());
        return Effects.wake(queue.first(), admitReaders(queue));
    }

    /**
     * Lets the first waiter ask for the lock or wait for its turn, unless another lease of this manager holds it.
     *
     * @param leftToOthers the time that another manager needs to ask, if the store has reported that one waits
     */
    public void leaseEnded(ActiveLease lease, Optional<Duration> leftToOthers) {
        LockName name = lease.request().name();
        if (lease.slot().isRead()) {
            readerEnded(name, lease).run();
            return;
        }
        Optional<ReleaseOutcome> outcome = lease.state().releaseOutcome();
        Effects effects = Effects.NONE;
        synchronized (this) {
            if (ownLeases.remove(name, lease) && (leftToOthers.isPresent() || queues.containsKey(name))) {
                WaitQueue queue = queues.computeIfAbsent(name, this::newQueue);
                leftToOthers.ifPresentOrElse(
                        time -> queue.leftToOthers(lease.handoverSeries(), time, now()),
                        () -> queue.leaseEnded(lease.handoverSeries(), outcome, now()));
                if (!queue.isEmpty()) {
                    effects = Effects.wake(queue.first(), List.of());
                } else {
                    effects = leftToOthers.isPresent() ? removeLater(queue) : removeNow(queue);
                }
            }
        }
        effects.run();
    }

    /** Reports a release signal, or that signals may have been missed. */
    void signalled(WaitQueue queue) {
        Effects effects;
        synchronized (this) {
            if (!exists(queue)) {
                return;
            }
            boolean isHeld = ownLeases.containsKey(queue.name);
            if (isHeld) {
                queue.pauses.signalledWhileHeldByThisManager(now());
            } else {
                queue.pauses.signalled(now());
            }
            queue.timeoutReason.released();
            // This runs on a thread of the backend, which must not close the subscription. So the timer removes the
            // queue.
            boolean isUnused = queue.isEmpty()
                    && !isHeld
                    && queue.headSchedule.timeToStayEmpty().isZero();
            effects = isUnused ? removeLater(queue) : Effects.wake(queue.first(), List.of());
        }
        effects.run();
    }

    /** Returns whether a queue has not been removed. */
    synchronized boolean exists(WaitQueue queue) {
        return queue.equals(queues.get(queue.name));
    }

    /** Reports a confirmed subscription. Closes it if its queue does not exist any more. */
    void subscribed(WaitQueue queue, Subscription subscription) {
        Effects effects = new Effects(List.of(), Optional.of(subscription));
        synchronized (this) {
            if (exists(queue)) {
                queue.subscribed(subscription, now());
                effects = Effects.wake(queue.first(), List.of());
            }
        }
        effects.run();
    }

    synchronized void notSubscribed(WaitQueue queue, SubscriptionState.State why) {
        queue.subscriptionState.ended(why);
    }

    public synchronized void inspected(WaitQueue queue, Holder holder, AttemptResult.Obstacle obstacle) {
        queue.timeoutReason.inspected(holder, obstacle);
    }

    /** Creates the exception for a waiter whose time is over. */
    public RuntimeException timeoutException(Waiter waiter) {
        return timeoutException(waiter, waiter.timeOfCall(now()));
    }

    /** Creates the exception with a given time of waiting. A call for a permit needs that, because other waiters queue on its behalf. */
    public synchronized RuntimeException timeoutException(Waiter waiter, Duration waited) {
        String name = waiter.slot().lockName().value();
        ActiveLease ownLease = ownLeases.get(waiter.name());
        if (ownLease != null) {
            String label = ownLease.request().label();
            Duration remaining = ownLease.state().remaining();
            // A lease that has only just ended is still being released. That is normal, so the message does not
            // suggest a stuck release.
            LockTimeoutException timeout = ownLease.state().hasEndedWithin(overtime.longestNanos())
                    ? new LockTimeoutException(name, waited, Optional.empty(), Optional.of(label))
                    : LockTimeoutException.ofOwnLock(name, waited, remaining, label);
            long grantsAhead =
                    queueOf(waiter).map(queue -> queue.grantsAhead(waiter)).orElse(0L);
            return TimeoutReason.afterOwnCalls(timeout, grantsAhead);
        }
        return queueOf(waiter)
                .map(queue -> queue.timeoutException(waiter, waited))
                .orElseGet(() -> new LockTimeoutException(name, waited, Optional.empty(), Optional.empty()));
    }

    /** Returns whether the wait can end at its deadline, because no acquire request or hand-over for the waiter is in flight. */
    public synchronized boolean mayTimeOut(Waiter waiter) {
        return queueOf(waiter)
                .filter(queue -> !queue.isAsking(waiter) && !WaitQueue.awaitsHandover(waiter, now()))
                .isPresent();
    }

    /** The number of locks that calls wait for. For tests. */
    public synchronized int size() {
        return queues.size();
    }

    private synchronized Optional<WaitQueue> queueOf(Waiter waiter) {
        boolean isQueued = waiter.state == State.QUEUED || waiter.state == State.HANDOVER_PENDING;
        return isQueued ? Optional.ofNullable(queues.get(waiter.name())) : Optional.empty();
    }

    /** Logs a failure instead of throwing it, because it must not make a call fail that has a lease. */
    private static void close(Subscription subscription) {
        BestEffort.isolate(Level.DEBUG, "closing a subscription failed", subscription::close);
    }

    private long now() {
        return clock.nanoTime();
    }
}
