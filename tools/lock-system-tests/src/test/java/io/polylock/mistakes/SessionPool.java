// SPDX-License-Identifier: Apache-2.0
package io.polylock.mistakes;

import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.spi.Deadline;
import java.net.SocketTimeoutException;
import java.time.Duration;
import java.util.Deque;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;

/** The connections of a {@link PlainBackend}. Thread-safe. */
final class SessionPool {

    interface Work<T> {
        T run(Session session) throws Exception;
    }

    private record Idle(Session session, Deadline trustedUntil) {}

    private static final int SIZE = 6;
    private static final Duration CHECK_AFTER = Duration.ofMillis(500);

    private final Design design;
    private final int port;
    private final Semaphore free = new Semaphore(SIZE, true);
    private final Deque<Idle> idle = new ConcurrentLinkedDeque<>();
    private volatile boolean closed;

    SessionPool(Design design, int port) {
        this.design = design;
        this.port = port;
    }

    <T> T call(Deadline deadline, Work<T> work) {
        if (closed) {
            throw new IllegalStateException("the backend is closed");
        }
        await(free, deadline);
        try {
            return callOn(borrow(deadline), work);
        } finally {
            free.release();
            if (closed) {
                closeIdle();
            }
        }
    }

    static void await(Semaphore permits, Deadline deadline) {
        try {
            if (permits.tryAcquire(deadline.remainingNanos(), TimeUnit.NANOSECONDS)) {
                return;
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        throw new LockBackendException(Outcome.NOT_APPLIED, "no free connection");
    }

    private <T> T callOn(Session session, Work<T> work) {
        try {
            T answer = work.run(session);
            idle.push(new Idle(session, Deadline.in(CHECK_AFTER)));
            return answer;
        } catch (Exception failure) {
            if ((design == Design.MEMCACHED_REUSE_AFTER_TIMEOUT || design == Design.MEMCACHED_REUSE_AFTER_DRAINING)
                    && failure instanceof SocketTimeoutException) {
                idle.push(new Idle(session, Deadline.in(Duration.ofHours(1))));
            } else {
                session.close();
                closeIdle(); // they have probably broken too
            }
            throw new LockBackendException(session.outcomeOf(failure), "the request failed: " + failure, failure);
        }
    }

    private Session borrow(Deadline deadline) {
        for (Idle next = idle.poll(); next != null; next = idle.poll()) {
            try {
                next.session().begin(timeoutMillis(deadline));
                if (next.trustedUntil().hasPassed()) {
                    next.session().ping();
                }
                return next.session();
            } catch (Exception broken) {
                next.session().close();
            }
        }
        try {
            Session session = switch (design.store) {
                case REDIS -> new RedisSession(design, port, leftMillis(deadline));
                case POSTGRESQL -> new PostgresSession(design, port, leftMillis(deadline));
                case ETCD -> new EtcdSession(design, new TextConnection(port, leftMillis(deadline)));
                case MEMCACHED -> new MemcachedSession(design, new TextConnection(port, leftMillis(deadline)));
            };
            session.begin(timeoutMillis(deadline));
            return session;
        } catch (Exception failure) {
            throw new LockBackendException(Outcome.NOT_APPLIED, "no connection: " + failure, failure);
        }
    }

    private int timeoutMillis(Deadline deadline) {
        return switch (design) {
            case NO_SOCKET_TIMEOUT -> 0;
            case FIXED_SOCKET_TIMEOUT -> 5_000;
            default -> leftMillis(deadline);
        };
    }

    /** At least 1, because 0 turns the timeout of a socket off. */
    private static int leftMillis(Deadline deadline) {
        return Math.max(1, deadline.remainingMillis());
    }

    private void closeIdle() {
        for (Idle next = idle.poll(); next != null; next = idle.poll()) {
            next.session().close();
        }
    }

    void close() {
        closed = true;
        closeIdle();
    }
}
