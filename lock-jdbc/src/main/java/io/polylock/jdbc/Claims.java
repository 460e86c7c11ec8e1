// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc;

import io.polylock.Lease;
import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.LockTimeoutException;
import io.polylock.jdbc.ClaimRefusedException.Reason;
import io.polylock.jdbc.internal.fence.FenceTable;
import io.polylock.jdbc.internal.fence.FenceTable.Claim;
import io.polylock.jdbc.internal.fence.TimedConnection;
import io.polylock.spi.Deadline;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/** The claims of one transaction, and the meaning of their answers. */
final class Claims {

    /** A row outlasts its lease by this time. An older lease ends earlier, unless its TTL is that much longer. */
    private static final Duration RETENTION = Duration.ofHours(1);

    private static final Duration LONGEST_WAIT = Duration.ofDays(1);

    /** Whether the transaction can have read anything. */
    enum Snapshot {
        NONE,
        POSSIBLE
    }

    private final List<Lease> leases;
    private final List<Claim> claims;
    private final Duration wait;

    Claims(Collection<Lease> leases, Duration wait) {
        if (wait.isNegative()) {
            throw new IllegalArgumentException("the wait must not be negative but was " + wait);
        }
        this.leases = leases.stream()
                .filter(Lease::isExclusive)
                .distinct()
                .sorted(Comparator.comparing(Lease::lockName))
                .toList();
        this.claims = this.leases.stream().map(Claims::claimOf).toList();
        this.wait = Collections.min(List.of(wait, LONGEST_WAIT));
    }

    private static Claim claimOf(Lease lease) {
        long token = lease.fencingToken()
                .orElseThrow(
                        () -> new IllegalArgumentException(
                                "lock '" + lease.lockName()
                                        + "' has no fencing token for the fence; use a store with tokens, or a quorum without tokens=unfenced"));
        return new Claim(
                lease.lockName(), token, RETENTION.plus(lease.remaining()).toSeconds());
    }

    boolean isEmpty() {
        return claims.isEmpty();
    }

    /** Checks the leases before, and again with the rows, because they may end during the wait. */
    void make(Connection connection, Snapshot snapshot) {
        requireHeld();
        try {
            requireTransaction(connection);
            FenceTable table = FenceTable.of(connection);
            TimedConnection timed = new TimedConnection(connection, Deadline.in(wait));
            for (int from = 0; from < claims.size(); from += FenceTable.BATCH) {
                make(table, timed, snapshot, claims.subList(from, Math.min(claims.size(), from + FenceTable.BATCH)));
            }
        } catch (SQLException e) {
            throw failed(e);
        }
        requireHeld();
    }

    static void requireTransaction(Connection connection) throws SQLException {
        if (connection.getAutoCommit()) {
            throw new IllegalStateException(
                    "a row must be claimed in the transaction that writes, but the connection is in autocommit mode");
        }
    }

    private void make(FenceTable table, TimedConnection connection, Snapshot snapshot, List<Claim> batch) {
        try {
            if (snapshot == Snapshot.POSSIBLE && !table.isSnapshotCurrent(connection, batch)) {
                throw staleSnapshot();
            }
            var stored = table.claim(connection, batch);
            for (Claim claim : batch) {
                long token = stored.getOrDefault(claim.name(), 0L);
                if (token != claim.token()) {
                    throw outdated(
                            claim.name(), "has the token " + claim.token() + ", and a later one has claimed " + token);
                }
            }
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
                claims.get(0).name(),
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
        return "lock '" + claims.get(0).name() + "'" + (claims.size() > 1 ? " or another lock of the call" : "");
    }

    private static RuntimeException withCause(RuntimeException failure, SQLException cause) {
        failure.initCause(cause);
        return failure;
    }
}
