// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.postgresql;

import io.polylock.LockBackendException;
import io.polylock.jdbc.internal.driver.SqlErrors;
import io.polylock.jdbc.internal.operation.OperationExecutor;
import io.polylock.jdbc.internal.postgresql.sql.LockSql;
import io.polylock.jdbc.internal.postgresql.sql.Parameters;
import io.polylock.jdbc.internal.postgresql.sql.ReadSql;
import io.polylock.jdbc.internal.table.BatchStatements;
import io.polylock.spi.Deadline;
import io.polylock.spi.LockRequest;
import io.polylock.spi.Ownership;
import io.polylock.spi.RenewResult;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Queue;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Renews a batch of leases that are all exclusive or all of readers. Normally one statement renews them all. If another transaction keeps
 * one of their rows locked, a second statement renews the others. A last statement finds out why leases were not renewed. Thread-safe.
 */
final class PostgresBatchRenewal implements BatchStatements {

    /** The longest time that a batch waits for the rows of its groups of readers, in total. */
    private static final Duration LONGEST_WAIT_FOR_GROUPS = Duration.ofSeconds(2);

    private final PostgresTable table;
    private final OperationExecutor executor;
    private final SqlErrors errors;

    PostgresBatchRenewal(PostgresTable table, OperationExecutor executor, SqlErrors errors) {
        this.table = table;
        this.executor = executor;
        this.errors = errors;
    }

    @Override
    public List<RenewResult> renewAll(List<LockRequest> requests, Deadline deadline) {
        Set<String> renewed = renewAsManyAsPossible(requests, deadline);
        List<LockRequest> notRenewed = requests.stream()
                .filter(request -> !renewed.contains(Parameters.key(request)))
                .toList();
        // The renewed leases get their results only after the probe, and may expire meanwhile. So the probe gets half
        // of the time.
        Iterator<RenewResult> reasons =
                reasons(notRenewed, deadline.share(2, Duration.ZERO)).iterator();
        List<RenewResult> results = new ArrayList<>(requests.size());
        for (LockRequest request : requests) {
            boolean isRenewed = renewed.contains(Parameters.key(request));
            results.add(isRenewed ? new RenewResult.Answered(Ownership.HELD) : reasons.next());
        }
        return results;
    }

    /** Returns the {@linkplain Parameters#key keys} of the renewed leases, as the following methods do. */
    private Set<String> renewAsManyAsPossible(List<LockRequest> requests, Deadline deadline) {
        long quarterOfTheTime = deadline.remainingNanos() / 4;
        try {
            return runWithBriefWait(areReaders(requests) ? ReadSql.CHANGE : LockSql.RENEW_ALL, requests, deadline);
        } catch (LockBackendException e) {
            // If the statement took most of the time, the whole table is locked, and a second statement would wait too.
            if (PostgresErrors.isRowLocked(e) && deadline.remainingNanos() > quarterOfTheTime) {
                return renewSkippingLockedRows(requests, deadline);
            }
            throw e;
        }
    }

    private Set<String> renewSkippingLockedRows(List<LockRequest> requests, Deadline deadline) {
        if (!areReaders(requests)) {
            return runWithBriefWait(LockSql.RENEW_UNLOCKED, requests, deadline);
        }
        Set<String> renewed = runWithBriefWait(ReadSql.CHANGE_UNLOCKED, requests, deadline);
        boolean hasRenewedAny = requests.stream().map(Parameters::key).anyMatch(renewed::contains);
        return hasRenewedAny ? renewed : renewGroupByGroup(requests, deadline);
    }

    /**
     * The readers of a lock share one row. If they are busy, that row is nearly always locked, and a statement that skips locked rows never
     * renews them. So this method waits for each row in turn. The batch has renewed no lease so far, so the wait delays no renewed one.
     */
    private Set<String> renewGroupByGroup(List<LockRequest> readers, Deadline deadline) {
        Deadline endOfAllWaits = deadline.share(2, Duration.ZERO).within(LONGEST_WAIT_FOR_GROUPS);
        Queue<List<LockRequest>> groups = new ArrayDeque<>(readers.stream()
                .collect(Collectors.groupingBy(LockRequest::name))
                .values());
        Set<String> renewed = new HashSet<>();
        while (!groups.isEmpty() && !endOfAllWaits.hasPassed()) {
            Deadline endOfWait = endOfAllWaits.share(groups.size(), NamedStatement.BRIEF_WAIT);
            renewed.addAll(renewGroup(groups.remove(), endOfWait, deadline));
        }
        return renewed;
    }

    /** Renews nothing if the row of the group is still locked at the end of the wait. */
    private Set<String> renewGroup(List<LockRequest> group, Deadline endOfWait, Deadline deadline) {
        try {
            return executor.runRenewal(
                    deadline,
                    connection ->
                            execute(table.checked(connection, ReadSql.CHANGE).waitingUntil(endOfWait), group));
        } catch (LockBackendException e) {
            if (PostgresErrors.isRowLocked(e)) {
                return Set.of();
            }
            throw e;
        }
    }

    private Set<String> runWithBriefWait(String sql, List<LockRequest> requests, Deadline deadline) {
        return executor.runRenewal(
                deadline, connection -> execute(table.checked(connection, sql).waitingBriefly(), requests));
    }

    static Set<String> execute(NamedStatement renewal, List<LockRequest> requests) throws SQLException {
        return Set.copyOf(renewal.rows(Parameters.toChange(requests, LockRequest::ttlMicros), row -> row.getString(1)));
    }

    /** Finds out why leases were not renewed. */
    private List<RenewResult> reasons(List<LockRequest> requests, Deadline deadline) {
        return requests.isEmpty() ? List.of() : probe(executor.forRenewal(deadline), requests, deadline);
    }

    @Override
    public List<RenewResult> probeAll(List<LockRequest> requests, Deadline deadline) {
        return requests.isEmpty() ? List.of() : probe(executor, requests, deadline);
    }

    private List<RenewResult> probe(OperationExecutor chosen, List<LockRequest> requests, Deadline deadline) {
        try {
            String sql = areReaders(requests) ? ReadSql.FIND_OWNERS : LockSql.FIND_OWNERS;
            return chosen.run(
                    deadline,
                    connection -> table.statement(connection, sql).rows(Parameters.ofAll(requests), this::reason));
        } catch (LockBackendException e) {
            return BatchStatements.allFailed(requests, e);
        }
    }

    private RenewResult reason(ResultSet row) throws SQLException {
        boolean isLockFree = row.getObject("same_owner") == null;
        if (isLockFree) {
            return new RenewResult.Answered(Ownership.ABSENT);
        }
        // If the lease still holds the lock, only a locked row can have prevented its renewal.
        return row.getBoolean("same_owner")
                ? new RenewResult.Failed(errors.rowLocked())
                : new RenewResult.Answered(Ownership.OTHER_OWNER);
    }

    private static boolean areReaders(List<LockRequest> requests) {
        return requests.getFirst().isRead();
    }
}
