// SPDX-License-Identifier: Apache-2.0
package io.polylock.redisson.internal.execution;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.polylock.LockBackendException;
import io.polylock.redisson.internal.client.RedissonErrors;
import io.polylock.redisson.internal.client.RedissonInternals;
import io.polylock.redissupport.internal.RequestFailures;
import io.polylock.spi.Deadline;
import io.polylock.spi.support.BackendThreads;
import java.util.Optional;
import java.util.concurrent.CancellationException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * Makes the first connection of a client with lazy initialisation, on a thread of its own. Redisson would connect on the thread
 * of the first request, without regard to its deadline, and block all other requests meanwhile. Thread-safe.
 */
final class LazyConnector implements AutoCloseable {

    private final RedissonInternals internals;
    private final BackendThreads threads;
    private final String serverName;
    private volatile boolean connected;
    private volatile Optional<Throwable> lastFailure = Optional.empty();

    @GuardedBy("this")
    private Optional<Future<?>> attempt = Optional.empty();

    LazyConnector(RedissonInternals internals, BackendThreads threads, String serverName) {
        this.internals = internals;
        this.threads = threads;
        this.serverName = serverName;
        this.connected = !internals.isLazy();
    }

    boolean isConnected() {
        return connected;
    }

    /** Waits until the client is connected. Requests at the same time wait for the same attempt. */
    void await(Deadline deadline) {
        if (connected) {
            return;
        }
        try {
            currentAttempt().get(deadline.remainingNanos(), TimeUnit.NANOSECONDS);
        } catch (ExecutionException | RejectedExecutionException e) {
            throw RedissonErrors.noConnection(serverName, e);
        } catch (CancellationException e) {
            throw RedissonErrors.closedBeforeSending(serverName, e);
        } catch (TimeoutException e) {
            throw tooLate(e);
        } catch (InterruptedException e) {
            throw RequestFailures.interrupted(serverName, e);
        }
    }

    /** The failure of a request whose deadline has passed before the client is connected. */
    LockBackendException tooLate(TimeoutException timeout) {
        return RedissonErrors.notConnectedInTime(serverName, lastFailure.orElse(timeout));
    }

    /** Interrupts a running attempt. The threads must be closed already, so that no further one starts. */
    @Override
    public synchronized void close() {
        attempt.ifPresent(current -> current.cancel(true));
    }

    private synchronized Future<?> currentAttempt() {
        if (attempt.map(Future::isDone).orElse(true)) {
            FutureTask<Boolean> next = new FutureTask<>(this::connect, true);
            threads.pool("connecting").execute(next);
            attempt = Optional.of(next);
        }
        return attempt.orElseThrow();
    }

    private void connect() {
        try {
            internals.connect();
            connected = true;
        } catch (RuntimeException | Error e) {
            lastFailure = Optional.of(e);
            throw e;
        }
    }
}
