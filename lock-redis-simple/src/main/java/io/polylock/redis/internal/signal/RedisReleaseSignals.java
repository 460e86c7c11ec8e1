// SPDX-License-Identifier: Apache-2.0
package io.polylock.redis.internal.signal;

import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.engine.internal.support.BestEffort;
import io.polylock.engine.internal.support.RecentValues;
import io.polylock.redis.internal.execution.ClosableScriptExecutor;
import io.polylock.redis.internal.execution.QueueKind;
import io.polylock.redis.internal.script.QueuePosition;
import io.polylock.redis.internal.script.RedisKeys;
import io.polylock.redis.internal.script.ReplyParser;
import io.polylock.redis.internal.script.ScriptCalls;
import io.polylock.spi.Deadline;
import io.polylock.spi.LockName;
import io.polylock.spi.ReleaseSignals;
import io.polylock.spi.support.BackendThreads;
import io.polylock.spi.support.SignalListeners;
import io.polylock.spi.support.SignalListeners.Remaining;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * Tells waiting calls that a lock was released. The backend adds its channel to the waiting list of each lock that its calls wait
 * for. A release takes the first channel off the list and publishes the key of the lock there, so that it wakes one backend, and
 * the backends take turns. Thread-safe.
 */
public final class RedisReleaseSignals implements ReleaseSignals, AutoCloseable {

    private static final Duration PASS_ON_TIME_LIMIT = Duration.ofSeconds(2);
    private static final Duration TIME_TO_ASK = Duration.ofMillis(10);

    private final RedisKeys keys;
    private final RecentValues<Boolean> foreignHolders = new RecentValues<>();
    private final ScriptCalls calls;
    private final ReplyParser replies;
    private final ClosableScriptExecutor executor;
    private final SignalListeners subscriptions = new SignalListeners();
    private final RecentValues<Duration> contendedReleases = new RecentValues<>();
    private final SignalContext context;
    private final SignalSubscriber subscriber;

    /**
     * Creates the feature without connecting.
     *
     * @param factory creates the subscriber
     */
    public RedisReleaseSignals(
            BackendThreads threads,
            RedisKeys keys,
            ClosableScriptExecutor executor,
            Function<SignalContext, SignalSubscriber> factory) {
        this.keys = keys;
        this.calls = new ScriptCalls(keys);
        this.replies = new ReplyParser(keys);
        this.executor = executor;
        this.context = new SignalContext(
                threads, "polylock:" + UUID.randomUUID(), SignalContext.Timeouts.DEFAULT, new MessageListener());
        this.subscriber = factory.apply(context);
        executor.unchecked().setLossListener(subscriber::suspect);
    }

    @Override
    public Subscription watch(LockName name, SignalListener listener, Duration answerWithin) {
        Objects.requireNonNull(listener, "listener");
        Deadline deadline = Deadline.in(answerWithin);
        String lock = keys.lock(name);
        SignalListeners.Subscriber subscription = subscriptions.subscribe(lock, listener);

        try {
            subscriber.subscribe(lock, deadline);
            Object reply = executor.run(calls.watch(name, subscriber.channel(lock)), QueueKind.ACQUIRE, deadline);
            if (replies.isFree(reply, name, executor.serverName())) {
                context.execute(() -> subscription.deliver(SignalListener::released));
            }

            return () -> end(name, subscription);
        } catch (RuntimeException | Error e) {
            end(name, subscription);
            throw e;
        }
    }

    @Override
    public boolean hasForeignHolder(LockName name) {
        return foreignHolders.get(name).isPresent();
    }

    /** Records that a request has found the lock held by another program. */
    public void foreignHolderSeen(LockName name) {
        foreignHolders.set(name, Optional.of(true));
    }

    @Override
    public Optional<Duration> leftToOthers(LockName name) {
        return contendedReleases.get(name);
    }

    @Override
    public boolean passOn(LockName name, Duration answerWithin) {
        return executor.run(calls.passOn(name), QueueKind.ACQUIRE, Deadline.in(answerWithin))
                .equals(1L);
    }

    /** Records a release. The channel that it has signalled may be one of this backend, whose entry has stayed in the list. */
    public void released(LockName name, Optional<String> signalledChannel) {
        contendedReleases.set(
                name,
                signalledChannel
                        .filter(channel -> !channel.startsWith(context.channel()))
                        .map(_ -> TIME_TO_ASK));
    }

    /** The entry of this backend in the waiting list of a lock, or empty if none of its calls waits for the lock. */
    public Optional<QueuePosition> queuePosition(LockName name) {
        if (subscriptions.isEmpty()) {
            return Optional.empty();
        }
        String lock = keys.lock(name);
        return subscriptions.mark(lock).map(signals -> new QueuePosition(lock, subscriber.channel(lock), signals));
    }

    /**
     * Marks the signals up to a position as used, after the reply to a request that was sent at this position. An unused signal
     * is passed on to another backend when the last call stops waiting.
     */
    public void answered(QueuePosition position) {
        subscriptions.answered(position.lock(), position.signals());
    }

    /** Ends the subscriptions. Signals that are being passed on still reach their backends. */
    @Override
    public void close() {
        subscriber.close();
    }

    private void end(LockName name, SignalListeners.Subscriber subscription) {
        if (subscriptions.remove(subscription) == Remaining.PENDING_SIGNAL) {
            passOnInBackground(name);
        }
    }

    /** Signals another backend, unless the lock was acquired in the meantime. */
    private void passOnInBackground(LockName name) {
        Deadline deadline = Deadline.in(PASS_ON_TIME_LIMIT);
        context.execute(() -> BestEffort.run(
                "a release signal was not passed on; the waiting managers will poll",
                () -> executor.unchecked().run(calls.passOn(name), QueueKind.HOLDER, deadline)));
    }

    private final class MessageListener implements SignalSubscriber.Listener {

        @Override
        public void released(String lock) {
            if (!subscriptions.released(lock)) {
                keys.nameAt(lock).ifPresent(RedisReleaseSignals.this::passOnInBackground);
            }
        }

        @Override
        public void gap(Predicate<String> locks) {
            subscriptions.gap(locks);
        }

        @Override
        public boolean isUnsubscribed(String channel, Deadline deadline) {
            try {
                return executor.run(calls.probeChannel(channel), QueueKind.ACQUIRE, deadline)
                        .equals(0L);
            } catch (LockBackendException e) {
                if (e.outcome() != Outcome.REFUSED) {
                    subscriber.suspect(); // repeats the check, because a failover may be in progress
                }
                return false;
            }
        }

        @Override
        public Set<String> waitedFor() {
            return subscriptions.locks();
        }
    }
}
