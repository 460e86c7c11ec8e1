// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.postgresql;

import io.polylock.jdbc.internal.operation.OperationExecutor;
import io.polylock.jdbc.internal.queue.StatementQueue.SharedStatement;
import io.polylock.jdbc.internal.table.DatabaseParts;
import io.polylock.jdbc.internal.table.LockTable;
import io.polylock.spi.ReadLeases;

/** Assembles the parts of a backend for PostgreSQL. */
public final class PostgresDatabase {

    private PostgresDatabase() {}

    /**
     * Sends nothing yet.
     *
     * @param server the description of the server in messages
     */
    public static DatabaseParts parts(OperationExecutor executor, LockTable name, String server) {
        PostgresErrors errors = new PostgresErrors(name, server);
        PostgresTable table = new PostgresTable(name, errors.general());
        var signals = new PostgresReleaseSignals(table, executor, errors);
        var writers = new LeaseOperations(table, errors.general(), signals::ownWaiterId, signals::foreignHolderSeen);
        var readers = new ReadOperations(table, errors.general(), signals::notifyEach);
        return new DatabaseParts(
                new PostgresDialect(errors, table),
                errors.general(),
                writers,
                readers,
                SharedStatement.byMode(writers::acquireAll, readers::acquireAll),
                SharedStatement.byMode(writers::releaseAll, readers::releaseAll),
                ReadLeases.MAX_READERS,
                new PostgresBatchRenewal(table, executor, errors.general()),
                signals,
                new PostgresInspection(table, signals::ownWaiterId),
                new IdleRowDeletion(table),
                new TableCreation(table, executor, errors)::run);
    }
}
