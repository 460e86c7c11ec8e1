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
 * Renews several leases of one mode in one statement, and repeats it without the locked rows if a row stays locked. Another statement finds out
 * why leases were not renewed. Thread-safe.
 */
final class PostgresBatchRenewal implements BatchStatements {

    private static final Duration LONGEST_TURNS = Duration.ofSeconds(2);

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
        Set<String> renewed = renew(requests, deadline);
        List<LockRequest> others = requests.stream()
                .filter(request -> !renewed.contains(Parameters.key(request)))
                .toList();
        // only a part of the time, because the validity of the renewed leases may end while they wait for their results
        Iterator<RenewResult> reasons =
                probeAll(others, deadline.share(2, Duration.ZERO)).iterator();
        List<RenewResult> results = new ArrayList<>(requests.size());
        for (LockRequest request : requests) {
            boolean isRenewed = renewed.contains(Parameters.key(request));
            results.add(isRenewed ? new RenewResult.Answered(Ownership.HELD) : reasons.next());
        }
        return results;
    }

    /** Returns the keys of the renewed leases. */
    private Set<String> renew(List<LockRequest> requests, Deadline deadline) {
        boolean isRead = requests.get(0).isRead();
        long quarter = deadline.remainingNanos() / 4;
        try {
            return renew(isRead ? ReadSql.CHANGE : LockSql.RENEW_ALL, requests, deadline);
        } catch (LockBackendException e) {
            // a statement that took most of the time has waited for the whole table, and would do so again
            if (PostgresErrors.isRowLocked(e) && deadline.remainingNanos() > quarter) {
                Set<String> renewed =
                        renew(isRead ? ReadSql.CHANGE_UNLOCKED : LockSql.RENEW_UNLOCKED, requests, deadline);
                boolean hasRenewedAny = requests.stream().map(Parameters::key).anyMatch(renewed::contains);
                return isRead && !hasRenewedAny ? renewInTurn(requests, deadline) : renewed;
            }
            throw e;
        }
    }

    /** The row of a busy group may never be unlocked. A batch with only such rows waits for each, because no other lease waits for it. */
    private Set<String> renewInTurn(List<LockRequest> readers, Deadline deadline) {
        Deadline end = deadline.share(2, Duration.ZERO).within(LONGEST_TURNS);
        Queue<List<LockRequest>> groups = new ArrayDeque<>(readers.stream()
                .collect(Collectors.groupingBy(LockRequest::name))
                .values());
        Set<String> renewed = new HashSet<>();
        while (!groups.isEmpty() && !end.hasPassed()) {
            Deadline waitEnd = end.share(groups.size(), NamedStatement.BRIEF_WAIT);
            List<LockRequest> group = groups.remove();
            try {
                renewed.addAll(executor.run(
                        deadline,
                        connection ->
                                renew(table.checked(connection, ReadSql.CHANGE).waitingUntil(waitEnd), group)));
            } catch (LockBackendException e) {
                if (!PostgresErrors.isRowLocked(e)) {
                    throw e;
                }
            }
        }
        return renewed;
    }

    private Set<String> renew(String sql, List<LockRequest> requests, Deadline deadline) {
        return executor.run(
                deadline, connection -> renew(table.checked(connection, sql).waitingBriefly(), requests));
    }

    static Set<String> renew(NamedStatement statement, List<LockRequest> requests) throws SQLException {
        return Set.copyOf(
                statement.rows(Parameters.toChange(requests, LockRequest::ttlMicros), row -> row.getString(1)));
    }

    /** Finds out why leases were not renewed. */
    @Override
    public List<RenewResult> probeAll(List<LockRequest> requests, Deadline deadline) {
        if (requests.isEmpty()) {
            return List.of();
        }
        try {
            String sql = requests.get(0).isRead() ? ReadSql.FIND_OWNERS : LockSql.FIND_OWNERS;
            return executor.run(
                    deadline,
                    connection -> table.statement(connection, sql).rows(Parameters.ofAll(requests), this::reason));
        } catch (LockBackendException e) {
            return BatchStatements.allFailed(requests, e);
        }
    }

    private RenewResult reason(ResultSet row) throws SQLException {
        if (row.getBoolean("same_owner")) {
            return new RenewResult.Failed(errors.rowLocked());
        }
        return new RenewResult.Answered(row.wasNull() ? Ownership.ABSENT : Ownership.OTHER_OWNER);
    }
}
