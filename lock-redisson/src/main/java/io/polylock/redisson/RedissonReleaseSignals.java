// SPDX-License-Identifier: Apache-2.0
package io.polylock.redisson;

import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.internal.support.DaemonThreads;
import io.polylock.internal.support.RecentValues;
import io.polylock.internal.support.SafeLog;
import io.polylock.internal.support.SignalSubscriptions.Subscriber;
import io.polylock.spi.Deadline;
import io.polylock.spi.LockName;
import io.polylock.spi.ReleaseSignals;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.ToLongFunction;

/**
 * Release signals on the channels that {@code RLock}s use, so that each kind of lock wakes the other. Keeps one
 * {@link ReleaseChannel} for each lock that has subscribers. Thread-safe.
 */
final class RedissonReleaseSignals implements ReleaseSignals, AutoCloseable {

    /** The backend leaves one of this many subscriptions of a client to the application. */
    private static final int RESERVED_ONE_OF = 5;

    /** Few, because each attempt opens a connection if the server is down. */
    private static final int MOST_ATTEMPTS = 5;

    private static final Duration TIME_TO_ASK = Duration.ofMillis(10);

    private final RedissonInternals internals;
    private final ScriptCalls calls;
    private final ScriptExecutor executor;
    private final ChannelPermission permission;
    private final ScheduledExecutorService timer = DaemonThreads.timer("polylock-redisson-signals");
    private final AtomicBoolean warnedOfLimit = new AtomicBoolean();

    /** Has the number of other clients that received each release. */
    private final RecentValues<Long> contendedReleases = new RecentValues<>();

    /** The server may still count these among the receivers of a release. */
    private final RecentValues<Long> endingSubscriptions = new RecentValues<>();

    // guarded by channels
    private final Map<String, ReleaseChannel> channels = new HashMap<>();
    private boolean closed;

    RedissonReleaseSignals(RedissonInternals internals, ScriptCalls calls, ScriptExecutor executor) {
        this.internals = internals;
        this.calls = calls;
        this.executor = executor;
        this.permission = new ChannelPermission(calls, executor);
    }

    @Override
    public Subscription watch(LockName name, SignalListener listener, Duration answerWithin) {
        Objects.requireNonNull(listener, "listener");
        Deadline deadline = Deadline.in(answerWithin);
        executor.connect(deadline);
        permission.require(name, deadline);
        long capacity = internals.subscriptionCapacity();
        ReleaseChannel channel;
        Subscriber subscriber;
        synchronized (channels) {
            if (closed) {
                throw new IllegalStateException("the backend of " + executor.place() + " is closed");
            }
            if (!channels.containsKey(calls.channel(name))) {
                requireRoom(capacity - capacity / RESERVED_ONE_OF);
            }
            channel = channels.computeIfAbsent(
                    calls.channel(name),
                    absent -> new ReleaseChannel(
                            internals,
                            timer,
                            absent,
                            contendedReleases.get(name).orElse(0L)));
            subscriber = channel.add(listener);
        }
        boolean confirmed = false;
        try {
            subscribe(channel, deadline);
            confirmed = true;
            return () -> remove(name, channel, subscriber);
        } finally {
            if (!confirmed) {
                remove(name, channel, subscriber);
            }
        }
    }

    @Override
    public Optional<Duration> leftToOthers(LockName name) {
        return contendedReleases.get(name).map(others -> TIME_TO_ASK);
    }

    /** A subscription beyond its limit would wait inside Redisson, and hold back those to other channels. */
    private void requireRoom(long limit) {
        if (channels.size() < limit) {
            return;
        }
        String message = executor.place() + " has release signals for " + limit
                + " locks at a time, and further locks are polled; raise subscriptionsPerConnection";
        if (warnedOfLimit.compareAndSet(false, true)) {
            SafeLog.log(Level.WARNING, message);
        }
        throw new LockBackendException(Outcome.NOT_APPLIED, message);
    }

    /**
     * Tries again if Redisson has waited for a connection in vain. Subscriptions that begin at the same time each ask the pool
     * for a connection, although the one that the first of them got has room for all.
     */
    private void subscribe(ReleaseChannel channel, Deadline deadline) {
        for (int attempt = 1; ; attempt++) {
            try {
                executor.await(channel.subscribe(), deadline);
                return;
            } catch (LockBackendException e) {
                if (!RedissonErrors.foundNoConnection(e)) {
                    permission.subscriptionFailed();
                    throw e;
                }
                if (attempt == MOST_ATTEMPTS || deadline.hasPassed()) {
                    throw e;
                }
                executor.requireOpen();
            }
        }
    }

    private void remove(LockName name, ReleaseChannel channel, Subscriber subscriber) {
        synchronized (channels) {
            if (!channel.remove(subscriber) || !channels.remove(channel.name(), channel)) {
                return;
            }
            endingSubscriptions.set(name, Optional.of(1L));
        }
        channel.end();
    }

    /** To be called before a release is sent. The result takes the reply, like that of {@link ReleaseChannel#beginRelease}. */
    Consumer<Object> beginRelease(LockName name) {
        String channelName = calls.channel(name);
        Optional<ReleaseChannel> channel;
        synchronized (channels) {
            channel = Optional.ofNullable(channels.get(channelName));
        }
        ToLongFunction<Object> otherClients = channel.map(ReleaseChannel::beginRelease)
                .orElse(reply -> ReplyParser.receivers(reply)
                        - endingSubscriptions.get(name).orElse(0L));
        return reply -> contendedReleases.set(
                name, Optional.of(otherClients.applyAsLong(reply)).filter(others -> others > 0));
    }

    /** Publishes that a lock is free, if the script that freed it could not. */
    void publish(LockName name) {
        internals.channel(calls.channel(name)).publishAsync(0L).whenComplete((receivers, failure) -> {
            if (failure != null) {
                SafeLog.log(
                        Level.DEBUG,
                        "a release signal could not be published; waiting managers poll the lock",
                        failure);
            }
        });
    }

    @Override
    public void close() {
        List<ReleaseChannel> all;
        synchronized (channels) {
            closed = true;
            all = List.copyOf(channels.values());
            channels.clear();
        }
        all.forEach(ReleaseChannel::end);
        timer.shutdown();
    }
}
