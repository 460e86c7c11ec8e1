// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.postgresql;

import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.engine.internal.support.BestEffort;
import io.polylock.engine.internal.support.RecentValues;
import io.polylock.engine.internal.support.SafeLog;
import io.polylock.jdbc.internal.driver.RowMapper;
import io.polylock.jdbc.internal.operation.BackgroundTasks;
import io.polylock.jdbc.internal.operation.OperationExecutor;
import io.polylock.jdbc.internal.postgresql.sql.LockSql;
import io.polylock.jdbc.internal.postgresql.sql.ReadSql;
import io.polylock.jdbc.internal.table.ReleaseResult;
import io.polylock.jdbc.internal.table.TableSignals;
import io.polylock.spi.Acquisition;
import io.polylock.spi.Deadline;
import io.polylock.spi.LockName;
import io.polylock.spi.LockRequest;
import io.polylock.spi.OwnerToken;
import io.polylock.spi.ReleaseSignals.SignalListener;
import io.polylock.spi.ReleaseSignals.Subscription;
import io.polylock.spi.support.SignalListeners;
import io.polylock.spi.support.SignalListeners.Remaining;
import io.polylock.spi.support.SignalListeners.SignalMark;
import io.polylock.spi.support.SignalListeners.Subscriber;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;

/**
 * Release signals through the column {@code waiters} and NOTIFY. A waiting client is registered in the row of the lock. After a release
 * the first connected client is notified on its own channel and moved to the end, so that one client is woken per release, and the
 * clients take turns. Thread-safe.
 *
 * <ol>
 *   <li>A subscription waits until the {@link NotificationListener} listens, and registers this client in the row. If that statement finds
 *       that requests reach another server than the listening connection, the connection is replaced.
 *   <li>If other clients wait at a release, a second statement notifies the next one in the background. It removes clients whose advisory
 *       lock it can acquire in shared mode, because they are gone.
 *   <li>A notified client that finds the lock taken again returns to the front, because it was its turn.
 *   <li>The start and the end of a group of readers notify all waiting clients.
 *   <li>If only this client waits, it wakes its own calls without a statement.
 *   <li>After the listening connection was replaced, this client registers again and asks once for each lock for which it waits.
 * </ol>
 */
final class PostgresReleaseSignals implements TableSignals {

    private static final Duration BACKGROUND_TIME_LIMIT = Duration.ofSeconds(2);
    private static final int CLIENT_ID_LENGTH = 16;

    /** The notification is a statement of its own, so it takes longer than a signal of Redis. */
    private static final Duration TIME_TO_ASK = Duration.ofMillis(25);

    /**
     * How long a change of the waiting clients may occupy a connection while the row is locked. In a pool of fewer than
     * three connections, acquire requests wait for that time.
     */
    private static final Duration ROW_WAIT = Duration.ofMillis(400);

    private final PostgresTable table;
    private final RecentValues<Boolean> foreignHolders = new RecentValues<>();

    private final PostgresErrors errors;
    private final OperationExecutor executor;
    private final BackgroundTasks background;
    private final SignalListeners subscriptions = new SignalListeners();
    private final Set<Notification> queuedNotifications = ConcurrentHashMap.newKeySet();

    private final RecentValues<Duration> contendedReleases = new RecentValues<>();

    /** The locks whose last notification no answer has followed. */
    private final Set<String> notified = ConcurrentHashMap.newKeySet();

    /** The locks whose rows lack the current id of this client. */
    private final Set<LockName> unregistered = ConcurrentHashMap.newKeySet();

    private final NotificationListener listener;
    private final AtomicBoolean pollingLogged = new AtomicBoolean();

    private record Notification(String sql, LockName lock) {}

    /** The result of {@link LockSql#REGISTER}. */
    private record Registration(boolean held, boolean listening) {}

    PostgresReleaseSignals(PostgresTable table, OperationExecutor executor, PostgresErrors errors) {
        this.table = table;

        this.errors = errors;
        this.executor = executor;
        this.background = executor.background();
        String clientId = OwnerToken.random().value().substring(0, CLIENT_ID_LENGTH);
        this.listener = new NotificationListener(
                executor::source, executor.threads(), clientId, errors, subscriptions, new NotificationHandler());
    }

    @Override
    public Subscription watch(LockName lock, SignalListener signalListener, Duration answerWithin) {
        Objects.requireNonNull(signalListener, "listener");
        Deadline deadline = Deadline.in(answerWithin);
        Subscriber subscriber = subscriptions.subscribe(lock.value(), signalListener);
        try {
            if (!table.mayNotify()) {
                throw errors.mayNotNotify();
            }
            if (!register(lock, listener.awaitWaiterId(deadline), deadline)) {
                background.start(() -> subscriber.deliver(SignalListener::released));
            }
            return () -> unsubscribe(subscriber);
        } catch (RuntimeException | Error e) {
            unsubscribe(subscriber);
            if (e instanceof LockBackendException failure
                    && failure.outcome() == Outcome.REFUSED
                    && pollingLogged.compareAndSet(false, true)) {
                SafeLog.log(Level.INFO, "waiting calls poll for their locks: " + e.getMessage());
            }
            throw e;
        }
    }

    @Override
    public boolean hasForeignHolder(LockName name) {
        return foreignHolders.get(name).isPresent();
    }

    /** Records that a request has found the lock held by another program. */
    void foreignHolderSeen(LockName name) {
        foreignHolders.set(name, Optional.of(true));
    }

    @Override
    public Optional<Duration> leftToOthers(LockName lock) {
        return contendedReleases.get(lock);
    }

    /** Notifies the next waiting client, unless the lock was acquired meanwhile. */
    @Override
    public boolean passOn(LockName lock, Duration answerWithin) {
        return send(new Notification(LockSql.NOTIFY_NEXT, lock), Deadline.in(answerWithin));
    }

    /** The id of this client in the column {@code waiters}. Empty while it receives no notifications. */
    String ownWaiterId() {
        return listener.waiterId().orElse("");
    }

    @Override
    public Consumer<Acquisition> acquiring(LockRequest request) {
        Optional<SignalMark> before = subscriptions.mark(request.name().value());
        return answer -> before.ifPresent(mark -> answered(request, mark, answer));
    }

    /** Marks the signals up to a position as followed by a request, and repeats a failed registration, because the server answers. */
    private void answered(LockRequest request, SignalMark before, Acquisition answer) {
        LockName lock = request.name();
        subscriptions.answered(lock.value(), before);
        if (unregistered.remove(lock)) {
            background.start(() -> listener.waiterId().ifPresent(id -> registerAgain(lock, id)));
        }
        // readers do not change the order of the waiting clients
        boolean isTaken = answer instanceof Acquisition.Contended contended
                && contended.freeIn().isPresent();
        if (!request.isRead() && before.pending() && notified.remove(lock.value()) && isTaken) {
            background.start(() -> listener.waiterId().ifPresent(id -> change(LockSql.MOVE_TO_FRONT, lock, id)));
        }
    }

    @Override
    public void released(LockRequest request, ReleaseResult result) {
        LockName lock = request.name();
        if (!request.isRead()) {
            // Only a notification removes a waiter that has died.
            boolean wakesOther = result == ReleaseResult.OTHERS_WAIT && table.canNotify();
            contendedReleases.set(lock, Optional.of(TIME_TO_ASK).filter(time -> wakesOther));
        }
        switch (result) {
            case ONLY_RELEASER_WAITS -> background.start(() -> subscriptions.releasedForOwnCalls(lock.value()));
            // an earlier release whose answer was lost may have freed the lock
            case OTHERS_WAIT, ABSENT ->
                start(new Notification(request.isRead() ? ReadSql.NOTIFY_EACH : LockSql.NOTIFY_NEXT, lock));
            case NOBODY_WAITS, OTHER_OWNER -> {}
        }
    }

    /** Notifies all waiting clients in the background. */
    void notifyEach(LockName lock) {
        start(new Notification(ReadSql.NOTIFY_EACH, lock));
    }

    /**
     * Sends a notification in the background. One that has not begun yet serves for several releases of the lock, so that they do not pile
     * up when releases are faster than notifications.
     */
    private void start(Notification notification) {
        if (queuedNotifications.add(notification)) {
            boolean queued = background.start(() -> {
                queuedNotifications.remove(notification);
                send(notification, Deadline.in(BACKGROUND_TIME_LIMIT));
            });
            if (!queued) {
                queuedNotifications.remove(notification);
            }
        }
    }

    @Override
    public void close() {
        listener.close();
    }

    /** Returns whether it has notified a client. */
    private boolean send(Notification notification, Deadline end) {
        return executor.run(
                end,
                connection -> table.canNotify()
                        && table.statement(connection, notification.sql())
                                .row(
                                        Map.of("name", notification.lock().value(), "releaser", ownWaiterId()),
                                        row -> true)
                                .isPresent());
    }

    /** Registers this client in the row of a lock, again if its id has changed meanwhile. Returns whether the lock is held. */
    private boolean register(LockName lock, String waiterId, Deadline deadline) {
        RowMapper<Registration> reader = row -> new Registration(row.getBoolean("held"), row.getBoolean("listening"));
        Registration registration =
                change(LockSql.REGISTER, lock, waiterId, deadline, reader).orElseThrow();
        if (!registration.listening()) {
            listener.reconnect(waiterId);
        }
        Optional<String> current = listener.waiterId();
        boolean changed = current.isPresent() && !current.get().equals(waiterId);
        return changed ? register(lock, current.get(), deadline) : registration.held();
    }

    private void registerAgain(LockName lock, String waiterId) {
        try {
            if (!register(lock, waiterId, Deadline.in(BACKGROUND_TIME_LIMIT))) {
                subscriptions.released(lock.value());
            }
        } catch (LockBackendException e) {
            unregistered.add(lock);
            SafeLog.log(Level.DEBUG, "this client is not registered as waiting for a lock", e);
        }
    }

    private void unsubscribe(Subscriber subscriber) {
        Remaining remaining = subscriptions.remove(subscriber);
        notified.remove(subscriber.lock());
        unregistered.removeIf(lock -> subscriptions.mark(lock.value()).isEmpty());
        Optional<String> waiterId = listener.waiterId();
        if (remaining == Remaining.OTHERS || waiterId.isEmpty()) {
            return;
        }
        LockName lock = new LockName(subscriber.lock());
        background.start(() -> {
            unregister(lock, waiterId.get());
            if (remaining == Remaining.PENDING_SIGNAL) {
                passOn(lock, BACKGROUND_TIME_LIMIT);
            }
        });
    }

    /** Removes this client from the row of a lock, and registers it again if a subscription has begun meanwhile. */
    private void unregister(LockName lock, String waiterId) {
        BestEffort.run(
                "this client is still registered as waiting for a lock",
                () -> change(LockSql.UNREGISTER, lock, waiterId));
        if (subscriptions.mark(lock.value()).isPresent()) {
            registerAgain(lock, waiterId);
        }
    }

    private void change(String sql, LockName lock, String waiterId) {
        change(sql, lock, waiterId, Deadline.in(BACKGROUND_TIME_LIMIT), row -> true);
    }

    /** Runs a statement that changes the waiting clients of a lock. */
    private <T> Optional<T> change(String sql, LockName lock, String waiterId, Deadline deadline, RowMapper<T> reader) {
        return executor.runSubscription(
                deadline,
                connection -> table.statement(connection, sql)
                        .waitingUntil(deadline.within(ROW_WAIT))
                        .row(Map.of("name", lock.value(), "waiter", waiterId), reader));
    }

    private final class NotificationHandler implements NotificationListener.Handler {

        @Override
        public void notified(String lock) {
            notified.add(lock);
            if (!subscriptions.released(lock)) {
                notified.remove(lock);
                background.start(() -> {
                    LockName name = new LockName(lock);
                    listener.waiterId().ifPresent(waiterId -> unregister(name, waiterId));
                    passOn(name, BACKGROUND_TIME_LIMIT);
                });
            }
        }

        /** Registers this client again, because the rows contain its old id. */
        @Override
        public void reconnected(String waiterId) {
            executor.validateConnections();
            background.start(() -> {
                subscriptions.locks().forEach(lock -> registerAgain(new LockName(lock), waiterId));
                subscriptions.gap();
            });
        }
    }
}
