// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.operation;

import io.polylock.jdbc.internal.driver.SqlAction;
import io.polylock.spi.support.BackendThreads;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;

/**
 * A permit for one session of the server. It ends when every holder has released it. Thread-safe.
 */
public final class ConnectionPermit {

    private static final Duration CANCEL_TIME = Duration.ofSeconds(2);

    private final BackendThreads threads;
    private final long takenNanos;
    private final Consumer<Optional<AbandonedStatements.Statement>> onEnd;
    private final AtomicInteger holders = new AtomicInteger(1);
    private volatile Optional<AbandonedStatements.Statement> abandoned = Optional.empty();

    /**
     * Creates a permit with one holder.
     *
     * @param onEnd gets the statement that was abandoned, if there is one
     */
    ConnectionPermit(BackendThreads threads, Consumer<Optional<AbandonedStatements.Statement>> onEnd) {
        this.threads = threads;
        this.takenNanos = threads.clock().nanoTime();
        this.onEnd = onEnd;
    }

    /** Records a statement that got no answer, and adds a holder that cancels it. Only a holder may call this. */
    void abandon(Optional<Long> session) {
        abandoned = Optional.of(new AbandonedStatements.Statement(
                session, takenNanos, threads.clock().nanoTime()));
        holders.incrementAndGet();
    }

    /** Removes a holder after a cancel request, or after 2 s, because the driver waits 10 s by default and other requests need the permit. */
    void releaseAfter(SqlAction cancellation) {
        CompletableFuture<Boolean> isSent = Cancellation.start(threads, cancellation);
        threads.after(CANCEL_TIME, () -> isSent.complete(false));
        var _ = isSent.thenRun(this::release);
    }

    /** Removes a holder. Each holder calls this once. */
    void release() {
        if (holders.decrementAndGet() == 0) {
            onEnd.accept(abandoned);
        }
    }
}
