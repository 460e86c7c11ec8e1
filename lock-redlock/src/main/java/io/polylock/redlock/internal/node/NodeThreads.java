// SPDX-License-Identifier: Apache-2.0
package io.polylock.redlock.internal.node;

import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.engine.internal.support.Futures;
import io.polylock.spi.LockClock;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import java.util.function.Supplier;

/** Threads for blocking requests to one node. Thread-safe. */
public final class NodeThreads {

    private final String node;
    private final Executor threads;
    private final LockClock clock;

    public NodeThreads(String node, Executor threads, LockClock clock) {
        this.node = node;
        this.threads = threads;
        this.clock = clock;
    }

    /**
     * Starts a request.
     *
     * @param answerWithin the timeout, which includes the wait for a thread
     * @param request receives the part of the timeout that is left when it starts
     */
    public <T> CompletableFuture<T> start(Duration answerWithin, Function<Duration, T> request) {
        long start = clock.nanoTime();
        AtomicBoolean hasThread = new AtomicBoolean();
        Supplier<T> task = () -> {
            hasThread.set(true);
            Duration left = answerWithin.minusNanos(clock.nanoTime() - start);
            if (left.isNegative() || left.isZero()) {
                throw notSent("all of its threads were busy");
            }
            return request.apply(left);
        };
        return Futures.started(() -> CompletableFuture.supplyAsync(task, threads))
                .exceptionallyCompose(
                        failure -> CompletableFuture.failedFuture(hasThread.get() ? failure : refused(failure)));
    }

    private LockBackendException refused(Throwable failure) {
        return notSent(
                failure instanceof RejectedExecutionException
                        ? "the backend is closed"
                        : "the JVM cannot start a thread");
    }

    private LockBackendException notSent(String reason) {
        return new LockBackendException(Outcome.NOT_APPLIED, "no request was sent to " + node + ": " + reason);
    }
}
