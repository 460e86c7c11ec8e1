// SPDX-License-Identifier: Apache-2.0
package io.polylock.memory;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.polylock.spi.Acquisition;
import io.polylock.spi.ReleaseSignals.SignalListener;
import io.polylock.spi.ReleaseSignals.Subscription;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Supplier;

/**
 * The subscribers for the releases of locks. Each release notifies one of them, in turn. A subscriber that leaves before it has
 * asked for the lock passes its signal on. Thread-safe.
 */
final class MemorySignals {

    @GuardedBy("this")
    private final Map<String, Deque<Subscriber>> subscribers = new HashMap<>();

    /** Compared by identity, because a listener may subscribe twice. */
    private static final class Subscriber {
        private final Object client;
        private final SignalListener listener;
        private boolean signalPending;

        Subscriber(Object client, SignalListener listener) {
            this.client = client;
            this.listener = listener;
        }
    }

    synchronized Subscription subscribe(String name, Object client, SignalListener listener) {
        Subscriber subscriber = new Subscriber(client, listener);
        subscribers.computeIfAbsent(name, _ -> new ArrayDeque<>()).addLast(subscriber);
        return () -> unsubscribe(name, subscriber);
    }

    /**
     * Notifies the next subscriber. The client that released the lock is notified only if no other client has
     * subscribed.
     */
    @SuppressWarnings("ReferenceEquality")
    void released(String name, Object client) {
        Subscriber next;
        synchronized (this) {
            Deque<Subscriber> queue = queueOf(name);
            if (queue.isEmpty()) {
                return;
            }
            next = queue.stream()
                    .filter(subscriber -> subscriber.client != client)
                    .findFirst()
                    .orElseGet(queue::getFirst);
            queue.remove(next);
            queue.addLast(next);
            next.signalPending = true;
        }
        next.listener.released();
    }

    @SuppressWarnings("ReferenceEquality")
    synchronized boolean hasOtherThan(String name, Object client) {
        return queueOf(name).stream().anyMatch(subscriber -> subscriber.client != client);
    }

    /** Notifies all subscribers, and keeps their order. */
    void groupChanged(String name) {
        List<Subscriber> all;
        synchronized (this) {
            all = List.copyOf(queueOf(name));
        }
        all.forEach(subscriber -> subscriber.listener.released());
    }

    /** Runs the request of a client for a lock. If the client was notified but finds the lock taken, it is the next one again. */
    Acquisition ask(String name, Object client, Supplier<Acquisition> request) {
        List<Subscriber> notified = takePendingSignals(name, client);
        Acquisition answer = request.get();
        if (answer instanceof Acquisition.Contended) {
            notified.forEach(subscriber -> moveToFront(name, subscriber));
        }
        return answer;
    }

    @SuppressWarnings("ReferenceEquality")
    private synchronized List<Subscriber> takePendingSignals(String name, Object client) {
        List<Subscriber> notified = queueOf(name).stream()
                .filter(subscriber -> subscriber.client == client && subscriber.signalPending)
                .toList();
        notified.forEach(subscriber -> subscriber.signalPending = false);
        return notified;
    }

    private synchronized void moveToFront(String name, Subscriber subscriber) {
        if (queueOf(name).remove(subscriber)) {
            queueOf(name).addFirst(subscriber);
        }
    }

    private void unsubscribe(String name, Subscriber subscriber) {
        if (remove(name, subscriber)) {
            released(name, subscriber.client);
        }
    }

    /** Returns whether the subscriber had a pending signal. */
    private synchronized boolean remove(String name, Subscriber subscriber) {
        boolean wasSubscribed = queueOf(name).remove(subscriber);
        if (queueOf(name).isEmpty()) {
            subscribers.remove(name);
        }
        return wasSubscribed && subscriber.signalPending;
    }

    private synchronized Deque<Subscriber> queueOf(String name) {
        return Objects.requireNonNullElseGet(subscribers.get(name), ArrayDeque::new);
    }
}
