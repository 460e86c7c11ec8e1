// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.postgresql;

import io.polylock.LockBackendException;
import io.polylock.jdbc.internal.connection.OperationExecutor;
import io.polylock.jdbc.internal.table.Renewals;
import io.polylock.spi.BatchRenewal;
import io.polylock.spi.Deadline;
import io.polylock.spi.LockRequest;
import io.polylock.spi.Ownership;
import io.polylock.spi.RenewResult;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;

/**
 * Renews several leases of one mode in one statement, and repeats it without the locked rows if a row stays locked. Another statement finds out
 * why leases were not renewed. Thread-safe.
 */
record PostgresBatchRenewal(PostgresTable table, OperationExecutor executor, PostgresErrors errors)
        implements BatchRenewal {

    /** How long one locked row may delay the other renewals. Longer than an operation on a lock keeps its row locked. */
    private static final Duration LONGEST_WAIT = Duration.ofMillis(100);

    private static final Duration LONGEST_TURNS = Duration.ofSeconds(2);

    @Override
    public List<RenewResult> renewAll(List<LockRequest> requests) {
        Deadline deadline = Deadline.in(Renewals.timeLimit(requests));
        Set<String> renewed;
        try {
            renewed = renew(requests, deadline);
        } catch (LockBackendException e) {
            return Renewals.allFailed(requests, e);
        }
        List<LockRequest> others = requests.stream()
                .filter(request -> !renewed.contains(key(request)))
                .toList();
        // only a part of the time, because the validity of the renewed leases may end while they wait for their results
        Iterator<RenewResult> reasons =
                findReasons(others, deadline.share(2, Duration.ZERO)).iterator();
        List<RenewResult> results = new ArrayList<>(requests.size());
        for (LockRequest request : requests) {
            boolean isRenewed = renewed.contains(key(request));
            results.add(isRenewed ? new RenewResult.Answered(Ownership.HELD) : reasons.next());
        }
        return results;
    }

    @Override
    public List<RenewResult> probeAll(List<LockRequest> requests) {
        return findReasons(requests, Deadline.in(Renewals.timeLimit(requests)));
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
                boolean hasRenewedAny =
                        requests.stream().map(PostgresBatchRenewal::key).anyMatch(renewed::contains);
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
            Deadline waitEnd = end.share(groups.size(), LONGEST_WAIT);
            List<LockRequest> group = groups.remove();
            try {
                renewed.addAll(executor.run(
                        deadline,
                        (connection, untilDeadline) ->
                                renew(connection, table.checked(connection, ReadSql.CHANGE), group, waitEnd)));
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
                deadline,
                (connection, untilDeadline) ->
                        renew(connection, table.checked(connection, sql), requests, rowWaitEnd(untilDeadline)));
    }

    /** The end of the wait for one locked row, in a statement for several locks. */
    static Deadline rowWaitEnd(Deadline deadline) {
        return deadline.share(4, Duration.ZERO).within(LONGEST_WAIT);
    }

    static Set<String> renew(
            Connection connection, NamedStatement statement, List<LockRequest> requests, Deadline waitEnd)
            throws SQLException {
        Map<String, Object> parameters = parameters(requests, LockRequest::ttlMicros, waitEnd);
        return Set.copyOf(statement.executeForRows(connection, parameters, row -> row.getString(1)));
    }

    /** The parameters of a statement that gives several leases new TTLs. */
    static Map<String, Object> parameters(
            List<LockRequest> requests, Function<LockRequest, Long> ttl, Deadline waitEnd) {
        Map<String, Long> ttls = requests.stream().collect(Collectors.toMap(PostgresBatchRenewal::key, ttl, Math::max));
        return Map.of(
                "names", texts(requests, request -> request.name().value()),
                "keys", ttls.keySet().toArray(String[]::new),
                "ttls", ttls.values().stream().map(String::valueOf).toArray(String[]::new),
                "lockTimeout", LockSql.lockTimeout(waitEnd));
    }

    /** Finds out why leases were not renewed. */
    private List<RenewResult> findReasons(List<LockRequest> requests, Deadline deadline) {
        if (requests.isEmpty()) {
            return List.of();
        }
        try {
            String sql = requests.get(0).isRead() ? ReadSql.FIND_OWNERS : LockSql.FIND_OWNERS;
            Map<String, Object> parameters = Map.of(
                    "names", texts(requests, request -> request.name().value()),
                    "owners", texts(requests, request -> request.owner().value()));
            return executor.run(deadline, (connection, untilDeadline) -> table.statement(sql)
                    .executeForRows(connection, parameters, this::reason));
        } catch (LockBackendException e) {
            return Renewals.allFailed(requests, e);
        }
    }

    private RenewResult reason(ResultSet row) throws SQLException {
        if (row.getBoolean("same_owner")) {
            return new RenewResult.Failed(errors.general().rowLocked());
        }
        return new RenewResult.Answered(row.wasNull() ? Ownership.ABSENT : Ownership.OTHER_OWNER);
    }

    /** The value of {@link SqlFragments#LEASE_KEY} for the lease of a request. */
    static String key(LockRequest request) {
        return request.owner().value() + " " + request.name().value();
    }

    static String[] texts(Collection<LockRequest> requests, Function<LockRequest, String> text) {
        return requests.stream().map(text).toArray(String[]::new);
    }
}
