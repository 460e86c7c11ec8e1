// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.postgresql;

import io.polylock.jdbc.internal.connection.ConnectionSource;
import io.polylock.jdbc.internal.connection.OperationExecutor;
import io.polylock.jdbc.internal.table.DatabaseParts;
import io.polylock.jdbc.internal.table.LockTable;

/** Assembles the parts of a backend for PostgreSQL. */
public final class PostgresDatabase {

    private PostgresDatabase() {}

    /**
     * Sends nothing yet.
     *
     * @param server the description of the server in messages
     */
    public static DatabaseParts parts(
            ConnectionSource connections, OperationExecutor executor, LockTable name, String server) {
        PostgresErrors errors = new PostgresErrors(name, server);
        PostgresTable table = new PostgresTable(name, new ServerCapabilities(name, errors));
        var signals = new PostgresReleaseSignals(connections, table, executor, errors);
        return new DatabaseParts(
                server + ", table " + name,
                new PostgresDialect(errors, table.capabilities(), name),
                new LeaseOperations(table, errors, signals::ownWaiterId),
                new ReadOperations(table, errors.general(), signals::notifyEach),
                new PostgresBatchRenewal(table, executor, errors),
                (repeated, deadline) -> {},
                signals,
                new PostgresInspection(table, signals::ownWaiterId),
                new IdleRowDeletion(table),
                new TableCreation(name, executor, errors)::run);
    }
}
