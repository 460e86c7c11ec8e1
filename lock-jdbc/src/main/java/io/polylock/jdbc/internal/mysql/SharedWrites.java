// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.mysql;

import static io.polylock.jdbc.internal.mysql.MySqlTable.names;

import io.polylock.LockBackendException;
import io.polylock.engine.internal.support.SafeLog;
import io.polylock.jdbc.internal.driver.LentConnection;
import io.polylock.jdbc.internal.driver.SqlFunction;
import io.polylock.jdbc.internal.driver.TimedConnection;
import io.polylock.jdbc.internal.mysql.sql.BoundSql;
import io.polylock.jdbc.internal.mysql.sql.Interest;
import io.polylock.jdbc.internal.mysql.sql.LockRow;
import io.polylock.jdbc.internal.mysql.sql.MySqlStatements;
import io.polylock.jdbc.internal.queue.Decision;
import io.polylock.jdbc.internal.table.ReleaseResult;
import io.polylock.spi.Acquisition;
import io.polylock.spi.Deadline;
import io.polylock.spi.Fencing;
import io.polylock.spi.LockName;
import io.polylock.spi.LockRequest;
import io.polylock.spi.Ownership;
import java.lang.System.Logger.Level;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Collectors;

/**
 * Acquires or releases several leases of one mode in one statement. Its key tells the results, except that a read follows if a lock was
 * held or readers acquire.
 * Thread-safe.
 *
 * <p>A locked row must leave the other requests the time to run alone, so the statement gets half of their remaining time. MariaDB then rolls
 * it back. On MySQL it is cancelled, which leaves its requests in doubt.
 */
final class SharedWrites {

    /** The key of a release has two bits for each row. */
    static final int MOST_ROWS = 30;

    /** Few sizes, because a connection keeps few prepared statements. */
    private static final List<Integer> ROWS = List.of(2, 8, MOST_ROWS);

    /** A request with a very short timeout must not have the statement of the others cancelled. */
    private static final Duration LEAST_WAIT = Duration.ofMillis(250);

    /** A repeated acquire finds its own lease, so each answer is right. */
    private static final Decision<Acquisition> MAY_BE_GRANTED = new Decision.InDoubt<>(answer -> true);

    /** A repeated release that finds no lease cannot tell which request has ended it. */
    private static final Decision<ReleaseResult> MAY_BE_RELEASED =
            new Decision.InDoubt<>(result -> result.ownership() == Ownership.HELD);

    private final MySqlTable table;
    private final TimedStatements timed;
    private final Function<LockName, Interest> interest;
    private final Duration retention;

    SharedWrites(MySqlTable table, TimedStatements timed, Function<LockName, Interest> interest, Duration retention) {
        this.table = table;
        this.timed = timed;
        this.interest = interest;
        this.retention = retention;
    }

    Map<String, Decision<Acquisition>> acquireAll(TimedConnection connection, List<LockRequest> requests)
            throws SQLException {
        return attempt(requests, MAY_BE_GRANTED, sorted -> {
            boolean isRead = sorted.getFirst().isRead();
            BoundSql sql = isRead
                    ? table.readStatements(connection).acquireAll(sorted, interest)
                    : table.statements(connection).acquireAll(sorted, rows(sorted), interest);
            long key =
                    timed.update(connection, sql, onServer(connection, sorted)).key();
            return !isRead && isToken(key)
                    ? bySubject(sorted, request -> Decision.granted(request, key))
                    : readResults(connection, sorted, key & ~MySqlStatements.CONTENDED);
        });
    }

    /** A result is {@link ReleaseResult#OTHERS_WAIT} for a reader if its group keeps other entries. */
    Map<String, Decision<ReleaseResult>> releaseAll(TimedConnection connection, List<LockRequest> requests)
            throws SQLException {
        return attempt(requests, MAY_BE_RELEASED, sorted -> {
            boolean isRead = sorted.getFirst().isRead();
            BoundSql sql = isRead
                    ? table.readStatements(connection).releaseAll(sorted, rows(sorted))
                    : table.statements(connection).releaseAll(sorted, rows(sorted));
            TimedStatements.Reply reply = timed.update(connection, sql, onServer(connection, sorted));
            Map<String, Decision<ReleaseResult>> released = new HashMap<>();
            for (int i = 0; i < sorted.size(); i++) {
                long bits = (reply.key() >> (2 * i)) & 3;
                if (bits != 0) {
                    released.put(Decision.subject(sorted.get(i)), Decision.of(MySqlLeases.released(bits)));
                }
            }
            // a trigger or a proxy may have changed the key
            boolean isIntact = isRead
                    ? reply.count() == 0 || reply.key() >> (2 * MOST_ROWS) == 1
                    : released.size() == reply.count();
            return isIntact ? released : bySubject(sorted, request -> MAY_BE_RELEASED);
        });
    }

    /** Writes the sorted requests. Lets them run alone after an error that one row may have caused. */
    private static <R> Map<String, Decision<R>> attempt(
            List<LockRequest> requests,
            Decision<R> ifCancelled,
            SqlFunction<List<LockRequest>, Map<String, Decision<R>>> write)
            throws SQLException {
        try {
            return write.apply(
                    requests.stream().sorted(MySqlStatements.ROW_ORDER).toList());
        } catch (SQLException e) {
            if (MySqlErrors.isCancellation(e)) {
                return bySubject(requests, request -> ifCancelled);
            }
            if (MySqlErrors.isConflict(e) || MySqlErrors.isTokenLimit(e)) {
                return Map.of();
            }
            throw e;
        }
    }

    /** @param start the time of the statement that has acquired the locks */
    private Map<String, Decision<Acquisition>> readResults(
            TimedConnection connection, List<LockRequest> requests, long start) {
        List<String> names = new ArrayList<>(names(requests));
        names.addAll(Collections.nCopies(rows(requests) - names.size(), names.getFirst()));
        try {
            Map<String, LockRow> rows = table.rows(connection, names, LockRow.Columns.of(requests.getFirst()));
            return bySubject(
                    requests,
                    request -> Optional.ofNullable(rows.get(request.name().value()))
                            .flatMap(row -> decide(request, row, start))
                            .orElseGet(Decision.Undecided::new));
        } catch (SQLException | LockBackendException e) {
            SafeLog.log(Level.DEBUG, "the results of a shared statement were not read", e);
            LentConnection.abort(connection.jdbc()); // the answer may still arrive
            return bySubject(requests, request -> MAY_BE_GRANTED);
        }
    }

    /** Only a lease with the time of this statement is known to be committed, and to have the TTL of the request. */
    private static Optional<Decision<Acquisition>> decide(LockRequest request, LockRow row, long start) {
        if (!row.isHeldBy(request)) {
            return request.isRead()
                    ? row.refusalOfReader().map(Decision::of)
                    : Optional.of(Decision.heldBy(row.owner(), row.contended())).filter(refusal -> row.isHeld());
        }
        long leaseStart = request.isRead() ? row.endOf(request).orElseThrow() - request.ttlMicros() : row.token();
        return Optional.of(
                leaseStart == start && isToken(row.token()) ? Decision.granted(request, row.token()) : MAY_BE_GRANTED);
    }

    private static boolean isToken(long key) {
        return key >= MySqlLeases.LEAST_TOKEN && key < Fencing.TOKEN_LIMIT;
    }

    private static int rows(List<LockRequest> requests) {
        return ROWS.stream().filter(rows -> rows >= requests.size()).findFirst().orElseThrow();
    }

    /** The tokens are from the start of the statement, so it must end before a row that another client adds meanwhile can be deleted. */
    Deadline onServer(TimedConnection connection, List<LockRequest> requests) {
        Duration shortest =
                Collections.min(requests.stream().map(LockRequest::answerWithin).toList());
        return connection
                .deadline()
                .within(Collections.max(List.of(LEAST_WAIT, shortest.dividedBy(2))))
                .within(retention.minus(LEAST_WAIT));
    }

    private static <R> Map<String, Decision<R>> bySubject(
            List<LockRequest> requests, Function<LockRequest, Decision<R>> decision) {
        return requests.stream().collect(Collectors.toMap(Decision::subject, decision));
    }
}
