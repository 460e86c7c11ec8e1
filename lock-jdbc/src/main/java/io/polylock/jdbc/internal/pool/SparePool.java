// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.pool;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.polylock.internal.support.SafeLog;
import io.polylock.jdbc.internal.driver.SqlFunction;
import io.polylock.spi.Deadline;
import java.lang.System.Logger.Level;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;

/**
 * Replaces an application's pool that lends only read-only connections, although another host of its list is the primary. A driver
 * without further options stays with the first host that answers. Thread-safe.
 */
public final class SparePool {

    private final ConnectionSource original;
    private final AtomicBoolean isTrying = new AtomicBoolean();
    private final CountDownLatch firstAttempt = new CountDownLatch(1);

    @GuardedBy("this")
    private Optional<ConnectionSource> spare = Optional.empty();

    @GuardedBy("this")
    private boolean closed;

    public SparePool(ConnectionSource original) {
        this.original = original;
    }

    /** Looks for the primary in the background, and passes on the pool that has found it. */
    public void tryOpen(SqlFunction<Connection, Boolean> isOnPrimary, Consumer<ConnectionSource> user) {
        if (!isTrying.getAndSet(true) && !original.threads().tryExecute("spare", () -> open(isOnPrimary, user))) {
            isTrying.set(false);
        }
    }

    public boolean hasTried() {
        return firstAttempt.getCount() == 0;
    }

    public void awaitFirstAttempt(Deadline deadline) {
        try {
            boolean unused = firstAttempt.await(deadline.remainingNanos(), TimeUnit.NANOSECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private void open(SqlFunction<Connection, Boolean> isOnPrimary, Consumer<ConnectionSource> user) {
        try {
            Optional<ConnectionSource> opened = openUnlessClosed();
            if (opened.isPresent()) {
                try (Connection first = opened.get().forListening().getConnection()) {
                    if (isOnPrimary.apply(first)) {
                        SafeLog.log(
                                Level.WARNING,
                                "the data source lends only read-only connections, so the locks now use their own to the primary among its hosts;"
                                        + " set targetServerType=primary for PostgreSQL, or open the manager with the URL");
                        user.accept(opened.get());
                        return;
                    }
                }
            }
        } catch (SQLException | RuntimeException e) {
            // Without the exception, whose message may quote the URL.
            SafeLog.log(Level.DEBUG, "no primary was found among the hosts of the data source");
        } finally {
            firstAttempt.countDown();
        }
        closeSpare();
        isTrying.set(false);
    }

    private synchronized Optional<ConnectionSource> openUnlessClosed() {
        spare = closed ? Optional.empty() : original.openPoolLikeThis();
        return spare;
    }

    private synchronized void closeSpare() {
        spare.ifPresent(source -> {
            source.threads().close();
            source.onClose().run();
        });
        spare = Optional.empty();
    }

    public synchronized void close() {
        closed = true;
        closeSpare();
    }
}
