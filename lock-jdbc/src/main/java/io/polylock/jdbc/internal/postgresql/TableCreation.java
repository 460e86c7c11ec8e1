// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.postgresql;

import io.polylock.LockBackendException;
import io.polylock.jdbc.internal.operation.OperationExecutor;
import io.polylock.jdbc.internal.table.LockTable;
import io.polylock.jdbc.internal.table.SchemaFile;
import io.polylock.spi.Deadline;
import java.time.Duration;
import java.util.Map;

/** Creates the lock table if there is none. Other clients may do the same at the same time. */
final class TableCreation {

    private static final Duration TIME_LIMIT = Duration.ofSeconds(10);
    private static final String FIND = """
            SELECT pg_catalog.to_regclass(:table) IS NOT NULL AS exists, pg_catalog.quote_ident(current_user) AS role
            """;

    private final PostgresTable table;
    private final OperationExecutor executor;
    private final PostgresErrors errors;

    TableCreation(PostgresTable table, OperationExecutor executor, PostgresErrors errors) {
        this.table = table;
        this.executor = executor;
        this.errors = errors;
    }

    /**
     * The state before the creation.
     *
     * @param exists whether there is a table
     * @param role the current role, quoted as in a statement
     */
    private record Found(boolean exists, String role) {}

    /** The SQL that creates the table if there is none. */
    static String statement(LockTable table) {
        return new SchemaFile("polylock.sql", "public.polylock").statement(table.quoted());
    }

    /** Sends no CREATE if there is a table, because even IF NOT EXISTS needs the privilege to create one. */
    void run() {
        Deadline deadline = Deadline.in(TIME_LIMIT);
        Found before = find(deadline);
        if (before.exists()) {
            return;
        }
        try {
            executor.run(deadline, connection -> {
                PostgresSession.execute(connection.jdbc(), statement(table.name()));
                return true;
            });
        } catch (LockBackendException e) {
            if (!existsAfter(e, deadline)) {
                throw PostgresErrors.isPermissionDenied(e) ? errors.mayNotCreateTable(before.role(), e) : e;
            }
        }
    }

    /** Whether another client has created the table meanwhile. A failure to find out is added to the first one. */
    private boolean existsAfter(LockBackendException failure, Deadline deadline) {
        try {
            return find(deadline).exists();
        } catch (LockBackendException e) {
            failure.addSuppressed(e);
            return false;
        }
    }

    private Found find(Deadline deadline) {
        Map<String, String> name = Map.of("table", table.name().quoted());
        return executor.run(
                deadline,
                connection -> table.statement(connection, FIND)
                        .row(name, row -> new Found(row.getBoolean("exists"), row.getString("role")))
                        .orElseThrow());
    }
}
