// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.mysql;

import static io.polylock.jdbc.internal.mysql.MySqlTable.names;

import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.jdbc.internal.driver.SqlErrors;
import io.polylock.jdbc.internal.driver.TimedConnection;
import io.polylock.jdbc.internal.mysql.sql.BoundSql;
import io.polylock.jdbc.internal.mysql.sql.LockRow;
import io.polylock.jdbc.internal.mysql.sql.ReadStatements;
import io.polylock.jdbc.internal.operation.OperationExecutor;
import io.polylock.jdbc.internal.table.BatchStatements;
import io.polylock.spi.Deadline;
import io.polylock.spi.LockRequest;
import io.polylock.spi.Ownership;
import io.polylock.spi.RenewResult;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.BinaryOperator;
import java.util.function.Function;
import java.util.stream.Collectors;

/**
 * Renews several leases of one mode in one statement. If that fails, a row may be locked, so it is repeated for the rows that are not. Another
 * statement finds out which leases were not renewed. Thread-safe.
 */
final class MySqlBatchRenewal implements BatchStatements {

    /** One locked row may delay the other renewals for this part of the time. */
    private static final int WAIT_PARTS = 4;

    private static final RenewResult HELD = new RenewResult.Answered(Ownership.HELD);

    private final MySqlTable table;
    private final TimedStatements timed;
    private final OperationExecutor executor;
    private final SqlErrors errors;

    MySqlBatchRenewal(MySqlTable table, TimedStatements timed, OperationExecutor executor, SqlErrors errors) {
        this.table = table;
        this.timed = timed;
        this.executor = executor;
        this.errors = errors;
    }

    @Override
    public List<RenewResult> renewAll(List<LockRequest> requests, Deadline deadline) {
        OperationExecutor chosen = executor.forRenewal(deadline);
        try {
            int count = chosen.run(deadline, connection -> renew(connection, requests, rowWaitEnd(chosen, deadline)));
            return count == requests.size()
                    ? Collections.nCopies(count, HELD)
                    : results(executor.forRenewal(deadline), requests, request -> HELD, deadline);
        } catch (LockBackendException e) {
            if (e.outcome() == Outcome.REFUSED) {
                throw e;
            }
            return renewUnlocked(requests, e, deadline);
        }
    }

    @Override
    public List<RenewResult> probeAll(List<LockRequest> requests, Deadline deadline) {
        return results(executor, requests, request -> HELD, deadline);
    }

    /** The own pool's sessions end a wait by themselves. A cancel request would also fail a statement that only waits for a replica. */
    private static Deadline rowWaitEnd(OperationExecutor chosen, Deadline deadline) {
        Deadline share = deadline.share(WAIT_PARTS, Duration.ZERO);
        return chosen.source().pool().isOwn() && share.remainingNanos() > MySqlSession.LOCK_WAIT.toNanos()
                ? deadline
                : share;
    }

    /**
     * Fails if a row is locked. A repeated renewal that waited for it would commit right after the first one, and would keep the row locked
     * beyond its own timeout while a replica lags.
     */
    @Override
    public void beforeRepetition(List<LockRequest> requests, Deadline deadline) {
        List<String> names = names(requests);
        boolean isLocked = executor.runRenewal(
                deadline,
                connection -> !table.unlocked(connection, names)
                        .containsAll(table.rows(connection, names, LockRow.Columns.OF_LEASE)
                                .keySet()));
        if (isLocked) {
            throw errors.rowLocked();
        }
    }

    /** A lease whose row was left out gets the failure of the first attempt. */
    private List<RenewResult> renewUnlocked(List<LockRequest> requests, LockBackendException first, Deadline deadline) {
        try {
            Set<String> attempted = executor.runRenewal(deadline, connection -> {
                Set<String> unlocked = table.unlocked(connection, names(requests));
                List<LockRequest> others = requests.stream()
                        .filter(request -> unlocked.contains(request.name().value()))
                        .toList();
                if (!others.isEmpty()) {
                    renew(connection, others, deadline);
                }
                return unlocked;
            });
            return results(
                    executor.forRenewal(deadline),
                    requests,
                    request -> attempted.contains(request.name().value()) ? HELD : new RenewResult.Failed(first),
                    deadline);
        } catch (LockBackendException e) {
            throw first.outcome() == Outcome.UNKNOWN ? first : e;
        }
    }

    /** Returns the number of renewed leases. A statement changes a row only once, so a lease that occurs twice gets its longer TTL. */
    private int renew(TimedConnection connection, List<LockRequest> requests, Deadline onServer) throws SQLException {
        Map<String, LockRequest> leases = requests.stream()
                .collect(Collectors.toMap(
                        request -> request.owner().value() + request.name(),
                        request -> request,
                        BinaryOperator.maxBy(Comparator.comparing(LockRequest::ttl))));
        if (requests.getFirst().isRead()) {
            BoundSql sql = table.readStatements(connection).renewAll(leases.values());
            return timed.update(connection, sql, onServer).count() / ReadStatements.COUNT_OF_A_CHANGE;
        }
        BoundSql sql = table.statements(connection).renewAll(leases.values());
        return timed.update(connection, sql, onServer).count();
    }

    /**
     * Reads the owners after a renewal.
     *
     * @param ifHeld the result for a request whose owner holds the lock
     */
    private List<RenewResult> results(
            OperationExecutor chosen,
            List<LockRequest> requests,
            Function<LockRequest, RenewResult> ifHeld,
            Deadline deadline) {
        Map<String, LockRow> rows;
        try {
            LockRow.Columns columns = LockRow.Columns.of(requests.getFirst());
            rows = chosen.run(deadline, connection -> table.rows(connection, names(requests), columns));
        } catch (LockBackendException e) {
            return BatchStatements.allFailed(requests, errors.unknown("did not tell which leases it has renewed", e));
        }
        return requests.stream()
                .map(request -> Optional.ofNullable(rows.get(request.name().value()))
                        .filter(LockRow::isHeld)
                        .map(row -> row.isHeldBy(request)
                                ? ifHeld.apply(request)
                                : new RenewResult.Answered(Ownership.OTHER_OWNER))
                        .orElse(new RenewResult.Answered(Ownership.ABSENT)))
                .toList();
    }
}
