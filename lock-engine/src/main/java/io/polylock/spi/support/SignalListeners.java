// SPDX-License-Identifier: Apache-2.0
package io.polylock.spi.support;

import io.polylock.engine.internal.support.RecentValues;
import io.polylock.engine.internal.support.SignalSubscriptions;
import io.polylock.spi.LockName;
import io.polylock.spi.ReleaseSignals;
import io.polylock.spi.ReleaseSignals.SignalListener;
import io.polylock.spi.ReleaseSignals.Subscription;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;

/**
 * The subscriptions of a backend with {@link ReleaseSignals}, which then only has to report what the store sends. An exception of a
 * listener is logged, and does not reach the backend. Thread-safe.
 */
public final class SignalListeners {

    private final SignalSubscriptions subscriptions = new SignalSubscriptions();
    private final RecentValues<Duration> leftToOthers = new RecentValues<>();

    /** Creates an empty set of subscriptions. */
    public SignalListeners() {}

    /**
     * Adds a subscription, also if the listener already has one.
     *
     * @param name the name of the lock
     * @param listener receives the signals until the subscription is closed
     * @return the result for {@link ReleaseSignals#watch}
     */
    public Subscription add(LockName name, SignalListener listener) {
        var subscriber = subscriptions.add(name.value(), Objects.requireNonNull(listener, "listener"));
        return () -> subscriptions.remove(subscriber);
    }

    /** Returns true if no lock has a subscription. */
    public boolean isEmpty() {
        return subscriptions.isEmpty();
    }

    /**
     * Returns true if a lock has a subscription, which means that a call of this client waits for it.
     *
     * @param name the name of the lock
     */
    public boolean isWatched(LockName name) {
        return subscriptions.mark(name.value()).isPresent();
    }

    /**
     * Calls {@link SignalListener#released} of each subscription to a lock.
     *
     * @param name the {@link LockName#value()} that the store has sent; any other text is ignored
     */
    public void released(String name) {
        subscriptions.releasedForOwnCalls(name);
    }

    /** Calls {@link SignalListener#gap} of all subscriptions. */
    public void gap() {
        subscriptions.gap(name -> true);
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

    /**
     * Returns the result for {@link ReleaseSignals#leftToOthers}.
     *
     * @param name the name of the lock
     */
    public Optional<Duration> leftToOthers(LockName name) {
        return leftToOthers.get(name);
    }
}
