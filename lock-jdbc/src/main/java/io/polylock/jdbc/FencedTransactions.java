// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc;

import io.polylock.DistributedLock;
import io.polylock.Lease;
import io.polylock.spi.LockClock;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import org.jdbi.v3.core.ConnectionException;
import org.jdbi.v3.core.Handle;
import org.jdbi.v3.core.HandleCallback;
import org.jdbi.v3.core.HandleConsumer;
import org.jdbi.v3.core.Handles;
import org.jdbi.v3.core.Jdbi;
import org.jdbi.v3.core.JdbiException;
import org.jspecify.annotations.Nullable;

/** Runs transactions of Jdbi under a lock and behind the {@link Fence}. Keep one object for each database. Thread-safe. */
public final class FencedTransactions {

    private final Jdbi jdbi;
    private final Fence fence;

    private FencedTransactions(Jdbi jdbi, Fence fence) {
        this.jdbi = jdbi;
        this.fence = fence;
    }

    private static Fence fenceOf(Jdbi jdbi) {
        return new Fence(task -> {
            try (Handle handle = jdbi.open()) {
                // On a single connection, the handle would roll back the transaction of another thread.
                handle.getConfig(Handles.class).setForceEndTransactions(false);
                task.run(handle.getConnection());
            } catch (ConnectionException e) {
                throw new SQLException(e);
            }
        });
    }

    /**
     * Returns the transactions of a database. Does not connect.
     *
     * @param jdbi on PostgreSQL, MySQL or MariaDB, with connections in autocommit mode
     */
    public static FencedTransactions of(Jdbi jdbi) {
        return new FencedTransactions(Objects.requireNonNull(jdbi, "jdbi"), fenceOf(jdbi));
    }

    /** Returns the transactions with another table, like {@link Fence#withTable}. */
    public FencedTransactions withTable(String table) {
        return new FencedTransactions(jdbi, fence.withTable(table));
    }

    /** Creates the table like {@link Fence#createTable}. */
    public void createTable() {
        fence.createTable();
    }

    /**
     * Acquires the lock, begins a transaction, claims the row of the lock, runs the callback, commits, and releases the lock. An exception
     * of the callback or of {@link Fence#claim} rolls the transaction back. After a commit the call returns, even if the lock is lost then.
     *
     * @param wait the longest wait for the lock; the claim gets the rest, rounded up to whole seconds and at least one
     * @return the result of the callback
     * @throws ClaimRefusedException if the fence refused the transaction; the callback has not run
     * @throws io.polylock.LockTimeoutException if the lock or its row was not free in time; the callback has not run
     * @throws io.polylock.LeaseLostException if the lock was lost during the callback; the transaction was rolled back
     * @throws io.polylock.LockBackendException if the store of the lock has failed, the table is missing, or the claim has failed
     * @throws IllegalStateException if the thread is in a transaction of this {@code Jdbi}, which would commit after the release, or if
     *     the connection has no autocommit
     */
    public <T extends @Nullable Object, X extends Exception> T call(
            DistributedLock lock, Duration wait, HandleCallback<T, X> callback) throws X, InterruptedException {
        Objects.requireNonNull(callback, "callback");
        long startNanos = LockClock.system().nanoTime();
        Lease lease = lock.acquire(wait);
        try {
            return jdbi.withHandle(handle -> withoutTransaction(handle).inTransaction(transaction -> {
                Duration rest = Collections.max(List.of(
                        Duration.ZERO, wait.minusNanos(LockClock.system().nanoTime() - startNanos)));
                Claim.Watch watch = fence.claimFirst(transaction.getConnection(), rest, List.of(lease))
                        .abortOnLoss();
                T result;
                try (watch) {
                    result = callback.withHandle(transaction);
                } catch (JdbiException maybeAborted) {
                    throwIfLost(lease);
                    throw maybeAborted;
                }
                throwIfLost(lease);
                return result;
            }));
        } finally {
            lease.release();
        }
    }

    /** Like {@link #call}, for a callback without a result. */
    public <X extends Exception> void run(DistributedLock lock, Duration wait, HandleConsumer<X> callback)
            throws X, InterruptedException {
        call(lock, wait, callback.asCallback());
    }

    private static void throwIfLost(Lease lease) {
        if (!lease.isHeld()) {
            lease.close(); // throws with the cause of the loss
        }
    }

    private static Handle withoutTransaction(Handle handle) {
        if (handle.isInTransaction()) {
            throw new IllegalStateException(
                    "a fenced transaction must commit before its lock is released, but its connection is in a"
                            + " transaction already; call it outside of that one, turn on autocommit in the pool, or use Fence.claim");
        }
        return handle;
    }
}
