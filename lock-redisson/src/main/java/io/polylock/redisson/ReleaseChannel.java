// SPDX-License-Identifier: Apache-2.0
package io.polylock.redisson;

import io.polylock.internal.support.SafeLog;
import io.polylock.internal.support.SignalSubscriptions;
import io.polylock.spi.ReleaseSignals.SignalListener;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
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
final class ReleaseChannel {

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
    private final ScheduledExecutorService timer;
    private final AtomicReference<Optional<Future<?>>> delayedSignal = new AtomicReference<>(Optional.empty());
    private final SignalSubscriptions subscribers = new SignalSubscriptions();

    // guarded by this; the last one is the current one
    private final List<TopicSubscription> subscriptions = new ArrayList<>();
    private boolean ended;

    /** @param ahead the number of clients that waited when this one released the lock a moment ago */
    ReleaseChannel(RedissonInternals internals, ScheduledExecutorService timer, String name, long ahead) {
        this.timer = timer;
        this.signalDelay = new SignalDelay(ahead);
        this.internals = internals;
        this.name = name;
        this.topic = internals.channel(name);
    }

    String name() {
        return name;
    }

    SignalSubscriptions.Subscriber add(SignalListener listener) {
        return subscribers.add(name, listener);
    }

    /** Returns true if no subscriber is left. */
    boolean remove(SignalSubscriptions.Subscriber subscriber) {
        return subscribers.remove(subscriber) != SignalSubscriptions.Remaining.OTHERS;
    }

    /** Subscribes, unless that has been done. Completes when the server has confirmed the subscription. */
    CompletableFuture<Void> subscribe() {
        Optional<TopicSubscription> added = Optional.empty();
        TopicSubscription current;
        synchronized (this) {
            if (subscriptions.isEmpty() || current().confirmed.isCompletedExceptionally()) {
                subscriptions.add(new TopicSubscription());
                added = Optional.of(current());
            }
            current = current();
        }
        added.ifPresent(TopicSubscription::begin);
        return current.confirmed.copy();
    }

    /**
     * To be called before a release of this client is sent. Its message is a signal to the own subscribers only if no other client has
     * received it. Otherwise the lock is left to the other clients for the {@link SignalDelay}.
     *
     * @return takes the reply, or {@link ScriptExecutor#NOTHING} after a failure, and returns the number of other waiting clients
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
        try {
            replaceDelayedSignal(
                    Optional.of(timer.schedule(() -> subscribers.released(name), millis, TimeUnit.MILLISECONDS)));
        } catch (RejectedExecutionException | OutOfMemoryError closedOrNoThread) {
            subscribers.released(name);
        }
    }

    private void replaceDelayedSignal(Optional<Future<?>> next) {
        delayedSignal.getAndSet(next).ifPresent(earlier -> earlier.cancel(false));
    }

    void end() {
        List<TopicSubscription> all;
        synchronized (this) {
            ended = true;
            all = List.copyOf(subscriptions);
        }
        all.forEach(TopicSubscription::end);
    }

    private TopicSubscription current() {
        return subscriptions.get(subscriptions.size() - 1);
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
            if (!isCurrent(cancelled)) {
                return;
            }
            subscriptions.add(next);
            if (subscriptions.size() > MOST_SUBSCRIPTIONS) {
                subscriptions.remove(0);
            }
        }
        Future<?> unused = next.confirmed.whenComplete((done, failure) -> {
            if (failure == null) {
                cancelled.end(); // Redisson may have restored it in the meantime
                reportGap();
            } else {
                internals.runAfter(AFTER_FAILURE, () -> replace(next));
            }
        });
        next.begin();
    }

    private void reportGap() {
        ownReleases.clear();
        subscribers.gap(lock -> true);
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
            internals.runAfter(AFTER_CANCELLATION, () -> replace(this));
        }

        void begin() {
            try {
                // the status listener comes first, so that a cancellation between the two is noticed
                Future<?> unused = topic.addListenerAsync((StatusListener) this)
                        .thenCompose(this::addMessageListener)
                        .toCompletableFuture()
                        .whenComplete(this::completed);
            } catch (RuntimeException e) {
                confirmed.completeExceptionally(e);
            }
        }

        private CompletionStage<Integer> addMessageListener(Integer id) {
            statusListenerId = id;
            return topic.addListenerAsync(Long.class, this);
        }

        private void completed(@Nullable Integer id, @Nullable Throwable failure) {
            if (id == null) {
                end();
                confirmed.completeExceptionally(
                        failure == null ? new IllegalStateException("no subscription") : failure);
                return;
            }
            messageListenerId = id;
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
            try {
                Future<?> unused = topic.removeListenerAsync(messageListenerId, statusListenerId);
            } catch (RuntimeException e) {
                SafeLog.log(Level.DEBUG, "a subscription could not be ended", e);
            }
        }
    }
}
