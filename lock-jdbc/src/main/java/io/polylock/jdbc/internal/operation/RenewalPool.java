// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.operation;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.polylock.LockBackendException;
import io.polylock.jdbc.internal.pool.ConnectionSource;
import io.polylock.jdbc.internal.pool.PoolCopy;
import io.polylock.jdbc.internal.pool.PoolState;
import io.polylock.spi.Deadline;
import java.time.Duration;
import java.util.Optional;

/**
 * Serves renewals while the application occupies its HikariCP pool. A virtual thread keeps its connection while it waits for a carrier,
 * which has no time limit. The pool is a small {@link PoolCopy} that opens at the first such renewal. It has its own executor, because
 * the requests that wait for the application's pool keep their permits. Thread-safe.
 */
final class RenewalPool {

    /** The second connection serves a renewal that repeats an overdue one. */
    private static final int CONNECTIONS = 2;

    /** A server without room for the copy delays each renewal by this time. */
    private static final Duration WAIT_AFTER_FAILURE = Duration.ofMillis(ConnectionSource.POOL_TIMEOUT_MILLIS);

    private record Opened(PoolCopy copy, OperationExecutor executor) {}

    private final ConnectionSource application;
    private final DialectSource dialects;

    @GuardedBy("this")
    private boolean mayOpen = true;

    @GuardedBy("this")
    private Optional<Opened> opened = Optional.empty();

    RenewalPool(ConnectionSource application, DialectSource dialects) {
        this.application = application;
        this.dialects = dialects;
    }

    /** Empty if the application's pool cannot be copied, or if the copy gets no connection in half of the time. */
    Optional<OperationExecutor> connect(Deadline deadline) {
        Optional<Opened> pool = open();
        pool.ifPresent(present -> present.copy.adoptUser());
        return pool.map(Opened::executor).filter(executor -> isConnected(executor, deadline.share(2, Duration.ZERO)));
    }

    /** Closes the copy, and opens no other. */
    void close() {
        Optional<Opened> last;
        synchronized (this) {
            last = opened;
            opened = Optional.empty();
            mayOpen = false;
        }
        last.ifPresent(present -> {
            present.executor.close();
            present.copy.close();
        });
    }

    private synchronized Optional<Opened> open() {
        if (mayOpen) {
            opened = PoolCopy.ofOneHost(application, CONNECTIONS)
                    .map(copy -> new Opened(copy, new OperationExecutor(copy.source(), dialects)));
            mayOpen = false;
        }
        return opened;
    }

    private static boolean isConnected(OperationExecutor executor, Deadline deadline) {
        PoolState pool = executor.source().pool();
        try {
            return pool.hasConnection()
                    || executor.run(
                            pool.failure().isPresent() ? deadline.within(WAIT_AFTER_FAILURE) : deadline,
                            connection -> true);
        } catch (LockBackendException noConnection) {
            return false;
        }
    }
}
