// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.postgresql;

import static io.polylock.jdbc.internal.postgresql.PostgresBatchRenewal.texts;

import io.polylock.jdbc.internal.connection.BorrowedConnection;
import io.polylock.jdbc.internal.connection.Decision;
import io.polylock.jdbc.internal.table.LeaseStatements;
import io.polylock.jdbc.internal.table.ReleaseResult;
import io.polylock.spi.Acquisition;
import io.polylock.spi.Deadline;
import io.polylock.spi.LockRequest;
import io.polylock.spi.OwnerToken;
import io.polylock.spi.Ownership;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/**
 * Acquires, renews, hands over and releases leases, each in one statement. Thread-safe.
 *
 * <ol>
 *   <li>A lock that this client released last is first tried by a shorter statement. Its wait for a locked row shortens the new lease, so
 *       it waits for at most a tenth of the TTL.
 *   <li>The full statement decides all other cases. It follows the shorter one if another client has let its lease expire meanwhile, or
 *       keeps the row locked.
 *   <li>A release marks the row as free and keeps it, because the next lease needs its fencing token.
 * </ol>
 *
 * <p>A statement that acquires several locks waits at most 75 ms for a locked row, which also shortens their leases. A renewal and a
 * hand-over count from before their wait for the row. The holder counts from before its request, so it never relies on a lease for longer
 * than the row says.
 */
final class LeaseOperations implements LeaseStatements.OfWriters {

    /** The part of the TTL by which a wait for the row may shorten a new lease. */
    private static final int TTL_PARTS = 10;

    private final RecentlyReleasedLocks recentlyReleased = new RecentlyReleasedLocks();
    private final PostgresTable table;
    private final PostgresErrors errors;

    /** The id of this client in the column {@code waiters}. */
    private final Supplier<String> ownWaiterId;

    LeaseOperations(PostgresTable table, PostgresErrors errors, Supplier<String> ownWaiterId) {
        this.ownWaiterId = ownWaiterId;
        this.table = table;
        this.errors = errors;
    }

    @Override
    public Acquisition acquire(Connection connection, LockRequest request, Deadline deadline) throws SQLException {
        if (recentlyReleased.remove(request.name())) {
            Optional<Acquisition> result = reacquire(connection, request, deadline);
            if (result.isPresent()) {
                return result.get();
            }
            if (deadline.hasPassed()) {
                throw errors.general().deadlinePassed();
            }
            BorrowedConnection.limitWait(connection, deadline);
        }
        return granted(
                request,
                table.checked(connection, LockSql.ACQUIRE)
                        .execute(
                                connection,
                                parameters(request, LockSql.lockTimeout(deadline)),
                                RowReader::exclusiveAcquisition));
    }

    @Override
    public Acquisition handOver(Connection connection, OwnerToken giver, LockRequest request, Deadline deadline)
            throws SQLException {
        NamedStatement statement = table.checked(connection, LockSql.HAND_OVER);
        Map<String, Object> parameters = new HashMap<>(parameters(request, LockSql.lockTimeout(deadline)));
        parameters.put("giver", giver.value());
        return granted(request, statement.execute(connection, parameters, RowReader::acquisition));
    }

    @Override
    public Ownership renew(Connection connection, LockRequest request, Deadline deadline) throws SQLException {
        return table.checked(connection, LockSql.RENEW)
                .execute(connection, parameters(request, LockSql.lockTimeout(deadline)), RowReader::ownership)
                .orElse(Ownership.ABSENT);
    }

    @Override
    public ReleaseResult release(Connection connection, LockRequest request, Deadline deadline) throws SQLException {
        NamedStatement statement = table.checked(connection, LockSql.RELEASE);
        Map<String, Object> parameters = new HashMap<>(parameters(request, LockSql.lockTimeout(deadline)));
        parameters.put("releaser", ownWaiterId.get());
        ReleaseResult result = statement
                .execute(connection, parameters, RowReader::releaseResult)
                .orElse(ReleaseResult.ABSENT);
        if (result == ReleaseResult.NOBODY_WAITS || result == ReleaseResult.ONLY_RELEASER_WAITS) {
            recentlyReleased.add(request.name());
        }
        return result;
    }

    @Override
    public Map<String, Decision<Acquisition>> acquireAll(
            Connection connection, List<LockRequest> requests, Deadline deadline) throws SQLException {
        Map<String, LockRequest> byName = requests.stream()
                .collect(Collectors.toMap(request -> request.name().value(), request -> request));
        return table.checked(connection, LockSql.ACQUIRE_ALL)
                .executeBySubject(
                        connection,
                        toAcquire(requests, PostgresBatchRenewal.rowWaitEnd(deadline)),
                        row -> row.getBoolean("granted")
                                ? Decision.granted(
                                        Objects.requireNonNull(byName.get(row.getString("subject"))),
                                        row.getLong("token"))
                                : Decision.heldBy(
                                        row.getString("holder"),
                                        RowReader.exclusiveAcquisition(row).orElseThrow()));
    }

    @Override
    public Map<String, Decision<ReleaseResult>> releaseAll(
            Connection connection, List<LockRequest> requests, Deadline deadline) throws SQLException {
        NamedStatement statement = table.checked(connection, LockSql.RELEASE_ALL);
        Map<String, Object> parameters = Map.of(
                "names", texts(requests, request -> request.name().value()),
                "keys", texts(requests, PostgresBatchRenewal::key),
                "releaser", ownWaiterId.get(),
                "lockTimeout", LockSql.lockTimeout(deadline));
        return statement.executeBySubject(connection, parameters, row -> Decision.of(RowReader.releaseResult(row)));
    }

    /**
     * Acquires a lock that this client released last, by a shorter statement. Returns empty, and has changed nothing, if the other
     * statement must decide.
     */
    private Optional<Acquisition> reacquire(Connection connection, LockRequest request, Deadline deadline)
            throws SQLException {
        Duration longestWait = request.ttl().dividedBy(TTL_PARTS);
        String lockTimeout = LockSql.lockTimeout(deadline.within(longestWait));
        try {
            return table.checked(connection, LockSql.REACQUIRE)
                    .execute(connection, parameters(request, lockTimeout), RowReader::conclusiveAcquisition)
                    .flatMap(Function.identity());
        } catch (SQLException e) {
            // the other statement may wait for the row longer, because that does not shorten its lease
            if (PostgresErrors.isRowLocked(e) && deadline.remainingNanos() > longestWait.toNanos()) {
                return Optional.empty();
            }
            throw e;
        }
    }

    private Acquisition granted(LockRequest request, Optional<Optional<Acquisition>> row) {
        return row
                // a concurrent request acquired the lock during this statement, so the engine asks again at once
                .orElse(Optional.of(new Acquisition.Contended(Optional.of(Duration.ZERO))))
                .orElseThrow(
                        () -> errors.general().tokensExhausted(request.name().value()));
    }

    /** The parameters of a statement that acquires several leases. */
    static Map<String, Object> toAcquire(List<LockRequest> requests, Deadline waitEnd) {
        return Map.of(
                "names", texts(requests, request -> request.name().value()),
                "owners", texts(requests, request -> request.owner().value()),
                "labels", texts(requests, LockRequest::label),
                "ttls", requests.stream().mapToLong(LockRequest::ttlMicros).toArray(),
                "lockTimeout", LockSql.lockTimeout(waitEnd));
    }

    static Map<String, Object> parameters(LockRequest request, String lockTimeout) {
        return Map.of(
                "name", request.name().value(),
                "owner", request.owner().value(),
                "label", request.label(),
                "ttl", request.ttlMicros(),
                "lockTimeout", lockTimeout);
    }
}
