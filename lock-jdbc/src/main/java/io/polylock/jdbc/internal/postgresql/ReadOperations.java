// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.postgresql;

import static io.polylock.jdbc.internal.table.NamedParameters.valuesOf;

import io.polylock.jdbc.internal.driver.RowMapper;
import io.polylock.jdbc.internal.driver.SqlErrors;
import io.polylock.jdbc.internal.driver.TimedConnection;
import io.polylock.jdbc.internal.postgresql.sql.Parameters;
import io.polylock.jdbc.internal.postgresql.sql.ReadSql;
import io.polylock.jdbc.internal.postgresql.sql.RowReader;
import io.polylock.jdbc.internal.queue.Decision;
import io.polylock.jdbc.internal.table.GroupFormat;
import io.polylock.jdbc.internal.table.LeaseStatements;
import io.polylock.jdbc.internal.table.ReleaseResult;
import io.polylock.spi.Acquisition;
import io.polylock.spi.LockName;
import io.polylock.spi.LockRequest;
import io.polylock.spi.Ownership;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * Acquires, renews and releases readers. One reader takes the same statement as many. Thread-safe.
 */
final class ReadOperations implements LeaseStatements.OfReaders {

    /** The TTL that removes a reader. */
    private static final long NO_TTL = 0;

    private final PostgresTable table;
    private final SqlErrors errors;
    private final Consumer<LockName> groupStarted;

    /**
     * @param groupStarted gets each lock whose group has started while clients wait
     */
    ReadOperations(PostgresTable table, SqlErrors errors, Consumer<LockName> groupStarted) {
        this.table = table;
        this.errors = errors;
        this.groupStarted = groupStarted;
    }

    @Override
    public Acquisition acquire(TimedConnection connection, LockRequest request) throws SQLException {
        table.checkForReaders(connection);
        return table.statement(connection, ReadSql.ACQUIRE)
                .row(Parameters.ofAll(List.of(request)), this::acquisition)
                .orElse(Optional.of(GroupFormat.ASK_AGAIN))
                .orElseThrow(() -> errors.tokensExhausted(request.name().value()));
    }

    Map<String, Decision<Acquisition>> acquireAll(TimedConnection connection, List<LockRequest> requests)
            throws SQLException {
        table.checkForReaders(connection);
        RowMapper<Decision<Acquisition>> decision =
                row -> acquisition(row).map(Decision::of).orElseGet(Decision.Undecided::new);
        return table.statement(connection, ReadSql.ACQUIRE)
                .waitingBriefly()
                .bySubject(Parameters.ofAll(requests), decision);
    }

    @Override
    public Ownership renew(TimedConnection connection, LockRequest request) throws SQLException {
        return table.checked(connection, ReadSql.CHANGE)
                .row(Parameters.toChange(List.of(request), LockRequest::ttlMicros), RowReader::ownership)
                .orElse(Ownership.ABSENT);
    }

    @Override
    public ReleaseResult release(TimedConnection connection, LockRequest request) throws SQLException {
        return table.checked(connection, ReadSql.CHANGE)
                .row(Parameters.toChange(List.of(request), reader -> NO_TTL), RowReader::releaseResult)
                .orElse(ReleaseResult.ABSENT);
    }

    /** Waits for a locked row, because the other readers of a lock often change it. */
    Map<String, Decision<ReleaseResult>> releaseAll(TimedConnection connection, List<LockRequest> requests)
            throws SQLException {
        return table.checked(connection, ReadSql.CHANGE)
                .waitingBriefly()
                .bySubject(
                        Parameters.toChange(requests, reader -> NO_TTL),
                        row -> Decision.of(RowReader.releaseResult(row)));
    }

    @Override
    public void holdBack(TimedConnection connection, LockRequest request) throws SQLException {
        table.checked(connection, ReadSql.HOLD_BACK).row(valuesOf(request), row -> true);
    }

    /** A signal may precede the commit, because the requests of the signalled clients then wait for the row. */
    private Optional<Acquisition> acquisition(ResultSet row) throws SQLException {
        if (row.getBoolean("signals")) {
            groupStarted.accept(new LockName(row.getString("name")));
        }
        return RowReader.acquisition(row);
    }
}
