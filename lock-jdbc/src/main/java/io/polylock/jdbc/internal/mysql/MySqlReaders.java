// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.mysql;

import static io.polylock.jdbc.internal.mysql.MySqlTable.names;

import io.polylock.LockBackendException;
import io.polylock.engine.internal.support.SafeLog;
import io.polylock.jdbc.internal.driver.LentConnection;
import io.polylock.jdbc.internal.driver.NotSentException;
import io.polylock.jdbc.internal.driver.TimedConnection;
import io.polylock.jdbc.internal.mysql.sql.BoundSql;
import io.polylock.jdbc.internal.mysql.sql.LockRow;
import io.polylock.jdbc.internal.mysql.sql.ReadStatements;
import io.polylock.jdbc.internal.queue.Decision;
import io.polylock.jdbc.internal.table.GroupFormat;
import io.polylock.jdbc.internal.table.LeaseStatements;
import io.polylock.jdbc.internal.table.ReleaseResult;
import io.polylock.spi.Acquisition;
import io.polylock.spi.Deadline;
import io.polylock.spi.LockRequest;
import io.polylock.spi.Ownership;
import java.lang.System.Logger.Level;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Acquires, renews and releases readers, each in one statement. Thread-safe.
 *
 * <p>A statement can neither count the members nor find the last end. So the row is read and {@linkplain ReadStatements#compact compacted}
 * after a release that leaves other entries, for a waiting writer, and when a group has no room for another entry.
 */
final class MySqlReaders implements LeaseStatements.OfReaders {

    private static final Acquisition NO_ROOM = MySqlLeases.contendedFor(0);

    private final MySqlTable table;
    private final TimedStatements timed;
    private final MySqlLeases leases;
    private final SharedWrites shared;

    MySqlReaders(MySqlTable table, TimedStatements timed, MySqlLeases leases, SharedWrites shared) {
        this.table = table;
        this.timed = timed;
        this.leases = leases;
        this.shared = shared;
    }

    /** Asks a second time if ended entries have taken the room. */
    @Override
    public Acquisition acquire(TimedConnection connection, LockRequest request) throws SQLException {
        BoundSql sql = table.readStatements(connection)
                .acquire(request, leases.signals().interestIn(request.name()));
        Optional<Acquisition> answer = decided(connection, sql, request);
        if (answer.isPresent()) {
            return answer.get();
        }
        Optional<LockRow> row = read(connection, List.of(request)).stream().findFirst();
        Optional<Acquisition> refusal = row.flatMap(LockRow::refusalOfReader);
        if (refusal.isPresent()) {
            return refusal.get();
        }
        if (row.isPresent()) {
            compact(connection, row.get(), connection.deadline());
        }
        return decided(connection, sql, request).orElse(GroupFormat.ASK_AGAIN);
    }

    @Override
    public Ownership renew(TimedConnection connection, LockRequest request) throws SQLException {
        long key = leases.key(connection, table.readStatements(connection).renew(request));
        return leases.result(connection, key, request).ownership();
    }

    /** Also compacts after a repeated release, because the answer to the first one may have been lost. */
    @Override
    public ReleaseResult release(TimedConnection connection, LockRequest request) throws SQLException {
        long key = leases.key(connection, table.readStatements(connection).release(request));
        ReleaseResult result = leases.result(connection, key, request);
        if (key != ReadStatements.ENDED && result != ReleaseResult.ABSENT) {
            tryToCompact(connection, List.of(request), connection.deadline());
        }
        return result;
    }

    Map<String, Decision<ReleaseResult>> releaseAll(TimedConnection connection, List<LockRequest> requests)
            throws SQLException {
        Deadline end = shared.onServer(connection, requests);
        Map<String, Decision<ReleaseResult>> decisions = shared.releaseAll(connection, requests);
        List<LockRequest> besideOthers = requests.stream()
                .filter(request ->
                        decisions.get(Decision.subject(request)) instanceof Decision.Answer<ReleaseResult> answer
                                && answer.result() == ReleaseResult.OTHERS_WAIT)
                .toList();
        if (!besideOthers.isEmpty()) {
            tryToCompact(connection, besideOthers, end);
        }
        return decisions;
    }

    /** Also compacts, because a failed compaction may have left the lock to a reader that is gone. */
    @Override
    public void holdBack(TimedConnection connection, LockRequest request) throws SQLException {
        BoundSql sql = table.statements(connection).forReaders().holdBack(request);
        if (timed.update(connection, sql).count() > 0) {
            tryToCompact(connection, List.of(request), connection.deadline());
        }
    }

    /** Empty if the statement has changed no lease, and only the row tells why. */
    private Optional<Acquisition> decided(TimedConnection connection, BoundSql sql, LockRequest request)
            throws SQLException {
        return leases.grant(connection, sql, request).filter(answer -> !answer.equals(NO_ROOM));
    }

    /** Waits for rows for half of the time until {@code end}. The failure for one row does not keep the others from being compacted. */
    private void tryToCompact(TimedConnection connection, List<LockRequest> requests, Deadline end)
            throws SQLException {
        Deadline onServer = end.share(2, Duration.ZERO);
        Collection<LockRow> rows = List.of();
        try {
            rows = onServer.hasPassed() ? rows : read(connection, requests);
        } catch (SQLException | LockBackendException e) {
            ignoreIfEnded(connection, e);
        }
        for (LockRow row : rows) {
            try {
                compact(connection, row, onServer);
            } catch (SQLException | LockBackendException e) {
                ignoreIfEnded(connection, e);
            }
        }
    }

    /**
     * Only logs a failure, because the requests themselves have succeeded. Throws it if the statement may still run on the server, so that
     * its session is counted.
     */
    private static void ignoreIfEnded(TimedConnection connection, Exception failure) throws SQLException {
        if (failure instanceof NotSentException) {
            LentConnection.abort(connection.jdbc());
        } else if (failure instanceof SQLException e && e.getErrorCode() <= 0 && !MySqlErrors.isCancellation(e)) {
            throw e;
        }
        SafeLog.log(Level.DEBUG, "the readers of a lock were not compacted", failure);
    }

    private Collection<LockRow> read(TimedConnection connection, List<LockRequest> requests) throws SQLException {
        return table.rows(connection, Set.copyOf(names(requests)), LockRow.Columns.WITH_READERS)
                .values();
    }

    private void compact(TimedConnection connection, LockRow row, Deadline onServer) throws SQLException {
        if (row.needsCompaction()) {
            timed.update(connection, table.readStatements(connection).compact(row), onServer);
        }
    }
}
