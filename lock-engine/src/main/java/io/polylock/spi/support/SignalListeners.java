// SPDX-License-Identifier: Apache-2.0
package io.polylock.spi.support;

import io.polylock.engine.internal.support.BestEffort;
import io.polylock.engine.internal.support.RecentValues;
import io.polylock.spi.LockName;
import io.polylock.spi.ReleaseSignals;
import io.polylock.spi.ReleaseSignals.SignalListener;
import io.polylock.spi.ReleaseSignals.Subscription;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.function.Predicate;

/**
 * The subscriptions of a backend with {@link ReleaseSignals}. The backend calls {@link #add} for each subscription, and reports what the
 * store sends with {@link #released} and {@link #gap()}. An exception of a listener is logged, and does not reach the backend. Thread-safe.
 *
 * <p>Some stores signal a release to only one client. A signal is <em>pending</em> until that client asks for the lock. If its last
 * subscriber leaves before, the backend must pass the signal on. Such a backend uses {@link #subscribe} and {@link #remove}, and reports
 * its requests with {@link #mark} and {@link #answered}.
 */
public final class SignalListeners {

    private final RecentValues<Duration> leftToOthers = new RecentValues<>();

    /** Changed inside the monitor. A request for a lock without subscribers does not enter it. */
    private final Map<String, WatchedLock> locks = new ConcurrentHashMap<>();

    /** Signals are numbered across all locks, so that a late answer does not count for a subscription that began after its request. */
    private long signals;

    /** One subscription. Compared by identity, because a listener may subscribe twice. */
    public static final class Subscriber {

        private final String lock;
        private final SignalListener listener;
        private volatile boolean ended;

        private Subscriber(String lock, SignalListener listener) {
            this.lock = lock;
            this.listener = Objects.requireNonNull(listener, "listener");
        }

        /** Returns the name of the lock. */
        public String lock() {
            return lock;
        }

        /** Calls the listener unless the subscription has ended. */
        public void deliver(Consumer<SignalListener> signal) {
            if (!ended) {
                BestEffort.isolate(
                        Level.WARNING, "a listener for the release of a lock failed", () -> signal.accept(listener));
            }
        }
    }

    private static final class WatchedLock {
        private final List<Subscriber> subscribers = new ArrayList<>();
        private long lastSignal;
        private long lastAnswered;

        private boolean isPending() {
            return lastSignal > lastAnswered;
        }
    }

    /**
     * The signals of a lock when a request for it was sent.
     *
     * @param lastSignal the number of the last signal
     * @param pending whether no request has followed it
     */
    public record SignalMark(long lastSignal, boolean pending) {}

    /** What remains of a lock after {@link #remove}. */
    public enum Remaining {
        /** The lock has other subscribers, or the subscription had ended before. */
        OTHERS,
        /** The lock has no subscriber any more. */
        NONE,
        /** The lock has no subscriber any more, and its last signal is pending: another client must get it. */
        PENDING_SIGNAL
    }

    /** Creates an empty set of subscriptions. */
    public SignalListeners() {}

    /** Adds a subscription, also if the listener already has one, and returns the result for {@link ReleaseSignals#watch}. */
    public Subscription add(LockName name, SignalListener listener) {
        Subscriber subscriber = subscribe(name.value(), listener);
        return () -> remove(subscriber);
    }

    /** Adds a subscription that the backend ends itself, with {@link #remove}. */
    public synchronized Subscriber subscribe(String lock, SignalListener listener) {
        Subscriber subscriber = new Subscriber(lock, listener);
        locks.computeIfAbsent(lock, _ -> new WatchedLock()).subscribers.add(subscriber);
        return subscriber;
    }

    /** Ends a subscription. */
    public synchronized Remaining remove(Subscriber subscriber) {
        subscriber.ended = true;
        WatchedLock watched = locks.get(subscriber.lock);
        if (watched == null || !watched.subscribers.remove(subscriber) || !watched.subscribers.isEmpty()) {
            return Remaining.OTHERS;
        }
        locks.remove(subscriber.lock);
        return watched.isPending() ? Remaining.PENDING_SIGNAL : Remaining.NONE;
    }

    /** Tells the subscribers of the lock with this {@link LockName#value()} that it may be free. Returns false if there are none. */
    public boolean released(String lock) {
        List<Subscriber> subscribers;
        synchronized (this) {
            subscribers = subscribersOf(lock);
            if (!subscribers.isEmpty()) {
                Objects.requireNonNull(locks.get(lock)).lastSignal = ++signals;
            }
        }
        subscribers.forEach(each -> each.deliver(SignalListener::released));
        return !subscribers.isEmpty();
    }

    /** Reports a release for which no other client waited, so that its signal is never pending. */
    public void releasedForOwnCalls(String lock) {
        subscribersOf(lock).forEach(each -> each.deliver(SignalListener::released));
    }

    /** Tells all subscribers that signals may have been missed. */
    public void gap() {
        gap(_ -> true);
    }

    /** Tells the subscribers of some locks that signals may have been missed. */
    public void gap(Predicate<String> affected) {
        List<Subscriber> subscribers = new ArrayList<>();
        synchronized (this) {
            locks.keySet().stream().filter(affected).forEach(lock -> subscribers.addAll(subscribersOf(lock)));
        }
        subscribers.forEach(each -> each.deliver(SignalListener::gap));
    }

    private synchronized List<Subscriber> subscribersOf(String lock) {
        WatchedLock watched = locks.get(lock);
        return watched == null ? List.of() : List.copyOf(watched.subscribers);
    }

    /** Returns true if no lock has a subscription. */
    public boolean isEmpty() {
        return locks.isEmpty();
    }

    /** Returns true if a lock has a subscription, which means that a call of this client waits for it. */
    public boolean isWatched(LockName name) {
        return locks.containsKey(name.value());
    }

    /** Returns the locks that have subscriptions. */
    public synchronized Set<String> locks() {
        return Set.copyOf(locks.keySet());
    }

    /** Returns the signals of a lock before a request for it is sent; empty if the lock has no subscription. */
    public Optional<SignalMark> mark(String lock) {
        return locks.isEmpty()
                ? Optional.empty()
                : Optional.ofNullable(locks.get(lock)).map(this::markOf);
    }

    private synchronized SignalMark markOf(WatchedLock watched) {
        return new SignalMark(watched.lastSignal, watched.isPending());
    }

    /** Reports the answer to a request. The signals before its mark are no longer pending. */
    public synchronized void answered(String lock, SignalMark before) {
        WatchedLock watched = locks.get(lock);
        if (watched != null) {
            watched.lastAnswered = Math.max(watched.lastAnswered, before.lastSignal);
        }
    }

    /**
     * Keeps the result of a release of this client for half a second.
     *
     * @param name the name of the lock
     * @param time the time that another waiting client needs to ask for the lock; empty if none waited
     */
    public void leaveToOthers(LockName name, Optional<Duration> time) {
        leftToOthers.set(name, time);
    }

    /** Returns the result for {@link ReleaseSignals#leftToOthers}. */
    public Optional<Duration> leftToOthers(LockName name) {
        return leftToOthers.get(name);
    }
}
