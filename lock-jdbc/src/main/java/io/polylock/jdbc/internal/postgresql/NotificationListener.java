// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.postgresql;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.polylock.LockBackendException;
import io.polylock.engine.internal.support.Backoff;
import io.polylock.engine.internal.support.ExpiringFlag;
import io.polylock.engine.internal.support.FullHeap;
import io.polylock.jdbc.internal.driver.LentConnection;
import io.polylock.jdbc.internal.operation.BorrowedConnection;
import io.polylock.jdbc.internal.pool.ConnectionSource;
import io.polylock.jdbc.internal.pool.DirectConnection;
import io.polylock.jdbc.internal.postgresql.sql.SqlFragments;
import io.polylock.spi.Deadline;
import io.polylock.spi.LockClock;
import io.polylock.spi.support.BackendThreads;
import io.polylock.spi.support.SignalListeners;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;
import org.postgresql.PGConnection;
import org.postgresql.PGNotification;

/**
 * The connection on which a backend receives notifications, and its thread. It is opened for the first subscription, reopened after it
 * broke, and closed some seconds after the last subscription has ended. It is never in a transaction. It holds an advisory lock, so that
 * other sessions can detect that this client is gone. Thread-safe.
 *
 * <p>After 15 s without a notification the connection is closed if no subscription is left. Otherwise it is tested, and replaced if the
 * server is silent or read-only. Behind a proxy nothing listens, because the proxy may change the server process of a connection.
 */
final class NotificationListener implements AutoCloseable {

    /** After this time without a notification the connection is tested. */
    private static final int IDLE_MILLIS = 15_000;

    private static final Duration ANSWER_WITHIN = Duration.ofSeconds(2);
    private static final Duration CONNECT_WITHIN = Duration.ofSeconds(30);

    /** Receives the events of the connection, on its thread. */
    interface Handler {

        void notified(String payload);

        /** The connection was replaced. Notifications for the old waiter id are lost. */
        void reconnected(String waiterId);
    }

    private final Supplier<ConnectionSource> source;
    private final BackendThreads threads;
    private final LockClock.Pause pause;
    private final String clientId;
    private final PostgresErrors errors;
    private final SignalListeners subscriptions;
    private final Handler handler;

    /** Set while a proxy is known to be between, so that a subscription does not wait for another attempt to connect. */
    private final ExpiringFlag behindProxy = new ExpiringFlag();

    /** Whether a connection was lost since the thread started. Used by the thread only. */
    private boolean reconnecting;

    @GuardedBy("this")
    private CompletableFuture<String> waiterId = new CompletableFuture<>();

    @GuardedBy("this")
    private boolean isRunning;

    @GuardedBy("this")
    private Optional<BorrowedConnection> connection = Optional.empty();

    private volatile boolean closed;

    NotificationListener(
            Supplier<ConnectionSource> source,
            BackendThreads threads,
            String clientId,
            PostgresErrors errors,
            SignalListeners subscriptions,
            Handler handler) {
        this.subscriptions = subscriptions;
        this.source = source;
        this.threads = threads;
        this.pause = threads.clock().newPause();
        this.clientId = clientId;
        this.errors = errors;
        this.handler = handler;
    }

    /**
     * The channel of one client. Clients do not share a channel, because the driver returns no notification while more than one arrives
     * in each millisecond, which the notifications for all clients together may do.
     */
    static String channel(String clientId) {
        return "polylock_" + clientId;
    }

    /**
     * Waits until the server sends notifications to this client.
     *
     * @return the id of this client in the column {@code waiters}
     * @throws LockBackendException if there is no connection before the deadline, or the server refused it
     */
    String awaitWaiterId(Deadline deadline) {
        if (behindProxy.isSet()) {
            throw errors.proxyBetween();
        }
        try {
            return start().get(deadline.remainingNanos(), TimeUnit.NANOSECONDS);
        } catch (ExecutionException e) {
            if (e.getCause() instanceof LockBackendException failure) {
                throw new LockBackendException(failure.outcome(), String.valueOf(failure.getMessage()), failure);
            }
            throw source.get().pool().noConnection(errors.general(), e.getCause() == null ? e : e.getCause());
        } catch (TimeoutException e) {
            throw errors.general().notConnected(" was available in time for release signals");
        } catch (RejectedExecutionException e) {
            throw errors.general().noThread(e);
        } catch (InterruptedException e) {
            throw errors.general().interrupted(e);
        }
    }

    /** The id of this client in the column {@code waiters}. Empty while the server sends it no notifications. */
    synchronized Optional<String> waiterId() {
        return waiterId.isCompletedExceptionally() ? Optional.empty() : Optional.ofNullable(waiterId.getNow(null));
    }

    /** Replaces the connection if it still has this id. */
    synchronized void reconnect(String staleId) {
        waiterId().filter(staleId::equals).ifPresent(id -> abort());
    }

    /** Ends the connection and its thread, without waiting for the server. */
    @Override
    public synchronized void close() {
        closed = true;
        pause.wake();
        abort();
    }

    /** Synchronized with {@link #unregister}, so that it never breaks a connection that the pool has got back. */
    private synchronized void abort() {
        connection.ifPresent(borrowed -> borrowed.abortInBackground(threads, LentConnection::abort));
    }

    private synchronized CompletableFuture<String> start() {
        if (closed) {
            throw new IllegalStateException("the connection for release signals is closed");
        }
        if (!isRunning) {
            threads.pool("signals").execute(FullHeap.repeating(this::run));
            isRunning = true;
        }
        return waiterId;
    }

    private void run() {
        reconnecting = false;
        Backoff backoff = new Backoff(threads.clock());
        while (continues()) {
            Deadline stable = Deadline.in(Backoff.LONGEST);
            try {
                listen();
                // a subscription that began meanwhile is registered under the id of the closed connection
                reconnecting = disconnected(new SQLException("the connection for release signals was idle"));
                backoff.reset();
            } catch (SQLException | RuntimeException e) {
                reconnecting |= disconnected(e);
                if (source.get().pool().isClosed()) {
                    subscriptions.gap(); // wakes the waiting calls, whose next request is refused
                }
                if (stable.hasPassed()) {
                    backoff.reset();
                }
                pause(backoff.next());
            }
        }
    }

    /** Whether this thread continues. Synchronized with {@link #start}, so that a new subscription finds this thread or starts another. */
    private synchronized boolean continues() {
        if (!closed && !subscriptions.isEmpty()) {
            return true;
        }
        isRunning = false;
        disconnected(new SQLException("the connection for release signals is closed"));
        return false;
    }

    /** Listens until the connection breaks or there is no subscription. */
    private void listen() throws SQLException {
        BorrowedConnection borrowed = new BorrowedConnection(DirectConnection.openOrBorrow(
                source.get().forListening(),
                PostgresUrl.SYNTAX,
                PostgresErrors::isLoginDenied,
                Deadline.in(CONNECT_WITHIN)));
        try {
            register(borrowed);
            Connection session = borrowed.connection();
            if (!PostgresSession.makeIdle(session)) {
                throw new SQLException("the pool has lent a connection with an open transaction");
            }
            borrowed.prepare(Deadline.in(ANSWER_WITHIN));
            // before LISTEN, because a proxy that pools by transaction would leave that in a session of another client
            String id = PostgresSession.process(session).orElseThrow(this::proxyBetween) + " " + clientId;
            PostgresSession.execute(session, "LISTEN " + channel(clientId));
            String advisoryLock = SqlFragments.advisoryLock("'" + id + "'");
            PostgresSession.execute(session, "SELECT pg_catalog.pg_advisory_lock(" + advisoryLock + ")");
            connected(id);
            if (reconnecting) {
                handler.reconnected(id);
            }
            receive(borrowed);
            PostgresSession.execute(session, "SELECT pg_catalog.pg_advisory_unlock(" + advisoryLock + ")");
            PostgresSession.execute(session, "UNLISTEN " + channel(clientId));
        } catch (SQLException | RuntimeException | Error e) {
            borrowed.markBroken();
            throw e;
        } finally {
            unregister();
            borrowed.giveBack();
        }
    }

    private LockBackendException proxyBetween() {
        behindProxy.setFor(Duration.ofMinutes(1));
        return errors.proxyBetween();
    }

    private void receive(BorrowedConnection borrowed) throws SQLException {
        PGConnection driver = borrowed.connection().unwrap(PGConnection.class);
        while (!closed) {
            PGNotification[] notifications = driver.getNotifications(IDLE_MILLIS);
            if (notifications == null || notifications.length == 0) {
                if (subscriptions.isEmpty()) {
                    return;
                }
                if (PostgresSession.isOnReadOnlyServer(borrowed.connection())) { // fails if the server is gone
                    throw new SQLException("the server has become read-only");
                }
                continue;
            }
            for (PGNotification each : notifications) {
                if (each.getName().equals(channel(clientId))) {
                    handler.notified(each.getParameter());
                }
            }
        }
    }

    private synchronized void register(BorrowedConnection borrowed) throws SQLException {
        if (closed) {
            throw new SQLException("closed");
        }
        connection = Optional.of(borrowed);
    }

    private synchronized void unregister() {
        connection = Optional.empty();
    }

    private synchronized void connected(String id) {
        waiterId.complete(id);
    }

    /** Returns whether there was a connection that received notifications. */
    private synchronized boolean disconnected(Throwable cause) {
        boolean wasConnected = waiterId.isDone() && !waiterId.isCompletedExceptionally();
        waiterId.completeExceptionally(cause);
        waiterId = new CompletableFuture<>();
        return wasConnected;
    }

    /** Ends early if this listener is closed. */
    private void pause(Duration time) {
        try {
            pause.await(time);
        } catch (InterruptedException e) {
            closed = true; // only an application that ends all threads of its JVM interrupts this one
        }
    }
}
