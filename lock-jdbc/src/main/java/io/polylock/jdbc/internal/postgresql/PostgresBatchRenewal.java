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
import java.util.ArrayList;
import java.util.Collection;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;

/**
 * Renews several leases of one mode in one statement, and repeats it without the locked rows if a row stays locked. Another statement finds out
 * why leases were not renewed. Thread-safe.
 */
final class PostgresBatchRenewal implements BatchRenewal {

    /** How long one locked row may delay the other renewals. Longer than an operation on a lock keeps its row locked. */
    private static final Duration LONGEST_WAIT = Duration.ofMillis(100);

    /** The statements for one mode, as {@link LockSql} describes them. */
    private record Statements(String renewAll, String renewUnlocked, String findOwners) {}

    private final Statements ofWriters;
    private final Statements ofReaders;
    private final OperationExecutor executor;
    private final ServerCapabilities capabilities;
    private final PostgresErrors errors;

    PostgresBatchRenewal(
            LockSql sql,
            ReadSql readSql,
            OperationExecutor executor,
            ServerCapabilities capabilities,
            PostgresErrors errors) {
        this.ofWriters = new Statements(sql.renewAll(), sql.renewUnlocked(), sql.findOwners());
        this.ofReaders = new Statements(readSql.change(), readSql.changeUnlocked(), sql.findOwners(ReadSql.IS_MEMBER));
        this.executor = executor;
        this.capabilities = capabilities;
        this.errors = errors;
    }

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

    private Statements sql(List<LockRequest> requests) {
        return requests.get(0).isRead() ? ofReaders : ofWriters;
    }

    /** Returns the keys of the renewed leases. */
    private Set<String> renew(List<LockRequest> requests, Deadline deadline) {
        long quarter = deadline.remainingNanos() / 4;
        try {
            return renew(sql(requests).renewAll(), requests, deadline);
        } catch (LockBackendException e) {
            // a statement that took most of the time has waited for the whole table, and would do so again
            if (PostgresErrors.isRowLocked(e) && deadline.remainingNanos() > quarter) {
                return renew(sql(requests).renewUnlocked(), requests, deadline);
            }
            throw e;
        }
    }

    private Set<String> renew(String statement, List<LockRequest> requests, Deadline deadline) {
        return executor.run(deadline, (connection, untilDeadline) -> {
            capabilities.check(connection);
            return renew(connection, statement, requests, rowWaitEnd(untilDeadline));
        });
    }

    /** The end of the wait for one locked row, in a statement for several locks. */
    static Deadline rowWaitEnd(Deadline deadline) {
        return deadline.share(4, Duration.ZERO).within(LONGEST_WAIT);
    }

    static Set<String> renew(Connection connection, String statement, List<LockRequest> requests, Deadline waitEnd)
            throws SQLException {
        Map<String, Object> parameters = parameters(requests, LockRequest::ttlMicros, waitEnd);
        return Set.copyOf(NamedStatement.of(statement).executeForRows(connection, parameters, row -> row.getString(1)));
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
            Map<String, Object> parameters = Map.of(
                    "names", texts(requests, request -> request.name().value()),
                    "owners", texts(requests, request -> request.owner().value()));
            return executor.run(deadline, (connection, untilDeadline) -> NamedStatement.of(
                            sql(requests).findOwners())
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
