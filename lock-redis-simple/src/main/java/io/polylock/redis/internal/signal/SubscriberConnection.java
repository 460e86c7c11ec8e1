// SPDX-License-Identifier: Apache-2.0
package io.polylock.redis.internal.signal;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.polylock.engine.internal.support.Backoff;
import io.polylock.spi.Deadline;
import io.polylock.spi.LockClock.Scheduled;
import java.net.SocketTimeoutException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import redis.clients.jedis.JedisPubSub;

/**
 * Receives all release signals of a backend on one connection and one channel:
 *
 * <ol>
 *   <li>the first call that waits for a lock opens the connection, and a thread that reads from it;
 *   <li>while calls wait, a connection that has no traffic or is suspected is checked. It is closed if its server does not answer
 *       another SUBSCRIBE, or if the requests go to another server now;
 *   <li>a connection that broke is opened again after a pause, as long as calls wait. Their listeners are told about the gap.
 * </ol>
 *
 * <p>By default the check follows 45 s without traffic, and the server has 2 s to answer. Thread-safe.
 */
public final class SubscriberConnection implements SignalSubscriber {

    private final SubscriberTransport transport;
    private final SignalContext context;

    @GuardedBy("this")
    private Optional<Subscription> current = Optional.empty();

    @GuardedBy("this")
    private final Backoff backoff;

    @GuardedBy("this")
    private Scheduled reconnection = () -> {};

    @GuardedBy("this")
    private boolean hasGap;

    @GuardedBy("this")
    private boolean closed;

    public SubscriberConnection(SubscriberTransport transport, SignalContext context) {
        this.transport = transport;
        this.context = context;
        this.backoff = new Backoff(context.threads().clock());
    }

    /** The same channel for all locks. */
    @Override
    public String channel(String lock) {
        return context.channel();
    }

    /** Concurrent calls share one connection attempt. */
    @Override
    public void subscribe(String lock, Deadline deadline) {
        SignalSubscriber.await(open().confirmed, deadline, transport.serverName())
                .ifPresent(reason -> {
                    throw SignalSubscriber.failure(reason, transport.serverName());
                });
    }

    @Override
    public synchronized void suspect() {
        current.ifPresent(Subscription::suspect);
    }

    @Override
    public void close() {
        Optional<Subscription> last;
        synchronized (this) {
            closed = true;
            last = current;
        }
        last.ifPresent(Subscription::abort);
        transport.close();
    }

    private synchronized Subscription open() {
        if (closed) {
            throw new IllegalStateException("the connection for release signals is closed");
        }
        Subscription subscription = current.orElseGet(this::connect);
        subscription.startChecks();
        return subscription;
    }

    private synchronized Subscription connect() {
        Subscription subscription = new Subscription();
        context.after(context.timeouts().answer(), () -> {
            if (!subscription.confirmed.isDone()) {
                endSilent(subscription);
            }
        });
        context.startReader(() -> receive(subscription));
        current = Optional.of(subscription); // last, so that the next call tries again if no thread could be started
        return subscription;
    }

    private void receive(Subscription subscription) {
        try {
            transport.subscribe(
                    subscription,
                    context.channel(),
                    Deadline.in(context.timeouts().answer()),
                    subscription.abort::complete);
            ended(subscription, new IllegalStateException("the server ended the subscription"));
        } catch (RuntimeException | Error e) {
            ended(subscription, e);
        }
    }

    private void endSilent(Subscription subscription) {
        ended(subscription, new SocketTimeoutException("no answer in time"));
        subscription.abort();
    }

    private void ended(Subscription subscription, Throwable reason) {
        synchronized (this) {
            if (current.filter(subscription::equals).isEmpty()) {
                return;
            }
            current = Optional.empty();
            subscription.cancelCheck();
            if (subscription.isConfirmed()) {
                hasGap = true;
                backoff.reset();
            }
            if (!closed) {
                // calls may connect before the timer does, and fail: each failure replaces the timer
                // instead of adding one
                reconnection.cancel();
                reconnection = context.after(backoff.next(), this::reconnect);
            }
        }
        subscription.confirmed.completeExceptionally(reason);
    }

    private synchronized void reconnect() {
        if (closed || current.isPresent()) {
            return;
        }
        if (isNeeded()) {
            try {
                var _ = open();
            } catch (RuntimeException | Error noThread) {
                context.after(Backoff.LONGEST, this::reconnect);
            }
        } else {
            hasGap = false;
            backoff.reset();
        }
    }

    private boolean isNeeded() {
        return !context.listener().waitedFor().isEmpty();
    }

    private synchronized boolean endGap() {
        boolean hadGap = hasGap;
        hasGap = false;
        return hadGap;
    }

    private synchronized boolean isCurrent(Subscription subscription) {
        return !closed && current.filter(subscription::equals).isPresent();
    }

    /** One connection, from the attempt to open it until its end. Inside its monitor, no thread enters that of the subscriber. */
    private final class Subscription extends JedisPubSub {

        private final CompletableFuture<Void> confirmed = new CompletableFuture<>();
        private final CompletableFuture<Runnable> abort = new CompletableFuture<>();
        private volatile long lastTrafficNanos = context.nanoTime();

        @GuardedBy("this")
        private boolean checked;

        @GuardedBy("this")
        private boolean suspected;

        @GuardedBy("this")
        private boolean awaitsAnswer;

        @GuardedBy("this")
        private Scheduled nextCheck = () -> {};

        @Override
        public void onSubscribe(String name, int channels) {
            lastTrafficNanos = context.nanoTime();
            if (!isCurrent(this)) {
                abort();
            } else if (confirmed.complete(null) && endGap()) {
                context.listener().gap(_ -> true);
            }
        }

        @Override
        public void onMessage(String name, String lock) {
            if (lock.isEmpty()) {
                return; // the message of a check, which is no answer to its SUBSCRIBE
            }
            lastTrafficNanos = context.nanoTime();
            if (isCurrent(this)) {
                context.listener().released(lock);
            }
        }

        boolean isConfirmed() {
            return confirmed.isDone() && !confirmed.isCompletedExceptionally();
        }

        /** Ends the connection, or does so as soon as the transport has provided the action for it. */
        void abort() {
            Future<?> _ = abort.thenAccept(Runnable::run);
        }

        /** Checks the connection until no call waits any more. */
        synchronized void startChecks() {
            if (!checked) {
                checkAfter(Duration.ZERO, this::check);
                checked = true;
            }
        }

        /** Checks the connection now, or after a check in progress, or when the next call waits. */
        synchronized void suspect() {
            suspected = true;
            if (checked && !awaitsAnswer) {
                checkAfter(Duration.ZERO, this::check);
            }
        }

        synchronized void cancelCheck() {
            nextCheck.cancel();
        }

        private synchronized void checkAfter(Duration pause, Runnable check) {
            nextCheck.cancel();
            nextCheck = context.after(pause, check);
        }

        private void check() {
            long before = lastTrafficNanos;
            if (!isCurrent(this) || !beginCheck(before)) {
                return;
            }
            subscribeAgain(before);
            // Half of the time until the next check, so that other tasks of this thread get their turn.
            Deadline deadline = Deadline.in(context.timeouts().answer().dividedBy(2));
            if (isCurrent(this) && context.listener().isUnsubscribed(context.channel(), deadline)) {
                endSilent(this);
            }
        }

        /** Returns false if the check is not needed, or is postponed. */
        private synchronized boolean beginCheck(long trafficNanos) {
            Duration left =
                    suspected ? Duration.ZERO : context.timeouts().idle().minusNanos(context.nanoTime() - trafficNanos);
            checked = isNeeded();
            awaitsAnswer = checked && left.toNanos() <= 0 && isConfirmed();
            if (awaitsAnswer) {
                suspected = false;
            } else if (checked) {
                checkAfter(left.toNanos() > 0 ? left : context.timeouts().answer(), this::check);
            }
            return awaitsAnswer;
        }

        /** Uses SUBSCRIBE instead of PING, because it needs no other permission and proves that the subscription still exists. */
        private void subscribeAgain(long before) {
            try {
                subscribe(context.channel());
            } catch (RuntimeException _) {
                endSilent(this);
                return;
            }
            checkAfter(context.timeouts().answer(), () -> {
                if (lastTrafficNanos == before) {
                    endSilent(this);
                } else {
                    check();
                }
            });
        }
    }
}
