// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.postgresql;

import io.polylock.jdbc.internal.connection.ConnectionErrors;
import io.polylock.jdbc.internal.connection.Decision;
import io.polylock.jdbc.internal.table.GroupFormat;
import io.polylock.jdbc.internal.table.LeaseStatements;
import io.polylock.jdbc.internal.table.ReleaseResult;
import io.polylock.spi.Acquisition;
import io.polylock.spi.Deadline;
import io.polylock.spi.LockName;
import io.polylock.spi.LockRequest;
import io.polylock.spi.Ownership;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * Acquires, renews and releases readers. One reader takes the same statement as many. Thread-safe.
 *
 * @param groupStarted gets each lock whose group has started while clients wait
 */
record ReadOperations(PostgresTable table, ConnectionErrors errors, Consumer<LockName> groupStarted)
        implements LeaseStatements.OfReaders {

    /** The TTL that removes a reader. */
    private static final long NO_TTL = 0;

    @Override
    public Acquisition acquire(Connection connection, LockRequest request, Deadline deadline) throws SQLException {
        table.capabilities().checkForReaders(connection);
        return table.statement(ReadSql.ACQUIRE)
                .execute(connection, LeaseOperations.toAcquire(List.of(request), deadline), this::acquisition)
                .orElse(Optional.of(GroupFormat.ASK_AGAIN))
                .orElseThrow(() -> errors.tokensExhausted(request.name().value()));
    }

    @Override
    public Map<String, Decision<Acquisition>> acquireAll(
            Connection connection, List<LockRequest> requests, Deadline deadline) throws SQLException {
        table.capabilities().checkForReaders(connection);
        return table.statement(ReadSql.ACQUIRE)
                .executeBySubject(
                        connection,
                        LeaseOperations.toAcquire(requests, PostgresBatchRenewal.rowWaitEnd(deadline)),
                        row -> acquisition(row).map(Decision::of).orElseGet(Decision.Undecided::new));
    }

    @Override
    public Ownership renew(Connection connection, LockRequest request, Deadline deadline) throws SQLException {
        return table.checked(connection, ReadSql.CHANGE)
                .execute(
                        connection,
                        PostgresBatchRenewal.parameters(List.of(request), LockRequest::ttlMicros, deadline),
                        RowReader::ownership)
                .orElse(Ownership.ABSENT);
    }

    @Override
    public ReleaseResult release(Connection connection, LockRequest request, Deadline deadline) throws SQLException {
        return table.checked(connection, ReadSql.CHANGE)
                .execute(connection, toRelease(List.of(request), deadline), RowReader::releaseResult)
                .orElse(ReleaseResult.ABSENT);
    }

    /** Waits for a locked row, because the other readers of a lock often change it. */
    @Override
    public Map<String, Decision<ReleaseResult>> releaseAll(
            Connection connection, List<LockRequest> requests, Deadline deadline) throws SQLException {
        return table.checked(connection, ReadSql.CHANGE)
                .executeBySubject(
                        connection,
                        toRelease(requests, PostgresBatchRenewal.rowWaitEnd(deadline)),
                        row -> Decision.of(RowReader.releaseResult(row)));
    }

    @Override
    public void holdBack(Connection connection, LockRequest request, Deadline deadline) throws SQLException {
        table.checked(connection, ReadSql.HOLD_BACK)
                .execute(connection, LeaseOperations.parameters(request, LockSql.lockTimeout(deadline)), row -> true);
    }

    /** A signal may precede the commit, because the requests of the signalled clients then wait for the row. */
    private Optional<Acquisition> acquisition(ResultSet row) throws SQLException {
        if (row.getBoolean("signals")) {
            groupStarted.accept(new LockName(row.getString("name")));
        }
        return RowReader.acquisition(row);
    }

    private static Map<String, Object> toRelease(List<LockRequest> requests, Deadline waitEnd) {
        return PostgresBatchRenewal.parameters(requests, request -> NO_TTL, waitEnd);
    }
}
