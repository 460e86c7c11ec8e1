// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.mysql;

import io.polylock.LockBackendException;
import io.polylock.internal.support.SafeLog;
import io.polylock.jdbc.internal.connection.OperationExecutor;
import io.polylock.jdbc.internal.connection.RowQueues;
import io.polylock.jdbc.internal.table.GroupFormat;
import io.polylock.jdbc.internal.table.IdleRowCleanup;
import io.polylock.jdbc.internal.table.RunningRenewals;
import io.polylock.spi.Acquisition;
import io.polylock.spi.Deadline;
import io.polylock.spi.LockRequest;
import io.polylock.spi.Ownership;
import io.polylock.spi.ReadLeases;
import java.lang.System.Logger.Level;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Optional;

/**
 * Acquires, renews and releases readers, each in one statement. The poll of each client notices the start and the end of a group.
 * Thread-safe.
 *
 * <p>A statement can neither count the members nor find the last end. So the row is read and {@linkplain ReadStatements#compact compacted}
 * after a release that leaves other entries, for a waiting writer, and when a group has no room for another entry.
 */
final class MySqlReadLeases implements ReadLeases {

    private static final Acquisition FULL = new Acquisition.Contended(Optional.of(RETRY_WHEN_FULL));
    private static final Acquisition NO_ROOM = MySqlLeases.contendedFor(0);

    private final MySqlLeases leases;
    private final MySqlTable table;
    private final PolledSignals signals;
    private final IdleRowCleanup cleanup;
    private final RunningRenewals renewals;
    private final RowQueues acquires;
    private final RowQueues changes;

    MySqlReadLeases(
            MySqlLeases leases,
            OperationExecutor executor,
            PolledSignals signals,
            IdleRowCleanup cleanup,
            RunningRenewals renewals) {
        this.renewals = renewals;
        this.leases = leases;
        this.table = leases.table();
        this.signals = signals;
        this.cleanup = cleanup;
        this.acquires = executor.acquireRowQueues(MySqlErrors::hasWaitedForRow);
        this.changes = executor.releaseRowQueues(MySqlErrors::hasWaitedForRow);
    }

    @Override
    public Acquisition tryAcquireRead(LockRequest request) {
        Acquisition answer = acquires.run(request, (connection, deadline) -> acquire(connection, request, deadline));
        cleanup.startIfDue(request.name());
        return answer;
    }

    @Override
    public Ownership renewRead(LockRequest request) {
        return renewals.run(request, this::renew);
    }

    private Ownership renew(LockRequest request) {
        return changes.run(request, (connection, deadline) -> {
            long key = leases.key(
                    connection, table.readStatements(connection, deadline).renew(request), deadline);
            if (key == 0) {
                return table.lease(connection, request.name(), deadline).isPresent()
                        ? Ownership.OTHER_OWNER
                        : Ownership.ABSENT;
            }
            return key == MySqlStatements.OTHER_OWNER ? Ownership.OTHER_OWNER : Ownership.HELD;
        });
    }

    /** Also compacts after a repeated release, because the answer to the first one may have been lost. */
    @Override
    public Ownership releaseRead(LockRequest request) {
        Deadline end = Deadline.in(request.answerWithin());
        long key = changes.run(request, (connection, deadline) -> {
            long reported = leases.key(
                    connection, table.readStatements(connection, deadline).release(request), deadline);
            return reported == 0
                            && table.lease(connection, request.name(), deadline).isPresent()
                    ? MySqlStatements.OTHER_OWNER
                    : reported;
        });
        if (key == 0) {
            return Ownership.ABSENT;
        }
        if (key != ReadStatements.ENDED) {
            tryToCompact(request, end);
        }
        return key == MySqlStatements.OTHER_OWNER ? Ownership.OTHER_OWNER : Ownership.HELD;
    }

    /** Also compacts, because a failed compaction may have left the lock to a reader that is gone. */
    @Override
    public void holdBackReaders(LockRequest request) {
        Deadline end = Deadline.in(request.answerWithin());
        acquires.run(request, (connection, deadline) -> leases.timed()
                .update(
                        connection,
                        table.statements(connection, deadline).forReaders().holdBack(request),
                        deadline));
        tryToCompact(request, end);
    }

    /** Asks a second time if ended entries have taken the room. */
    private Acquisition acquire(Connection connection, LockRequest request, Deadline deadline) throws SQLException {
        BoundSql sql = table.readStatements(connection, deadline).acquire(request, signals.interestIn(request.name()));
        Optional<Acquisition> answer = decided(connection, sql, request, deadline);
        if (answer.isPresent()) {
            return answer.get();
        }
        Optional<LockRow> row = table.withReaders(connection, request.name(), deadline);
        Optional<Acquisition> refusal = row.flatMap(MySqlReadLeases::refusal);
        if (refusal.isPresent()) {
            return refusal.get();
        }
        compact(connection, row, deadline);
        return decided(connection, sql, request, deadline).orElse(GroupFormat.ASK_AGAIN);
    }

    /** Empty if the statement has changed no lease, and only the row tells why. */
    private Optional<Acquisition> decided(Connection connection, BoundSql sql, LockRequest request, Deadline deadline)
            throws SQLException {
        return leases.grant(connection, sql, request, deadline).filter(answer -> !answer.equals(NO_ROOM));
    }

    /** Empty if the row admits another reader. */
    private static Optional<Acquisition> refusal(LockRow row) {
        long micros = row.isGroup() ? row.heldBackMicros() : row.remainingMicros();
        if (micros > 0) {
            return Optional.of(MySqlLeases.contendedFor(micros));
        }
        return row.members().size() >= MAX_READERS ? Optional.of(FULL) : Optional.empty();
    }

    /** Takes half of the remaining time at most. A failure is only logged, because the request itself has succeeded. */
    private void tryToCompact(LockRequest request, Deadline end) {
        try {
            changes.run(
                    request.withAnswerWithin(Duration.ofNanos(Math.max(1, end.remainingNanos() / 2))),
                    (connection, deadline) ->
                            compact(connection, table.withReaders(connection, request.name(), deadline), deadline));
        } catch (LockBackendException e) {
            SafeLog.log(Level.DEBUG, "the readers of a lock were not compacted", e);
        }
    }

    /** Returns whether it has sent a statement. */
    private boolean compact(Connection connection, Optional<LockRow> row, Deadline deadline) throws SQLException {
        Optional<LockRow> group = row.filter(LockRow::needsCompaction);
        if (group.isPresent()) {
            leases.timed()
                    .update(
                            connection,
                            table.readStatements(connection, deadline).compact(group.get()),
                            deadline);
        }
        return group.isPresent();
    }
}
