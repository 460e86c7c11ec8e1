// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc;

import io.polylock.Lease;
import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.LockTimeoutException;
import io.polylock.jdbc.ClaimRefusedException.Reason;
import io.polylock.jdbc.internal.Product;
import io.polylock.jdbc.internal.fence.FenceConnection;
import io.polylock.jdbc.internal.fence.FenceTable;
import io.polylock.jdbc.internal.fence.FenceTable.Holder;
import io.polylock.jdbc.internal.fence.FenceTable.Row;
import io.polylock.spi.Deadline;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/** The rows of the {@link Fence} that one transaction has claimed. Belongs to the thread of that transaction. */
public final class Claim {

    /** A row outlasts its lease by this time. An older lease ends earlier, unless its TTL is that much longer. */
    private static final Duration RETENTION = Duration.ofHours(1);

    private static final Duration LONGEST_WAIT = Duration.ofDays(1);
    private static final Duration CHECK_TIME_LIMIT = Duration.ofSeconds(10);

    /** Whether the transaction can have read anything. */
    enum Snapshot {
        NONE,
        POSSIBLE
    }

    private final List<Lease> leases;
    private final Duration wait;
    private Optional<Holder> holder = Optional.empty();

    Claim(Collection<Lease> leases, Duration wait) {
        if (wait.isNegative()) {
            throw new IllegalArgumentException("the wait must not be negative but was " + wait);
        }
        this.leases = leases.stream()
                .filter(Lease::isExclusive)
                .distinct()
                .sorted(Comparator.comparing(Lease::lockName))
                .toList();
        this.wait = Collections.min(List.of(wait, LONGEST_WAIT));
    }

    /**
     * Returns whether the claiming transaction still holds its rows in the table that another connection uses. An inner transaction of the
     * same thread must then not claim them, because it would wait for its own thread. Sends one query, on the other connection.
     * Ask again just before the inner transaction commits, and roll it back if the answer is false.
     *
     * <p>MySQL and MariaDB show only that the session is alive, so there the answer stays true after a commit or a rollback.
     *
     * @throws LockBackendException if the query failed
     */
    public boolean covers(Connection other) {
        try {
            return holder.isPresent()
                    && Product.of(other).isPresent()
                    && FenceTable.of(other)
                            .isOpen(new FenceConnection(other, Deadline.in(CHECK_TIME_LIMIT)), holder.get());
        } catch (SQLException e) {
            throw failed(e);
        }
    }

    boolean isEmpty() {
        return leases.isEmpty();
    }

    /** Checks the leases before, and again with the rows, because they may end during the wait. */
    void make(Connection connection, Snapshot snapshot) {
        List<Row> rows = leases.stream().map(Claim::rowOf).toList();
        requireHeld();
        try {
            requireTransaction(connection);
            FenceTable table = FenceTable.of(connection);
            FenceConnection timed = new FenceConnection(connection, Deadline.in(wait));
            for (int from = 0; from < rows.size(); from += FenceTable.BATCH) {
                make(table, timed, snapshot, rows.subList(from, Math.min(rows.size(), from + FenceTable.BATCH)));
            }
        } catch (SQLException e) {
            throw failed(e);
        }
        requireHeld();
    }

    private static Row rowOf(Lease lease) {
        long token = lease.fencingToken()
                .orElseThrow(
                        () -> new IllegalArgumentException(
                                "lock '" + lease.lockName()
                                        + "' has no fencing token for the fence; use a store with tokens, or a quorum without tokens=unfenced"));
        return new Row(
                lease.lockName(), token, RETENTION.plus(lease.remaining()).toSeconds());
    }

    static void requireTransaction(Connection connection) throws SQLException {
        if (connection.getAutoCommit()) {
            throw new IllegalStateException(
                    "a row must be claimed in the transaction that writes, but the connection is in autocommit mode");
        }
    }

    private void make(FenceTable table, FenceConnection connection, Snapshot snapshot, List<Row> batch) {
        try {
            if (snapshot == Snapshot.POSSIBLE && table.findsStaleSnapshot(connection, batch)) {
                throw staleSnapshot();
            }
            List<FenceTable.Stored> stored = table.claim(connection, batch);
            for (Row row : batch) {
                if (stored.stream().noneMatch(each -> each.name().equals(row.name()) && each.token() == row.token())) {
                    throw outdated(
                            row.name(),
                            "has the token " + row.token()
                                    + ", and its row has a larger one (if new leases get this too, the clock of the store of the locks has gone back)");
                }
            }
            holder = Optional.of(stored.get(0).holder());
        } catch (SQLException e) {
            throw switch (table.failureOf(e)) {
                case STALE_SNAPSHOT -> withCause(staleSnapshot(), e);
                case BUSY_ROW -> withCause(busyRow(), e);
                case MISSING_TABLE ->
                    new LockBackendException(
                            Outcome.REFUSED,
                            "the database has no table polylock_fence; run io/polylock/jdbc/"
                                    + table.schemaFile().file()
                                    + " in a migration, call createTable(), or set polylock.create-table=true in Spring Boot",
                            e);
                case OTHER -> failed(e);
            };
        }
    }

    private void requireHeld() {
        for (Lease lease : leases) {
            if (!lease.isHeld()) {
                throw outdated(lease.lockName(), "has ended");
            }
        }
    }

    private static ClaimRefusedException outdated(String name, String cause) {
        return new ClaimRefusedException(
                Reason.OUTDATED_LEASE,
                "the fence refused the transaction, because its lease on lock '" + name + "' " + cause
                        + "; retry with a new lease");
    }

    private ClaimRefusedException staleSnapshot() {
        return new ClaimRefusedException(
                Reason.STALE_SNAPSHOT,
                "the fence refused the transaction, because its snapshot lacks a commit of the last holder of "
                        + locks() + "; retry in a new transaction, and acquire all locks before it begins");
    }

    private LockTimeoutException busyRow() {
        return new LockTimeoutException(
                leases.get(0).lockName(),
                wait,
                Optional.empty(),
                Optional.of("an open transaction that has claimed " + locks()
                        + " in polylock_fence; retry, and let the database end"
                        + " the transactions of paused holders: idle_in_transaction_session_timeout on PostgreSQL,"
                        + " idle_transaction_timeout on MariaDB, wait_timeout on MySQL"));
    }

    private LockBackendException failed(SQLException cause) {
        return new LockBackendException(
                Outcome.NOT_APPLIED,
                "the claim of " + locks() + " in polylock_fence failed (SQLState " + cause.getSQLState() + ")",
                cause);
    }

    private String locks() {
        return "lock '" + leases.get(0).lockName() + "'" + (leases.size() > 1 ? " or another lock of the call" : "");
    }

    private static RuntimeException withCause(RuntimeException failure, SQLException cause) {
        failure.initCause(cause);
        return failure;
    }
}
