// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.mysql;

import io.polylock.jdbc.internal.operation.OperationExecutor;
import io.polylock.jdbc.internal.queue.StatementQueue.SharedStatement;
import io.polylock.jdbc.internal.table.DatabaseParts;
import io.polylock.jdbc.internal.table.TableSettings;
import io.polylock.spi.Deadline;
import java.time.Duration;

/** Assembles the parts of a backend for MySQL or MariaDB. */
public final class MySqlDatabase {

    /** The largest number of requests in a shared statement. */
    public static final int MOST_SHARED_REQUESTS = SharedWrites.MOST_ROWS;

    private static final Duration CREATION_TIME_LIMIT = Duration.ofSeconds(10);

    private MySqlDatabase() {}

    /**
     * Sends nothing yet.
     *
     * @param server the description of the server in messages
     */
    public static DatabaseParts parts(OperationExecutor executor, TableSettings settings, String server) {
        MySqlErrors errors = new MySqlErrors(settings.table(), server);
        TimedStatements timed = new TimedStatements(errors.general(), executor.threads());
        MySqlTable table = new MySqlTable(settings.table(), timed, errors.general());
        var signals = new PolledSignals(table, executor, settings.pollInterval());
        var shared = new SharedWrites(
                table, timed, signals::interestIn, settings.retention().duration());
        var leases = new MySqlLeases(table, timed, errors, signals);
        var readers = new MySqlReaders(table, timed, leases, shared);
        var batches = new MySqlBatchRenewal(table, timed, executor, errors.general());
        return new DatabaseParts(
                new MySqlDialect(errors, table, timed, executor.threads().clock()),
                errors.general(),
                leases,
                readers,
                shared::acquireAll,
                SharedStatement.byMode(shared::releaseAll, readers::releaseAll),
                MOST_SHARED_REQUESTS,
                batches,
                signals,
                new MySqlInspection(table, timed),
                new MySqlRowDeletion(table, timed),
                () -> executor.run(Deadline.in(CREATION_TIME_LIMIT), table::create));
    }
}
