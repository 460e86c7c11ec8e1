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
    public static DatabaseParts parts(ConnectionSource connections, LockTable table, String server) {
        PostgresErrors errors = new PostgresErrors(table, server);
        ServerCapabilities capabilities = new ServerCapabilities(table, errors);
        LockSql sql = new LockSql(table);
        ReadSql readSql = new ReadSql(table);
        var executor = new OperationExecutor(connections, new PostgresDialect(errors, capabilities, table));
        var signals = new PostgresReleaseSignals(connections, sql, readSql, capabilities, executor, errors);
        return new DatabaseParts(
                server + ", table " + table,
                executor,
                new LeaseOperations(sql, capabilities, errors, signals::ownWaiterId),
                new ReadOperations(readSql, capabilities, errors.general(), signals::notifyEach),
                new PostgresBatchRenewal(sql, readSql, executor, capabilities, errors),
                (repeated, deadline) -> {},
                signals,
                new PostgresInspection(sql, executor, capabilities, signals::ownWaiterId),
                new IdleRowDeletion(sql),
                new TableCreation(table, executor, errors)::run);
    }
}
