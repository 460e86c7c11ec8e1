// SPDX-License-Identifier: Apache-2.0
package io.polylock.mistakes;

import io.polylock.LockBackendException.Outcome;
import io.polylock.spi.Acquisition;
import io.polylock.spi.Ownership;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.OffsetDateTime;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;

/** Keeps a lock in a row of PostgreSQL. In the statements, :name, :owner and :ttl are parameters, and :now is the time. */
final class PostgresSession implements Session {

    /** Also has the columns that the hooks of {@code PostgresFaults} write. */
    @SuppressWarnings("InlineFormatString")
    private static final String CREATE = """
            CREATE %s TABLE IF NOT EXISTS polylock (id bigserial UNIQUE, name text PRIMARY KEY, owner text, expires_at timestamptz,
              label text, token bigint, acquired_at timestamptz)
            """;

    private static final String EXPIRY = ":now + :ttl * interval '1 millisecond'";
    private static final String INSERT_UNTIL =
            "INSERT INTO polylock AS old (name, owner, expires_at) VALUES (:name, :owner, %s) ON CONFLICT (name) DO ";
    private static final String INSERT = INSERT_UNTIL.formatted(EXPIRY) + "NOTHING";
    private static final String UPSERT =
            INSERT_UNTIL.formatted(EXPIRY) + "UPDATE SET owner = :owner, expires_at = " + EXPIRY;
    private static final String TAKE = UPSERT + " WHERE old.expires_at <= :now OR old.owner = :owner";
    private static final String SET_EXPIRY = "UPDATE polylock SET expires_at = %s WHERE name = :name";
    private static final String EXTEND = SET_EXPIRY.formatted("greatest(expires_at, " + EXPIRY + ")");
    private static final String DELETE = "DELETE FROM polylock WHERE name = :name";
    private static final String OF_OWNER = " AND owner = :owner";
    private static final String IF_HELD = OF_OWNER + " AND expires_at > :now";
    /** Reads the clock once. With two readings, the time of a row that never expires would vary. */
    private static final String READ = "SELECT id, owner,"
            + " floor(1000 * least(extract(epoch FROM expires_at) - extract(epoch FROM :now), 9 * 365 * 86400))"
            + " FROM polylock WHERE name = :name";

    private static final String READ_FOR_UPDATE = READ + " FOR UPDATE";
    private static final Pattern PARAMETER = Pattern.compile(":(name|owner|ttl|now)\\b");

    /** @param id zero if there is no row */
    private record Row(long id, Ownership state, long leftMillis) {}

    private interface Steps<T> {
        T run() throws SQLException;
    }

    private final Design design;
    private final Connection connection;
    private boolean mayHaveWritten;

    PostgresSession(Design design, int port, int connectMillis) throws SQLException {
        this.design = design;
        this.connection = DriverManager.getConnection("jdbc:postgresql://127.0.0.1:" + port
                + "/polylock?user=polylock&sslmode=disable&loginTimeout=" + connectMillis / 1e3);
    }

    static void createTable(Design design, int port) {
        try (Connection connection = new PostgresSession(design, port, 30_000).connection;
                Statement statement = connection.createStatement()) {
            statement.execute(CREATE.formatted(design == Design.UNLOGGED_TABLE ? "UNLOGGED" : ""));
        } catch (SQLException e) {
            throw new IllegalStateException(e);
        }
    }

    @Override
    public Acquisition acquire(Lock lock) throws SQLException {
        return switch (design) {
            case SQL_FOR_UPDATE, FAILED_COMMIT_IS_IGNORED, FAILED_COMMIT_IS_NOT_APPLIED ->
                inTransaction(() ->
                        unlessHeld(READ_FOR_UPDATE, lock, row -> write(row.id() == 0 ? INSERT : UPSERT, lock)));
            case SQL_DELETE_EXPIRED_THEN_INSERT -> {
                write(DELETE + " AND expires_at <= :now", lock);
                yield write(INSERT, lock) || write(EXTEND + IF_HELD, lock) ? GRANTED : contended(lock);
            }
            case SQL_READ_THEN_CONDITIONAL_WRITE -> unlessHeld(READ, lock, row -> write(TAKE, lock));
            case UPSERT_WITHOUT_CONDITION -> write(UPSERT, lock) ? GRANTED : CONTENDED;
            case SELECT_THEN_UPSERT, MUTEX_HIDES_SELECT_THEN_UPSERT ->
                unlessHeld(READ, lock, row -> write(UPSERT, lock));
            case FOR_UPDATE_OF_A_MISSING_ROW ->
                inTransaction(() -> unlessHeld(READ_FOR_UPDATE, lock, row -> write(UPSERT, lock)));
            case INSERT_SELECT_UPDATE ->
                write(INSERT, lock) ? GRANTED : unlessHeld(READ, lock, row -> write(UPSERT, lock));
            case SELECT_DELETE_INSERT ->
                unlessHeld(READ, lock, row -> (row.id() == 0 || write(DELETE, lock)) && write(INSERT, lock));
            case COUNT_OF_ROWS_IS_IGNORED ->
                unlessHeld(READ, lock, row -> {
                    write(TAKE, lock);
                    return true;
                });
            case INSERT_THEN_SET_THE_EXPIRY ->
                write(INSERT_UNTIL.formatted("NULL") + "NOTHING", lock)
                        ? write(EXTEND + OF_OWNER, lock) ? GRANTED : CONTENDED
                        : take(lock);
            default -> take(lock);
        };
    }

    @Override
    public Ownership renew(Lock lock) throws SQLException {
        return switch (design) {
            case SQL_FOR_UPDATE -> inTransaction(() -> afterRead(READ_FOR_UPDATE, EXTEND, lock));
            case SQL_READ_THEN_CONDITIONAL_WRITE -> afterRead(READ, EXTEND + IF_HELD, lock);
            case RENEWAL_REVIVES_THE_ROW -> conditional(EXTEND + OF_OWNER, lock);
            case RENEWAL_ADDS_THE_TTL ->
                conditional(SET_EXPIRY.formatted("expires_at + :ttl * interval '1 millisecond'") + IF_HELD, lock);
            case RENEWAL_FOR_UPDATE_IN_AUTOCOMMIT -> afterRead(READ_FOR_UPDATE, EXTEND, lock);
            case NO_COMMIT -> withoutCommit(EXTEND + IF_HELD, lock);
            default -> conditional(EXTEND + IF_HELD, lock);
        };
    }

    @Override
    public Ownership release(Lock lock) throws SQLException {
        return switch (design) {
            case SQL_FOR_UPDATE -> inTransaction(() -> afterRead(READ_FOR_UPDATE, DELETE, lock));
            case SQL_READ_THEN_CONDITIONAL_WRITE -> afterRead(READ, DELETE + IF_HELD, lock);
            case DELETE_WITHOUT_OWNER -> conditional(DELETE + " AND expires_at > :now", lock);
            case RELEASE_IGNORES_THE_EXPIRY -> conditional(DELETE + OF_OWNER, lock);
            case RELEASE_WITHOUT_FOR_UPDATE -> inTransaction(() -> afterRead(READ, DELETE, lock));
            case RELEASE_BY_THE_ID_OF_THE_ROW -> {
                Row row = read(READ, lock);
                if (row.state() == Ownership.HELD) {
                    write("DELETE FROM polylock WHERE id = " + row.id(), lock);
                }
                yield row.state();
            }
            case NO_COMMIT -> withoutCommit(DELETE + IF_HELD, lock);
            case RELEASE_IS_ROLLED_BACK -> {
                Ownership found = withoutCommit(DELETE + IF_HELD, lock);
                connection.rollback(); // as a pool does when it gets the connection back
                yield found;
            }
            default -> conditional(DELETE + IF_HELD, lock);
        };
    }

    private Acquisition take(Lock lock) throws SQLException {
        connection.setAutoCommit(true);
        return write(TAKE, lock) ? GRANTED : contended(lock);
    }

    private Acquisition contended(Lock lock) throws SQLException {
        return Session.contendedFor(read(READ, lock).leftMillis());
    }

    private interface RowWrite {
        boolean takes(Row row) throws SQLException;
    }

    private Acquisition unlessHeld(String query, Lock lock, RowWrite write) throws SQLException {
        Row row = read(query, lock);
        if (row.state() == Ownership.OTHER_OWNER) {
            return Session.contendedFor(row.leftMillis());
        }
        return write.takes(row) ? GRANTED : CONTENDED;
    }

    private Ownership afterRead(String query, String update, Lock lock) throws SQLException {
        Ownership found = read(query, lock).state();
        return found == Ownership.HELD ? conditional(update, lock) : found;
    }

    private Ownership conditional(String update, Lock lock) throws SQLException {
        if (write(update, lock)) {
            return Ownership.HELD;
        }
        return read(READ, lock).state() == Ownership.OTHER_OWNER ? Ownership.OTHER_OWNER : Ownership.ABSENT;
    }

    private Ownership withoutCommit(String update, Lock lock) throws SQLException {
        connection.setAutoCommit(false);
        return conditional(update, lock);
    }

    private <T> T inTransaction(Steps<T> steps) throws SQLException {
        connection.setAutoCommit(false);
        T answer = steps.run();
        try {
            connection.setAutoCommit(true); // commits
        } catch (SQLException failure) {
            mayHaveWritten = design != Design.FAILED_COMMIT_IS_NOT_APPLIED;
            if (design != Design.FAILED_COMMIT_IS_IGNORED) {
                throw failure;
            }
        }
        return answer;
    }

    private Row read(String query, Lock lock) throws SQLException {
        try (PreparedStatement statement = prepare(query, lock);
                ResultSet row = statement.executeQuery()) {
            if (!row.next()) {
                return new Row(0, Ownership.ABSENT, 0);
            }
            long left = row.getLong(3);
            Ownership owner = lock.owner().equals(row.getString(2)) ? Ownership.HELD : Ownership.OTHER_OWNER;
            return new Row(row.getLong(1), left < 0 ? Ownership.ABSENT : owner, Math.max(0, left));
        }
    }

    private boolean write(String update, Lock lock) throws SQLException {
        mayHaveWritten = true;
        try (PreparedStatement statement = prepare(update, lock)) {
            return statement.executeUpdate() > 0;
        }
    }

    private PreparedStatement prepare(String sql, Lock lock) throws SQLException {
        List<Object> values = new ArrayList<>();
        PreparedStatement statement =
                connection.prepareStatement(PARAMETER.matcher(sql).replaceAll(parameter -> {
                    switch (parameter.group(1)) {
                        case "name" -> values.add(lock.name());
                        case "owner" -> values.add(lock.owner());
                        case "ttl" -> values.add(lock.ttlMillis());
                        default -> {
                            return now();
                        }
                    }
                    return "?";
                }));
        for (int i = 0; i < values.size(); i++) {
            statement.setObject(i + 1, values.get(i));
        }
        return statement;
    }

    private String now() {
        return switch (design) {
            case CLOCK_OF_THE_CLIENT -> "timestamptz '" + OffsetDateTime.now(ZoneOffset.UTC) + "'";
            // The local time of the session, as a column without a time zone stores it.
            case TIMESTAMP_WITHOUT_TIME_ZONE -> "(CAST(clock_timestamp() AS timestamp) AT TIME ZONE 'UTC')";
            // What now() returns on a connection whose transaction began when it was opened.
            case NOW_OF_AN_OLD_TRANSACTION -> "(SELECT backend_start FROM pg_stat_get_activity(pg_backend_pid()))";
            default -> "clock_timestamp()";
        };
    }

    @Override
    public void begin(int timeoutMillis) throws SQLException {
        mayHaveWritten = false;
        connection.setNetworkTimeout(Runnable::run, timeoutMillis);
    }

    @Override
    public void ping() throws SQLException {
        try (Statement statement = connection.createStatement()) {
            statement.execute("SELECT 1");
        }
    }

    @Override
    public Outcome outcomeOf(Exception failure) {
        String state = failure instanceof SQLException ofServer ? String.valueOf(ofServer.getSQLState()) : "";
        if (state.startsWith("42")) {
            return Outcome.REFUSED;
        }
        return mayHaveWritten && !state.matches("(25|53).*") ? Outcome.UNKNOWN : Outcome.NOT_APPLIED;
    }

    @Override
    public void close() {
        try {
            connection.abort(Runnable::run);
        } catch (SQLException broken) {
            // the socket is closed anyway
        }
    }
}
