// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc;

import io.polylock.LockBackendException;
import io.polylock.internal.support.Deadline;
import io.polylock.internal.support.Retention;
import io.polylock.internal.support.SafeLog;
import io.polylock.spi.LockName;
import java.lang.System.Logger.Level;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/** Deletes the rows of locks that were unused for the retention, in small batches. Skips locked rows. Thread-safe. */
final class IdleRowCleanup {

    private static final Duration LONGEST_PERIOD = Duration.ofMinutes(15);
    private static final Duration BATCH_TIME_LIMIT = Duration.ofSeconds(5);
    private static final int BATCH = 1_000;

    /** At the close, only the batch at the first name begins after this time. */
    private static final Duration CLOSE_BUDGET = Duration.ofMillis(50);

    private static final Duration CLOSE_BATCH_TIME_LIMIT = Duration.ofMillis(250);

    private final NamedStatement deleteIdle;
    private final OperationExecutor executor;
    private final Duration retention;
    private final long periodNanos;
    private final AtomicLong nextNanos;
    private volatile Optional<String> lastAcquired = Optional.empty();
    private volatile boolean hasStarted;

    /**
     * The result of one statement.
     *
     * @param lastName the name of the last row that was read, empty if there was none
     */
    private record Batch(int read, String lastName, int deleted) {}

    IdleRowCleanup(LockSql sql, OperationExecutor executor, Retention retention) {
        this.deleteIdle = NamedStatement.of(sql.deleteIdle());
        this.executor = executor;
        this.retention = retention.duration();
        this.periodNanos =
                Math.min(LONGEST_PERIOD.toNanos(), retention.duration().toNanos() / 4);
        // a random start, because the clients of a service may have been started at the same moment
        this.nextNanos =
                new AtomicLong(System.nanoTime() + ThreadLocalRandom.current().nextLong(periodNanos / 10, periodNanos));
    }

    /** Starts a cleanup in the background if one is due and none runs. Called after each acquire, because rows appear only there. */
    void startIfDue(LockName acquired) {
        lastAcquired = Optional.of(acquired.value());
        long now = System.nanoTime();
        long next = nextNanos.get();
        if (next - now <= 0 && nextNanos.compareAndSet(next, now + LONGEST_PERIOD.toNanos())) {
            hasStarted = true;
            executor.runInBackground(() -> {
                try {
                    run(retention);
                } finally {
                    nextNanos.set(System.nanoTime() + periodNanos);
                }
            });
        }
    }

    /**
     * Cleans for a moment if the backend ends before its first cleanup, because a table may have only short-lived clients. Begins after the
     * last lock of this client, so that clients with different locks reach different parts of a large table.
     */
    void runAtClose() {
        if (lastAcquired.isPresent() && !hasStarted) {
            try {
                Deadline lastStart = Deadline.in(CLOSE_BUDGET);
                run(lastAcquired.get(), retention, lastStart, CLOSE_BATCH_TIME_LIMIT);
                run("", retention, lastStart, CLOSE_BATCH_TIME_LIMIT);
            } catch (LockBackendException e) {
                SafeLog.log(Level.DEBUG, "the cleanup at the close failed", e);
            }
        }
    }

    /** Returns the number of deleted rows. */
    long run(Duration unusedFor) {
        hasStarted = true;
        return run("", unusedFor, Deadline.in(LONGEST_PERIOD), BATCH_TIME_LIMIT);
    }

    private long run(String after, Duration unusedFor, Deadline lastStart, Duration batchTimeLimit) {
        Batch batch = deleteAfter(after, unusedFor, batchTimeLimit);
        long deleted = batch.deleted();
        while (batch.read() == BATCH && !lastStart.hasPassed()) {
            batch = deleteAfter(batch.lastName(), unusedFor, batchTimeLimit);
            deleted += batch.deleted();
        }
        return deleted;
    }

    private Batch deleteAfter(String name, Duration unusedFor, Duration timeLimit) {
        return executor.runOnUnreservedConnection(Deadline.in(timeLimit), (connection, deadline) -> {
            Map<String, Object> parameters = Map.of(
                    "after",
                    name,
                    "limit",
                    BATCH,
                    "retention",
                    TimeUnit.MICROSECONDS.convert(unusedFor),
                    "lockTimeout",
                    LockSql.lockTimeout(deadline));
            return deleteIdle
                    .execute(connection, parameters, IdleRowCleanup::batch)
                    .orElseThrow();
        });
    }

    private static Batch batch(ResultSet row) throws SQLException {
        return new Batch(
                row.getInt("read"), Optional.ofNullable(row.getString("last")).orElse(""), row.getInt("deleted"));
    }
}
