// SPDX-License-Identifier: Apache-2.0
package io.polylock.engine.internal.support;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.polylock.spi.ReleaseSignals.SignalListener;
import java.lang.System.Logger.Level;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Predicate;

/**
 * The subscribers of a backend for the releases of locks, and whether each lock has a pending signal: one that no request for the
 * lock has followed. Another client must get a pending signal when the last subscriber leaves, because the store notified no other client.
 * Thread-safe.
 */
public final class SignalSubscriptions {

    @GuardedBy("this")
    private final Map<String, LockState> locks = new HashMap<>();

    @GuardedBy("this")
    private long signals;

    /** One subscription. Compared by identity, because a listener may subscribe twice. */
    public static final class Subscriber {

        private final String lock;
        private final SignalListener listener;
        private volatile boolean ended;

        private Subscriber(String lock, SignalListener listener) {
            this.lock = lock;
            this.listener = listener;
        }

        public String lock() {
            return lock;
        }

        /** Calls the listener unless the subscription has ended. An exception of the listener is logged. */
        public void deliver(Consumer<SignalListener> signal) {
            if (ended) {
                return;
            }
            BestEffort.isolate(
                    Level.WARNING, "a listener for the release of a lock failed", () -> signal.accept(listener));
        }
    }

    /** Signals are numbered across all locks, so that a late answer does not count for a subscription that began after its request. */
    private static final class LockState {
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

    /** The remaining subscribers of a lock after {@link #remove}. */
    public enum Remaining {
        /** The lock has other subscribers, or the subscription had ended before. */
        OTHERS,
        /** The lock has no subscriber any more. */
        NONE,
        /** The lock has no subscriber any more, and its last signal is pending: another client must get it. */
        PENDING_SIGNAL
    }

    public SignalSubscriptions() {}

    public synchronized Subscriber add(String lock, SignalListener listener) {
        Subscriber subscriber = new Subscriber(lock, listener);
        locks.computeIfAbsent(lock, _ -> new LockState()).subscribers.add(subscriber);
        return subscriber;
    }

    public synchronized Remaining remove(Subscriber subscriber) {
        subscriber.ended = true;
        LockState state = locks.get(subscriber.lock);
        if (state == null || !state.subscribers.remove(subscriber) || !state.subscribers.isEmpty()) {
            return Remaining.OTHERS;
        }
        locks.remove(subscriber.lock);
        return state.isPending() ? Remaining.PENDING_SIGNAL : Remaining.NONE;
    }

    /** Tells the subscribers of a lock that it may be free. Returns false if there are none. */
    public boolean released(String lock) {
        List<Subscriber> subscribers;
        synchronized (this) {
            LockState state = locks.get(lock);
            if (state == null) {
                return false;
            }
            state.lastSignal = ++signals;
            subscribers = List.copyOf(state.subscribers);
        }
        subscribers.forEach(each -> each.deliver(SignalListener::released));
        return true;
    }

    /** The same for a release for which no other client waited, so that there is no signal to pass on. */
    public void releasedForOwnCalls(String lock) {
        List<Subscriber> subscribers;
        synchronized (this) {
            LockState state = locks.get(lock);
            subscribers = state == null ? List.of() : List.copyOf(state.subscribers);
        }
        subscribers.forEach(each -> each.deliver(SignalListener::released));
    }

    /** Tells the subscribers of some locks that signals may have been missed. */
    public void gap(Predicate<String> affected) {
        List<Subscriber> subscribers = new ArrayList<>();
        synchronized (this) {
            locks.forEach((lock, state) -> {
                if (affected.test(lock)) {
                    subscribers.addAll(state.subscribers);
                }
            });
        }
        subscribers.forEach(each -> each.deliver(SignalListener::gap));
    }

    public synchronized boolean isEmpty() {
        return locks.isEmpty();
    }

    /** The locks that have subscribers. */
    public synchronized Set<String> locks() {
        return Set.copyOf(locks.keySet());
    }

    /** To be read before a request for a lock is sent. Empty if the lock has no subscriber. */
    public synchronized Optional<SignalMark> mark(String lock) {
        return Optional.ofNullable(locks.get(lock)).map(state -> new SignalMark(state.lastSignal, state.isPending()));
    }

    /** Marks the signals up to a position as followed by a request. */
    public synchronized void answered(String lock, SignalMark before) {
        LockState state = locks.get(lock);
        if (state != null) {
            state.lastAnswered = Math.max(state.lastAnswered, before.lastSignal);
        }
    }
}
