// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.mysql;

import io.polylock.LockBackendException;
import io.polylock.jdbc.internal.driver.TimedConnection;
import io.polylock.jdbc.internal.mysql.sql.BoundSql;
import io.polylock.jdbc.internal.mysql.sql.LockRow;
import io.polylock.jdbc.internal.mysql.sql.MySqlStatements;
import io.polylock.jdbc.internal.table.LeaseStatements;
import io.polylock.jdbc.internal.table.ReleaseResult;
import io.polylock.spi.Acquisition;
import io.polylock.spi.Fencing;
import io.polylock.spi.LockRequest;
import io.polylock.spi.OwnerToken;
import io.polylock.spi.Ownership;
import java.sql.SQLException;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * Acquires, renews, hands over and releases leases, each in one statement. The answer is the key of the reply and never the count of rows,
 * which depends on an option of the driver. If a statement has changed nothing and has no key, a read tells why. Thread-safe.
 */
final class MySqlLeases implements LeaseStatements.OfWriters {

    /** A token is at least the time in microseconds. A smaller key is that of an AUTO_INCREMENT column that was added after the check. */
    static final long LEAST_TOKEN = 1L << 40;

    private static final Acquisition FREE = contendedFor(0);

    private final MySqlTable table;
    private final TimedStatements timed;
    private final MySqlErrors errors;
    private final PolledSignals signals;

    MySqlLeases(MySqlTable table, TimedStatements timed, MySqlErrors errors, PolledSignals signals) {
        this.table = table;
        this.timed = timed;
        this.errors = errors;
        this.signals = signals;
    }

    public PolledSignals signals() {
        return signals;
    }

    @Override
    public Acquisition acquire(TimedConnection connection, LockRequest request) throws SQLException {
        BoundSql sql = table.statements(connection).acquire(request, signals.interestIn(request.name()));
        Optional<Acquisition> answer = grant(connection, sql, request);
        return answer.isPresent()
                ? answer.get()
                : lease(connection, request).map(LockRow::contended).orElse(FREE);
    }

    @Override
    public Acquisition handOver(TimedConnection connection, OwnerToken giver, LockRequest heir) throws SQLException {
        Optional<Acquisition> answer =
                grant(connection, table.statements(connection).handOver(giver, heir), heir);
        answer.ifPresent(signals.acquiring(heir));
        return answer.isPresent()
                ? answer.get()
                : lease(connection, heir)
                        .map(row -> contendedFor(row.remainingMicros()))
                        .orElse(FREE);
    }

    @Override
    public Ownership renew(TimedConnection connection, LockRequest request) throws SQLException {
        long key = key(connection, table.statements(connection).renew(request));
        return result(connection, key, request).ownership();
    }

    @Override
    public ReleaseResult release(TimedConnection connection, LockRequest request) throws SQLException {
        long key = key(connection, table.statements(connection).release(request));
        return result(connection, key, request);
    }

    /** Runs a statement that acquires a lock. Empty if it has changed nothing and has no key. */
    Optional<Acquisition> grant(TimedConnection connection, BoundSql sql, LockRequest request) throws SQLException {
        long key;
        try {
            key = key(connection, sql);
        } catch (SQLException e) {
            if (MySqlErrors.isTokenLimit(e)) {
                throw errors.general().tokensExhausted(request.name().value());
            }
            throw e;
        }
        if (key == 0) {
            return Optional.empty();
        }
        if (key >= MySqlStatements.CONTENDED) {
            return Optional.of(contendedFor(key - MySqlStatements.CONTENDED));
        }
        if (key < LEAST_TOKEN) {
            throw noAnswerInKey();
        }
        if (key >= Fencing.TOKEN_LIMIT) { // the table lacks its check
            throw errors.general().tokensExhausted(request.name().value());
        }
        return Optional.of(new Acquisition.Granted(OptionalLong.of(key)));
    }

    static Acquisition contendedFor(long micros) {
        return new Acquisition.Contended(LockRow.remaining(micros));
    }

    /** Converts the key of a renewal or a release. */
    ReleaseResult result(TimedConnection connection, long key, LockRequest request) throws SQLException {
        if (key == 0) {
            boolean isTaken = lease(connection, request)
                    .filter(row -> request.isRead() || !row.isHeldBy(request))
                    .isPresent();
            return isTaken ? ReleaseResult.OTHER_OWNER : ReleaseResult.ABSENT;
        }
        if (key == MySqlStatements.OTHER_OWNER) {
            return ReleaseResult.OTHER_OWNER;
        }
        return released(key);
    }

    /** Converts the key of a lease that was held. */
    static ReleaseResult released(long key) {
        return key == MySqlStatements.HELD_WITH_WAITERS ? ReleaseResult.OTHERS_WAIT : ReleaseResult.NOBODY_WAITS;
    }

    /** Returns 0 if the statement has changed nothing and has no key. */
    long key(TimedConnection connection, BoundSql sql) throws SQLException {
        TimedStatements.Reply reply = timed.update(connection, sql);
        if (reply.key() == 0 && reply.count() > 0) {
            throw noAnswerInKey();
        }
        return reply.key();
    }

    private Optional<LockRow> lease(TimedConnection connection, LockRequest request) throws SQLException {
        return table.lease(connection, request.name(), LockRow.Columns.OF_LEASE);
    }

    private LockBackendException noAnswerInKey() {
        table.forgetCheck();
        return errors.noKey(table.name());
    }
}
