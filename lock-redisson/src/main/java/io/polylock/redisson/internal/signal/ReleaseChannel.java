// SPDX-License-Identifier: Apache-2.0
package io.polylock.redisson.internal.signal;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.polylock.engine.internal.support.BestEffort;
import io.polylock.engine.internal.support.Futures;
import io.polylock.redisson.internal.client.RedissonInternals;
import io.polylock.redisson.internal.script.ReplyParser;
import io.polylock.redissupport.internal.ReplyValues;
import io.polylock.spi.LockClock;
import io.polylock.spi.ReleaseSignals.SignalListener;
import io.polylock.spi.support.BackendThreads;
import io.polylock.spi.support.SignalListeners;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;
import org.redisson.api.RTopic;
import org.redisson.api.listener.MessageListener;
import org.redisson.api.listener.StatusListener;

/**
 * The release channel of one lock: one subscription at Redisson, shared by all subscribers of this backend. Thread-safe.
 *
 * <p>Redisson cancels the subscription when the last waiter of an {@code RLock} of the same client and name leaves, and when it
 * moves the subscription to another server. The channel then subscribes again, and reports a gap to its subscribers.
 */
public final class ReleaseChannel {

    /** The pause before the next attempt after subscribing has failed. */
    private static final Duration AFTER_FAILURE = Duration.ofSeconds(1);

    /**
     * The pause after Redisson has cancelled a subscription. It may be moving all subscriptions, and one that begins in the
     * meantime can leave the channel locked inside Redisson for ever.
     */
    private static final Duration AFTER_CANCELLATION = Duration.ofMillis(50);

    /** How many subscriptions are ended with the channel. Redisson may restore former ones. */
    private static final int MOST_SUBSCRIPTIONS = 8;

    /**
     * After this time a missing message of an own release is lost. Until then the message of another client may be taken for
     * it.
     */
    private static final Duration LONGEST_DELAY = Duration.ofMillis(100);

    /** How many listeners Redisson counts for one {@link TopicSubscription}. */
    private static final int LISTENERS = 2;

    private final RedissonInternals internals;
    private final String name;
    private final RTopic topic;
    private final OwnReleaseFilter ownReleases = new OwnReleaseFilter(LONGEST_DELAY);
    private final SignalDelay signalDelay;
    private final BackendThreads threads;
    private final AtomicReference<Optional<LockClock.Scheduled>> delayedSignal =
            new AtomicReference<>(Optional.empty());
    private final SignalListeners subscribers = new SignalListeners();

    /** The last one is the current one. */
    @GuardedBy("this")
    private final List<TopicSubscription> subscriptions = new ArrayList<>();

    @GuardedBy("this")
    private boolean ended;

    /** @param ahead the number of clients that waited when this one released the lock a moment ago */
    ReleaseChannel(RedissonInternals internals, BackendThreads threads, String name, long ahead) {
        this.threads = threads;
        this.signalDelay = new SignalDelay(ahead);
        this.internals = internals;
        this.name = name;
        this.topic = internals.channel(name);
    }

    String name() {
        return name;
    }

    SignalListeners.Subscriber add(SignalListener listener) {
        return subscribers.subscribe(name, listener);
    }

    /** Returns true if no subscriber is left. */
    boolean remove(SignalListeners.Subscriber subscriber) {
        return subscribers.remove(subscriber) != SignalListeners.Remaining.OTHERS;
    }

    /** Subscribes, unless that has been done. Completes when the server has confirmed the subscription. */
    CompletableFuture<Void> subscribe() {
        TopicSubscription next = new TopicSubscription();
        synchronized (this) {
            if (!subscriptions.isEmpty() && !current().confirmed.isCompletedExceptionally()) {
                return current().confirmed.copy();
            }
            subscriptions.add(next);
        }
        next.begin();
        return next.confirmed.copy();
    }

    /**
     * To be called before a release of this client is sent. Its message is a signal to the own subscribers only if no other client has
     * received it. Otherwise the lock is left to the other clients for the {@link SignalDelay}.
     *
     * @return takes the reply, or {@link ReplyValues#NOTHING} after a failure, and returns the number of other waiting clients
     */
    ToLongFunction<Object> beginRelease() {
        if (!isConfirmed()) {
            return this::otherReceivers; // the message may not arrive here, so it must not be expected
        }
        OwnReleaseFilter.OwnRelease release = ownReleases.expect();
        return reply -> {
            long others = otherReceivers(reply);
            long delay = signalDelay.released(others);
            if (others > 0) {
                release.answered();
                signalAfter(delay);
            } else if (release.cancel()) {
                signalAfter(0);
            }
            return others;
        };
    }

    /**
     * The number of other clients that received the message of a release. Other backends with the same Redisson client count as
     * one, because the server sees one subscriber. Clients on another server are not counted.
     */
    private long otherReceivers(Object reply) {
        long clients = ReplyParser.receivers(reply);
        return clients == 1 && topic.countListeners() > LISTENERS ? 1 : Math.max(0, clients - 1);
    }

    /**
     * Replaces an earlier signal that is still delayed. Each release does that in every waiting manager, and a task of Redisson's
     * event loops would wake three threads for it.
     */
    private void signalAfter(long millis) {
        Optional<LockClock.Scheduled> signal =
                threads.after(Duration.ofMillis(millis), () -> subscribers.released(name));
        replaceDelayedSignal(signal);
        if (signal.isEmpty()) {
            subscribers.released(name);
        }
    }

    private void replaceDelayedSignal(Optional<LockClock.Scheduled> next) {
        delayedSignal.getAndSet(next).ifPresent(LockClock.Scheduled::cancel);
    }

    void end() {
        List<TopicSubscription> all;
        synchronized (this) {
            ended = true;
            all = List.copyOf(subscriptions);
        }
        all.forEach(TopicSubscription::end);
    }

    @GuardedBy("this")
    private TopicSubscription current() {
        return subscriptions.getLast();
    }

    private synchronized boolean isConfirmed() {
        return !subscriptions.isEmpty()
                && current().confirmed.isDone()
                && !current().confirmed.isCompletedExceptionally();
    }

    private synchronized boolean isCurrent(TopicSubscription subscription) {
        return !ended && current() == subscription;
    }

    /** Replaces a subscription that Redisson has cancelled, unless that has been done. */
    private void replace(TopicSubscription cancelled) {
        TopicSubscription next = new TopicSubscription();
        synchronized (this) {
            if (!isCurrent(cancelled) || internals.isShutDown()) {
                return;
            }
            subscriptions.add(next);
            if (subscriptions.size() > MOST_SUBSCRIPTIONS) {
                subscriptions.removeFirst();
            }
        }
        Future<?> _ = next.confirmed.whenComplete((_, failure) -> {
            if (failure == null) {
                cancelled.end(); // Redisson may have restored it in the meantime
                reportGap();
            } else {
                threads.after(AFTER_FAILURE, () -> replace(next));
            }
        });
        next.begin();
    }

    private void reportGap() {
        ownReleases.clear();
        subscribers.gap();
    }

    /** One subscription at Redisson. A former one ends itself if it receives something. */
    private final class TopicSubscription implements MessageListener<Long>, StatusListener {

        private final CompletableFuture<Void> confirmed = new CompletableFuture<>();
        private volatile int messageListenerId;
        private volatile int statusListenerId;

        @Override
        public void onMessage(CharSequence channel, Long message) {
            if (!isCurrent(this)) {
                end();
            } else if (!ownReleases.matchNext()) {
                long delay = signalDelay.nextMillis();
                if (delay == 0) {
                    replaceDelayedSignal(Optional.empty());
                    subscribers.released(name);
                } else {
                    signalAfter(delay);
                }
            }
        }

        /** Called after the first subscription, and each time when a broken connection was replaced. */
        @Override
        public void onSubscribe(String channel) {
            if (!isCurrent(this)) {
                end();
            } else if (confirmed.isDone()) {
                reportGap();
            }
        }

        @Override
        public void onUnsubscribe(String channel) {
            threads.after(AFTER_CANCELLATION, () -> replace(this));
        }

        void begin() {
            // the status listener comes first, so that a cancellation between the two is noticed
            Future<?> _ = Futures.started(
                            () -> topic.addListenerAsync((StatusListener) this).thenCompose(this::addMessageListener))
                    .whenComplete((_, failure) -> completed(failure));
        }

        private CompletionStage<Void> addMessageListener(Integer statusId) {
            statusListenerId = statusId;
            return topic.addListenerAsync(Long.class, this).thenAccept(id -> messageListenerId = id);
        }

        private void completed(@Nullable Throwable failure) {
            if (failure != null) {
                end();
                confirmed.completeExceptionally(failure);
                return;
            }
            confirmed.complete(null);
            if (!isCurrent(this)) {
                end();
            }
        }

        /**
         * Does nothing if the subscription has ended. Removes the listeners by their ids, because removing them by reference
         * fails if there is none, and leaves the channel locked inside Redisson.
         */
        void end() {
            BestEffort.run("a subscription could not be ended", () -> {
                var _ = topic.removeListenerAsync(messageListenerId, statusListenerId);
            });
        }
    }
}
