// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.postgresql;

import static io.polylock.jdbc.internal.table.NamedParameters.valuesOf;

import io.polylock.jdbc.internal.driver.RowMapper;
import io.polylock.jdbc.internal.driver.SqlErrors;
import io.polylock.jdbc.internal.driver.TimedConnection;
import io.polylock.jdbc.internal.postgresql.sql.LockSql;
import io.polylock.jdbc.internal.postgresql.sql.Parameters;
import io.polylock.jdbc.internal.postgresql.sql.RowReader;
import io.polylock.jdbc.internal.queue.Decision;
import io.polylock.jdbc.internal.table.LeaseStatements;
import io.polylock.jdbc.internal.table.ReleaseResult;
import io.polylock.spi.Acquisition;
import io.polylock.spi.LockName;
import io.polylock.spi.LockRequest;
import io.polylock.spi.OwnerToken;
import io.polylock.spi.Ownership;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Consumer;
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
    private final Consumer<LockName> foreignHolderSeen;
    private final PostgresTable table;
    private final SqlErrors errors;

    /** The id of this client in the column {@code waiters}. */
    private final Supplier<String> ownWaiterId;

    LeaseOperations(
            PostgresTable table, SqlErrors errors, Supplier<String> ownWaiterId, Consumer<LockName> foreignHolderSeen) {
        this.foreignHolderSeen = foreignHolderSeen;
        this.ownWaiterId = ownWaiterId;
        this.table = table;
        this.errors = errors;
    }

    @Override
    public Acquisition acquire(TimedConnection connection, LockRequest request) throws SQLException {
        if (recentlyReleased.remove(request.name())) {
            Optional<Acquisition> result = reacquire(connection, request);
            if (result.isPresent()) {
                return result.get();
            }
            if (connection.deadline().hasPassed()) {
                throw errors.deadlinePassed();
            }
            connection.limitWait();
        }
        NamedStatement statement = table.checked(connection, LockSql.ACQUIRE);
        return granted(
                request,
                statement.row(
                        valuesOf(request),
                        row -> RowReader.exclusiveAcquisition(
                                noted(request.name().value(), row))));
    }

    @Override
    public Acquisition handOver(TimedConnection connection, OwnerToken giver, LockRequest heir) throws SQLException {
        Map<String, Object> parameters = valuesOf(heir);
        parameters.put("giver", giver.value());
        return granted(heir, table.checked(connection, LockSql.HAND_OVER).row(parameters, RowReader::acquisition));
    }

    @Override
    public Ownership renew(TimedConnection connection, LockRequest request) throws SQLException {
        return table.checked(connection, LockSql.RENEW)
                .row(valuesOf(request), RowReader::ownership)
                .orElse(Ownership.ABSENT);
    }

    @Override
    public ReleaseResult release(TimedConnection connection, LockRequest request) throws SQLException {
        Map<String, Object> parameters = valuesOf(request);
        parameters.put("releaser", ownWaiterId.get());
        ReleaseResult result = table.checked(connection, LockSql.RELEASE)
                .row(parameters, RowReader::releaseResult)
                .orElse(ReleaseResult.ABSENT);
        if (result == ReleaseResult.NOBODY_WAITS || result == ReleaseResult.ONLY_RELEASER_WAITS) {
            recentlyReleased.add(request.name());
        }
        return result;
    }

    Map<String, Decision<Acquisition>> acquireAll(TimedConnection connection, List<LockRequest> requests)
            throws SQLException {
        Map<String, LockRequest> byName =
                requests.stream().collect(Collectors.toMap(Decision::subject, request -> request));
        RowMapper<Decision<Acquisition>> decision = row -> row.getBoolean("granted")
                ? Decision.granted(Objects.requireNonNull(byName.get(row.getString("subject"))), row.getLong("token"))
                : Decision.heldBy(
                        row.getString("holder"),
                        RowReader.exclusiveAcquisition(noted(row.getString("subject"), row))
                                .orElseThrow());
        return table.checked(connection, LockSql.ACQUIRE_ALL)
                .waitingBriefly()
                .bySubject(Parameters.ofAll(requests), decision);
    }

    Map<String, Decision<ReleaseResult>> releaseAll(TimedConnection connection, List<LockRequest> requests)
            throws SQLException {
        Map<String, Object> parameters = Parameters.toRelease(requests, ownWaiterId.get());
        return table.checked(connection, LockSql.RELEASE_ALL)
                .bySubject(parameters, row -> Decision.of(RowReader.releaseResult(row)));
    }

    /**
     * Acquires a lock that this client released last, by a shorter statement. Returns empty, and has changed nothing, if the other
     * statement must decide.
     */
    private Optional<Acquisition> reacquire(TimedConnection connection, LockRequest request) throws SQLException {
        Duration longestWait = request.ttl().dividedBy(TTL_PARTS);
        try {
            return table.checked(connection, LockSql.REACQUIRE)
                    .waitingUntil(connection.deadline().within(longestWait))
                    .row(
                            valuesOf(request),
                            row -> RowReader.conclusiveAcquisition(
                                    noted(request.name().value(), row)))
                    .flatMap(Function.identity());
        } catch (SQLException e) {
            // the other statement may wait for the row longer, because that does not shorten its lease
            if (PostgresErrors.isRowLocked(e) && connection.deadline().remainingNanos() > longestWait.toNanos()) {
                return Optional.empty();
            }
            throw e;
        }
    }

    private Acquisition granted(LockRequest request, Optional<Optional<Acquisition>> row) {
        return row
                // a concurrent request acquired the lock during this statement, so the engine asks again at once
                .orElse(Optional.of(new Acquisition.Contended(Optional.of(Duration.ZERO))))
                .orElseThrow(() -> errors.tokensExhausted(request.name().value()));
    }

    /** Reports the holder in the answer to an acquire request if another program has written it. */
    private ResultSet noted(String name, ResultSet row) throws SQLException {
        if (RowReader.hasForeignHolder(row)) {
            foreignHolderSeen.accept(new LockName(name));
        }
        return row;
    }
}
