// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc;

import io.polylock.Lease;
import io.polylock.LeaseLostException;
import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.LockTimeoutException;
import io.polylock.LossCause;
import io.polylock.internal.DurationText;
import io.polylock.jdbc.internal.fence.FenceCleanup;
import io.polylock.jdbc.internal.fence.FenceConnection;
import io.polylock.jdbc.internal.fence.FenceName;
import io.polylock.jdbc.internal.fence.FenceTable;
import io.polylock.jdbc.internal.fence.FenceTable.Failure;
import io.polylock.jdbc.internal.fence.FenceTable.Row;
import io.polylock.spi.Deadline;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.WeakHashMap;
import java.util.function.LongSupplier;
import java.util.stream.Gatherers;

/** The two steps of the {@link Fence} on one table: the claim and its confirmation. Thread-safe. */
final class Claims {

    /** A row outlasts the lease that has claimed it by this time. An older lease ends earlier, unless its TTL is that much longer. */
    private static final Duration RETENTION = Duration.ofHours(1);

    private static final Duration SHORTEST_WAIT = Duration.ofSeconds(1);
    private static final Duration LONGEST_WAIT = Duration.ofDays(1);

    /** Locks rows, and returns the names of those that have their tokens. */
    interface Check {
        Set<String> passed(FenceTable table, FenceConnection connection, List<Row> rows) throws SQLException;
    }

    private record History(long claimNanos, long confirmations) {}

    private final FenceName name;
    private final LongSupplier nanoTime;
    private final FenceCleanup cleanup;

    /** The keys are weak, because the manager goes on renewing a reachable lease. */
    private final Map<Lease, History> histories = Collections.synchronizedMap(new WeakHashMap<>());

    Claims(FenceName name, LongSupplier nanoTime) {
        this.name = name;
        this.nanoTime = nanoTime;
        this.cleanup = new FenceCleanup(name);
    }

    void claim(Connection connection, Duration wait, Collection<Lease> leases) {
        if (wait.isNegative()) {
            throw new IllegalArgumentException("the wait must not be negative but was " + DurationText.exact(wait));
        }
        Duration bounded = Collections.max(List.of(SHORTEST_WAIT, Collections.min(List.of(wait, LONGEST_WAIT))));
        FenceConnection timed = new FenceConnection(connection, Deadline.in(bounded));
        for (List<Lease> batch : batches(leases)) {
            try {
                requireAutoCommit(connection);
                claimBatch(timed, bounded, batch);
            } catch (SQLException e) {
                throw new LockBackendException(
                        Outcome.NOT_APPLIED,
                        "the claim of " + locks(batch) + " in " + name + " failed (SQLState " + e.getSQLState() + ")",
                        e);
            }
            cleanup.runIfDue(connection);
        }
    }

    private void claimBatch(FenceConnection connection, Duration wait, List<Lease> batch) throws SQLException {
        FenceTable table = FenceTable.of(connection.jdbc(), name);
        List<Row> rows = rowsOf(batch);
        refuseEnded(batch);
        long startNanos = nanoTime.getAsLong();
        Optional<Row> outdated;
        try {
            outdated = firstOutdatedDespiteConflicts(table, connection, rows);
        } catch (SQLException e) {
            throw switch (table.failureOf(e)) {
                case CHANGED_ROW, DEADLOCK, BUSY_ROW -> busyRow(batch, wait, e);
                case MISSING_TABLE -> missingTable(table, connection.jdbc(), e);
                case OTHER -> throw e;
            };
        }
        if (outdated.isPresent()) {
            throw new ClaimRefusedException(
                    outdated.get().name(),
                    "has the token " + outdated.get().token() + ", and its row has a larger one (if new leases get this"
                            + " too, the clock of the store of the locks has gone back)");
        }
        refuseEnded(batch); // A lease may have ended during the wait.
        batch.forEach(lease -> histories.putIfAbsent(lease, new History(startNanos, 0)));
    }

    /** With snapshot isolation or in a cluster, the commit of the last holder makes a concurrent claim fail. */
    private static Optional<Row> firstOutdatedDespiteConflicts(
            FenceTable table, FenceConnection connection, List<Row> rows) throws SQLException {
        while (true) {
            try {
                return firstOutdated(table, connection, without(table.raise(connection, rows), rows), FenceTable::lock);
            } catch (SQLException e) {
                if (!table.failureOf(e).isConflict() || connection.deadline().hasPassed()) {
                    throw e;
                }
            }
        }
    }

    void confirm(Connection connection, Collection<Lease> leases, Check check) throws SQLException {
        for (List<Lease> batch : batches(leases)) {
            requireTransaction(connection);
            confirmBatch(FenceConnection.withUsualLimit(connection), batch, check);
        }
    }

    private void confirmBatch(FenceConnection connection, List<Lease> batch, Check check) throws SQLException {
        FenceTable table = FenceTable.of(connection.jdbc(), name);
        Optional<Row> taken = firstTaken(table, connection, batch, check);
        if (taken.isPresent()) {
            throw new LeaseLostException(taken.get().name(), LossCause.TAKEN);
        }
        // The row of a later holder outlasts this lease, so a lease that is still held has not missed a deleted one.
        Optional<Lease> ended = firstEnded(batch);
        if (ended.isPresent()) {
            throw new LeaseLostException(ended.get().lockName(), LossCause.EXPIRED);
        }
        batch.forEach(lease -> histories.computeIfPresent(
                lease, (_, past) -> new History(past.claimNanos(), past.confirmations() + 1)));
    }

    private Optional<Row> firstTaken(FenceTable table, FenceConnection connection, List<Lease> batch, Check check)
            throws SQLException {
        List<Row> rows = rowsOf(batch);
        List<Row> maybeDeleted =
                rowsOf(batch.stream().filter(this::hasOutlastedItsRow).toList());
        try {
            if (table.onlyReads(connection)) {
                return Optional.empty();
            }
            Set<String> restored = maybeDeleted.isEmpty() ? Set.of() : table.raise(connection, maybeDeleted);
            return firstOutdated(table, connection, without(restored, rows), check);
        } catch (SQLException e) {
            if (table.commitsNothing(connection, e)) {
                return Optional.empty();
            }
            if (table.failureOf(e) == Failure.CHANGED_ROW) {
                throw withCause(new LeaseLostException(rows.getFirst().name(), LossCause.TAKEN), e);
            }
            throw table.failureOf(e) == Failure.MISSING_TABLE ? tableOutOfSight(e) : e;
        }
    }

    private SQLException tableOutOfSight(SQLException cause) {
        return new SQLException(
                "the confirmation has found no table " + name
                        + "; if the transaction changes its search_path or its database,"
                        + " name the table with its schema, in withTable() or polylock.fence-table in Spring Boot",
                cause.getSQLState(),
                cause.getErrorCode(),
                cause);
    }

    private boolean hasOutlastedItsRow(Lease lease) {
        return nanoTime.getAsLong() - historyOf(lease).claimNanos() >= RETENTION.toNanos();
    }

    private History historyOf(Lease lease) {
        return histories.getOrDefault(lease, new History(nanoTime.getAsLong(), 0));
    }

    static void requireAutoCommit(Connection connection) throws SQLException {
        if (!connection.getAutoCommit()) {
            throw new IllegalStateException(
                    "the fence must commit its claim before the transaction begins, but the connection is in a transaction"
                            + " already; call it outside of that one, or turn on autocommit in the pool or on the connection");
        }
    }

    static void requireTransaction(Connection connection) throws SQLException {
        if (connection.getAutoCommit()) {
            throw new IllegalStateException(
                    "a token must be checked in the transaction that writes, but the connection is in autocommit mode");
        }
    }

    /** All statements lock their rows in the same order. */
    private static List<List<Lease>> batches(Collection<Lease> leases) {
        return leases.stream()
                .filter(Lease::isExclusive)
                .distinct()
                .sorted(Comparator.comparing(Lease::lockName))
                .gather(Gatherers.windowFixed(FenceTable.BATCH))
                .toList();
    }

    private List<Row> rowsOf(List<Lease> leases) {
        return leases.stream()
                .map(lease -> new Row(
                        lease.lockName(),
                        tokenOf(lease),
                        RETENTION.plus(lease.remaining()).toSeconds(),
                        historyOf(lease).confirmations()))
                .toList();
    }

    private static long tokenOf(Lease lease) {
        return lease.fencingToken()
                .orElseThrow(
                        () -> new IllegalArgumentException(
                                "lock '" + lease.lockName()
                                        + "' has no fencing token for the fence; use a store with tokens, or a quorum without tokens=unfenced"));
    }

    private static Optional<Row> firstOutdated(
            FenceTable table, FenceConnection connection, List<Row> rows, Check check) throws SQLException {
        return rows.isEmpty()
                ? Optional.empty()
                : without(check.passed(table, connection, rows), rows).stream().findFirst();
    }

    private static List<Row> without(Set<String> names, List<Row> rows) {
        return rows.stream().filter(row -> !names.contains(row.name())).toList();
    }

    private static Optional<Lease> firstEnded(List<Lease> leases) {
        return leases.stream().filter(lease -> !lease.isHeld()).findFirst();
    }

    private static void refuseEnded(List<Lease> leases) {
        firstEnded(leases).ifPresent(lease -> {
            throw new ClaimRefusedException(lease.lockName(), "has ended");
        });
    }

    private RuntimeException busyRow(List<Lease> batch, Duration wait, SQLException cause) {
        return withCause(
                new LockTimeoutException(
                        batch.getFirst().lockName(),
                        wait,
                        Optional.empty(),
                        Optional.of("a transaction that has confirmed " + locks(batch) + " in " + name
                                + " and has not ended; retry, and let the database end the transactions of paused holders:"
                                + " idle_in_transaction_session_timeout on PostgreSQL, idle_transaction_timeout on MariaDB,"
                                + " wait_timeout on MySQL")),
                cause);
    }

    private RuntimeException missingTable(FenceTable table, Connection connection, SQLException cause)
            throws SQLException {
        return new LockBackendException(
                Outcome.REFUSED,
                "there is no table " + name + " " + table.location(connection) + "; run io/polylock/jdbc/"
                        + table.schemaFile().file()
                        + " in a migration, call createTable(), or set polylock.create-table=true in Spring Boot",
                cause);
    }

    private static String locks(List<Lease> leases) {
        return "lock '" + leases.getFirst().lockName() + "'"
                + (leases.size() > 1 ? " or another lock of the call" : "");
    }

    private static RuntimeException withCause(RuntimeException failure, SQLException cause) {
        failure.initCause(cause);
        return failure;
    }
}
