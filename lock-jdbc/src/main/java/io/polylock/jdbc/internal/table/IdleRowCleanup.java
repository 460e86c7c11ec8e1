// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.table;

import io.polylock.engine.internal.support.BestEffort;
import io.polylock.engine.internal.support.ExpiringFlag;
import io.polylock.jdbc.internal.driver.TimedConnection;
import io.polylock.jdbc.internal.operation.OperationExecutor;
import io.polylock.spi.Deadline;
import io.polylock.spi.LockName;
import io.polylock.spi.support.Retention;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.function.Supplier;

/**
 * Deletes the rows of locks that were unused for the retention, in small batches. Skips locked rows. Thread-safe.
 *
 * <ol>
 *   <li>An acquire request starts a cleanup in the background if one is due: four times in a retention, and at least every 15 minutes.
 *   <li>The cleanup goes through the table in the order of the names, one batch at a time.
 *   <li>A client that closes before its first cleanup cleans for about 50 ms, after its last lock and from the first name.
 * </ol>
 */
public final class IdleRowCleanup {

    private static final Duration LONGEST_PERIOD = Duration.ofMinutes(15);
    private static final Duration BATCH_TIME_LIMIT = Duration.ofSeconds(5);

    /** At the close, only the batch at the first name begins after this time. */
    private static final Duration CLOSE_BUDGET = Duration.ofMillis(50);

    private static final Duration CLOSE_BATCH_TIME_LIMIT = Duration.ofMillis(250);

    private final Supplier<Step> step;
    private final OperationExecutor executor;
    private final Duration retention;
    private final Duration period;
    private final ExpiringFlag isPausing = new ExpiringFlag();
    private volatile Optional<String> lastAcquired = Optional.empty();
    private volatile boolean hasStarted;

    /** Deletes the idle rows among the next ones by name. */
    public interface Step {

        /**
         * Runs one batch.
         *
         * @param after the name after which it begins; empty text for the first row
         */
        Batch deleteAfter(TimedConnection connection, String after, Duration unusedFor) throws SQLException;
    }

    /**
     * The result of a step.
     *
     * @param next the name after which the next step begins; empty after the last row
     */
    public record Batch(Optional<String> next, int deleted) {}

    public IdleRowCleanup(Supplier<Step> step, OperationExecutor executor, Retention retention) {
        this.step = step;
        this.executor = executor;
        this.retention = retention.duration();
        this.period = Collections.min(List.of(LONGEST_PERIOD, this.retention.dividedBy(4)));
        // a random start, because the clients of a service may have been started at the same moment
        Random random = executor.threads().clock().random();
        isPausing.setFor(Duration.ofNanos(random.nextLong(period.toNanos() / 10, period.toNanos())));
    }

    /** Starts a cleanup in the background if one is due and none runs. Called after each acquire, because rows appear only there. */
    public void startIfDue(LockName acquired) {
        lastAcquired = Optional.of(acquired.value());
        if (isPausing.trySetFor(LONGEST_PERIOD)) {
            hasStarted = true;
            executor.background().start(() -> {
                try {
                    run(retention);
                } finally {
                    isPausing.setFor(period);
                }
            });
        }
    }

    /**
     * Cleans for a moment if the backend ends before its first cleanup, because a table may have only short-lived clients. Begins after the
     * last lock of this client, so that clients with different locks reach different parts of a large table.
     */
    public void runAtClose() {
        if (lastAcquired.isPresent() && !hasStarted) {
            BestEffort.run("the cleanup at the close failed", () -> {
                Deadline lastStart = Deadline.in(CLOSE_BUDGET);
                run(lastAcquired.get(), retention, lastStart, CLOSE_BATCH_TIME_LIMIT);
                run("", retention, lastStart, CLOSE_BATCH_TIME_LIMIT);
            });
        }
    }

    /** Returns the number of deleted rows. */
    public long run(Duration unusedFor) {
        hasStarted = true;
        return run("", unusedFor, Deadline.in(LONGEST_PERIOD), BATCH_TIME_LIMIT);
    }

    private long run(String after, Duration unusedFor, Deadline lastStart, Duration batchTimeLimit) {
        long deleted = 0;
        Optional<String> next = Optional.of(after);
        do {
            String name = next.get();
            Batch batch = executor.runOnUnreservedConnection(
                    Deadline.in(batchTimeLimit), connection -> step.get().deleteAfter(connection, name, unusedFor));
            deleted += batch.deleted();
            next = batch.next();
        } while (next.isPresent() && !lastStart.hasPassed());
        return deleted;
    }
}
