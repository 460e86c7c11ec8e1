// SPDX-License-Identifier: Apache-2.0
package io.polylock.redisson.internal.signal;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.engine.internal.support.RecentValues;
import io.polylock.engine.internal.support.SafeLog;
import io.polylock.redisson.internal.client.RedissonErrors;
import io.polylock.redisson.internal.client.RedissonInternals;
import io.polylock.redisson.internal.execution.ScriptExecutor;
import io.polylock.redisson.internal.script.ReplyParser;
import io.polylock.redisson.internal.script.ScriptCalls;
import io.polylock.redissupport.internal.OneTimeLog;
import io.polylock.spi.Deadline;
import io.polylock.spi.LockName;
import io.polylock.spi.LockRequest;
import io.polylock.spi.ReleaseSignals;
import io.polylock.spi.support.BackendThreads;
import io.polylock.spi.support.SignalListeners.Subscriber;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.function.ToLongFunction;

/**
 * Release signals on the channels that {@code RLock}s use, so that each kind of lock wakes the other. Keeps one
 * {@link ReleaseChannel} for each lock that has subscribers. Thread-safe.
 */
public final class RedissonReleaseSignals implements ReleaseSignals, AutoCloseable {

    /** The backend leaves one of this many subscriptions of a client to the application. */
    private static final int RESERVED_ONE_OF = 5;

    /** Few, because each attempt opens a connection if the server is down. */
    private static final int MOST_ATTEMPTS = 5;

    private static final Duration TIME_TO_ASK = Duration.ofMillis(10);

    private final RedissonInternals internals;
    private final RecentValues<Boolean> foreignHolders = new RecentValues<>();
    private final ScriptCalls calls;
    private final ScriptExecutor executor;
    private final ChannelPermission permission;
    private final BackendThreads threads;
    private final OneTimeLog log = new OneTimeLog();

    /** Has the number of other clients that received each release. */
    private final RecentValues<Long> contendedReleases = new RecentValues<>();

    /** The server may still count these among the receivers of a release. */
    private final RecentValues<Long> endingSubscriptions = new RecentValues<>();

    /** Changed inside the monitor, which a release does not enter. */
    private final Map<String, ReleaseChannel> channels = new ConcurrentHashMap<>();

    public RedissonReleaseSignals(
            RedissonInternals internals, ScriptCalls calls, ScriptExecutor executor, BackendThreads threads) {
        this.internals = internals;
        this.calls = calls;
        this.executor = executor;
        this.threads = threads;
        this.permission = new ChannelPermission(calls, executor);
    }

    @Override
    public Subscription watch(LockName name, SignalListener listener, Duration answerWithin) {
        Objects.requireNonNull(listener, "listener");
        Deadline deadline = Deadline.in(answerWithin);
        executor.connect(deadline);
        permission.require(name, deadline);
        long capacity = internals.subscriptionCapacity();
        String channelName = calls.channel(name);
        ReleaseChannel channel;
        Subscriber subscriber;
        synchronized (this) {
            executor.requireOpen();
            if (!channels.containsKey(channelName)) {
                requireRoom(capacity - capacity / RESERVED_ONE_OF);
            }
            long ahead = contendedReleases.get(name).orElse(0L);
            channel = channels.computeIfAbsent(
                    channelName, absent -> new ReleaseChannel(internals, threads, absent, ahead));
            subscriber = channel.add(listener);
        }
        try {
            subscribe(channel, deadline);
        } catch (RuntimeException | Error e) {
            remove(name, channel, subscriber);
            throw e;
        }
        return () -> remove(name, channel, subscriber);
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
        return contendedReleases.get(name).map(_ -> TIME_TO_ASK);
    }

    /** A subscription beyond its limit would wait inside Redisson, and hold back those to other channels. */
    @GuardedBy("this")
    private void requireRoom(long limit) {
        if (channels.size() < limit) {
            return;
        }
        String message = executor.serverName() + " has release signals for " + limit
                + " locks at a time, and further locks are polled; raise subscriptionsPerConnection";
        log.warn(message);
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
                if (!RedissonErrors.isWithoutConnection(e.getCause())) {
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
        synchronized (this) {
            if (!channel.remove(subscriber) || !channels.remove(channel.name(), channel)) {
                return;
            }
            endingSubscriptions.set(name, Optional.of(1L));
        }
        channel.end();
    }

    /** To be called before a release is sent. The result takes the reply, like that of {@link ReleaseChannel#beginRelease}. */
    public Consumer<Object> beginRelease(LockRequest request) {
        if (request.isRead()) {
            return _ -> {}; // the end of a group is signalled to all clients, also to this one
        }
        LockName name = request.name();
        String channelName = calls.channel(name);
        Optional<ReleaseChannel> channel = Optional.ofNullable(channels.get(channelName));
        ToLongFunction<Object> otherClients = channel.map(ReleaseChannel::beginRelease)
                .orElse(reply -> ReplyParser.receivers(reply)
                        - endingSubscriptions.get(name).orElse(0L));
        return reply -> contendedReleases.set(
                name, Optional.of(otherClients.applyAsLong(reply)).filter(others -> others > 0));
    }

    /** Publishes the signal of a script, if the script could not. */
    public void publishSeparately(LockName name) {
        if (!calls.needsSeparateSignal(name)) {
            return;
        }
        internals.channel(calls.channel(name)).publishAsync(0L).whenComplete((_, failure) -> {
            if (failure != null) {
                SafeLog.log(
                        Level.DEBUG,
                        "a release signal could not be published; waiting managers poll the lock",
                        failure);
            }
        });
    }

    /** Ends all subscriptions. The executor must be closed already, so that no further one begins. */
    @Override
    public void close() {
        List<ReleaseChannel> all;
        synchronized (this) {
            all = List.copyOf(channels.values());
            channels.clear();
        }
        all.forEach(ReleaseChannel::end);
    }
}
