// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc;

import io.polylock.internal.support.Deadline;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.jdbi.v3.core.Handle;

/**
 * Deletes the rows of locks that were unused for an hour, in small batches. Skips locked rows. Thread-safe.
 */
final class IdleRowCleanup {

    /** Every store must remember a fencing token for this time. */
    static final Duration RETENTION = Duration.ofHours(1);

    private static final Duration PERIOD = Duration.ofMinutes(15);
    private static final Duration BATCH_TIME_LIMIT = Duration.ofSeconds(5);
    private static final int BATCH = 1_000;

    private final LockSql sql;
    private final OperationExecutor executor;
    private final AtomicLong nextNanos;

    /**
     * The result of one statement.
     *
     * @param lastName the name of the last row that was read, empty if there was none
     */
    private record Batch(int read, String lastName, int deleted) {}

    IdleRowCleanup(LockSql sql, OperationExecutor executor) {
        this.sql = sql;
        this.executor = executor;
        // a random start, because the clients of a service may have been started at the same moment
        this.nextNanos =
                new AtomicLong(System.nanoTime() + ThreadLocalRandom.current().nextLong(PERIOD.toNanos()));
    }

    /** Starts a cleanup in the background if one is due. Called by each acquire, because rows appear only there. */
    void startIfDue() {
        long now = System.nanoTime();
        long next = nextNanos.get();
        if (next - now <= 0 && nextNanos.compareAndSet(next, now + PERIOD.toNanos())) {
            executor.runInBackground(() -> run(RETENTION));
        }
    }

    /** Returns the number of deleted rows. */
    long run(Duration retention) {
        long deleted = 0;
        Batch batch = new Batch(BATCH, "", 0);
        while (batch.read() == BATCH) {
            batch = deleteAfter(batch.lastName(), retention);
            deleted += batch.deleted();
        }
        return deleted;
    }

    private Batch deleteAfter(String name, Duration retention) {
        return executor.runOnUnreservedConnection(Deadline.in(BATCH_TIME_LIMIT), (connection, deadline) -> {
            try (Handle handle = JdbiHandles.open(connection)) {
                return JdbiHandles.query(handle, sql.deleteIdle())
                        .bind("after", name)
                        .bind("limit", BATCH)
                        .bind("retention", TimeUnit.MICROSECONDS.convert(retention))
                        .bind("lockTimeout", LockSql.lockTimeout(deadline))
                        .map((row, context) -> new Batch(
                                row.getInt("read"),
                                Optional.ofNullable(row.getString("last")).orElse(""),
                                row.getInt("deleted")))
                        .one();
            }
        });
    }
}
