// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.mysql;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.polylock.LockBackendException;
import io.polylock.engine.internal.support.SafeLog;
import io.polylock.jdbc.internal.driver.NotSentException;
import io.polylock.jdbc.internal.driver.PlainSql;
import io.polylock.jdbc.internal.driver.SqlErrors;
import io.polylock.jdbc.internal.driver.TimedConnection;
import io.polylock.jdbc.internal.mysql.sql.BoundSql;
import io.polylock.jdbc.internal.mysql.sql.LockRow;
import io.polylock.jdbc.internal.mysql.sql.MySqlStatements;
import io.polylock.jdbc.internal.mysql.sql.ReadStatements;
import io.polylock.jdbc.internal.mysql.sql.TableStructure;
import io.polylock.jdbc.internal.table.LockTable;
import io.polylock.jdbc.internal.table.SchemaFile;
import io.polylock.spi.LockName;
import io.polylock.spi.LockRequest;
import java.lang.System.Logger.Level;
import java.net.URLDecoder;
import java.sql.SQLException;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** Finds and checks the lock table before the first operation, and again after the server refused one. Thread-safe. */
final class MySqlTable {

    private static final SchemaFile SCHEMA_FILE = new SchemaFile("polylock-mysql.sql", "polylock");
    private static final Pattern DATABASE_OF_URL = Pattern.compile("[^/]*//[^/?]*/([^/?]+)(?:\\?.*)?");
    private static final BoundSql SETTINGS = new BoundSql(
            "SELECT DATABASE(), @@log_bin AND @@binlog_format = 'STATEMENT', @@innodb_flush_log_at_trx_commit, 1 /*M! - 1 */",
            List.of());

    private final LockTable table;
    private final TimedStatements timed;
    private final SqlErrors errors;
    private final AtomicBoolean hasWarnedOfLog = new AtomicBoolean();
    private volatile Optional<Server> server = Optional.empty();
    private volatile Optional<Checked> checked = Optional.empty();

    /** A table that can keep locks. */
    private record Checked(MySqlStatements statements, Optional<String> changeForReaders) {}

    /**
     * What the first connection has told.
     *
     * @param database of the table; it never changes, because all requests must use the same table
     */
    private record Server(String database, String writable, int flushSetting) {}

    MySqlTable(LockTable table, TimedStatements timed, SqlErrors errors) {
        this.table = table;
        this.timed = timed;
        this.errors = errors;
    }

    /** The name as the user gave it, for messages. */
    static String shown(LockTable table) {
        return table.otherSchema().map(database -> database + ".").orElse("") + table.name();
    }

    /** The SQL that creates a table if there is none. */
    static String creation(String quotedTable) {
        return SCHEMA_FILE.statement(quotedTable);
    }

    /** The name for a statement, with its database once that is known. */
    String name() {
        return server.map(Server::database)
                        .map(database -> quoted(database) + ".")
                        .orElse("")
                + quoted(table.name());
    }

    /**
     * Returns the statements for the table.
     *
     * @throws LockBackendException if the table is missing or cannot keep locks safely
     */
    MySqlStatements statements(TimedConnection connection) throws SQLException {
        Optional<Checked> known = checked;
        return (known.isPresent() ? known.get() : check(connection)).statements();
    }

    /**
     * Returns the statements for readers. Checks a table without their column again, because it may have been added meanwhile.
     *
     * @throws LockBackendException as {@link #statements}, and if the column is missing
     */
    ReadStatements readStatements(TimedConnection connection) throws SQLException {
        Optional<Checked> known =
                checked.filter(found -> found.changeForReaders().isEmpty());
        Checked found = known.isPresent() ? known.get() : check(connection);
        found.changeForReaders().ifPresent(change -> {
            throw errors.refused("has a table " + name()
                    + " without the column readers MEDIUMBLOB, which read locks need; this corrects it:\nALTER TABLE "
                    + name() + " " + change);
        });
        return found.statements().forReaders();
    }

    private Checked check(TimedConnection connection) throws SQLException {
        TableStructure structure;
        try {
            structure = structure(connection);
            Optional<String> remedy =
                    BinaryLog.omission(connection.jdbc(), server(connection).database());
            if (remedy.isPresent() && !hasWarnedOfLog.getAndSet(true)) {
                SafeLog.log(
                        Level.WARNING,
                        errors.server()
                                + " does not replicate the lock table, so a failover would lose all locks; if it has a replica, "
                                + remedy.get());
            }
        } catch (SQLException e) {
            throw new NotSentException(e);
        }
        if (!structure.exists()) {
            throw errors.refused("has no table " + name()
                    + " that this user may read; grant SELECT, INSERT, UPDATE and DELETE on it, or create it:\n"
                    + creation(name()));
        }
        structure.faults().ifPresent(faults -> {
            throw errors.refused(MySqlErrors.wrongStructure(name(), ": it " + faults));
        });
        Checked found =
                new Checked(new MySqlStatements(name(), server(connection).writable()), structure.changeForReaders());
        checked = Optional.of(found);
        return found;
    }

    static List<String> names(List<LockRequest> requests) {
        return requests.stream().map(request -> request.name().value()).toList();
    }

    /** Reads the rows of some locks, by name. */
    Map<String, LockRow> rows(TimedConnection connection, Collection<String> names, LockRow.Columns columns)
            throws SQLException {
        BoundSql query = statements(connection).rows(names, columns);
        return timed.query(connection, query, LockRow::read).stream()
                .collect(Collectors.toMap(LockRow::name, row -> row));
    }

    /** Reads the row of a lock. Empty if the lock is free. */
    Optional<LockRow> lease(TimedConnection connection, LockName name, LockRow.Columns columns) throws SQLException {
        return rows(connection, List.of(name.value()), columns).values().stream()
                .filter(LockRow::isHeld)
                .findFirst();
    }

    /** Returns those names whose rows exist and are not locked by another transaction. */
    Set<String> unlocked(TimedConnection connection, Collection<String> names) throws SQLException {
        BoundSql query = statements(connection).unlockedRows(names);
        return Set.copyOf(timed.query(connection, query, row -> LockRow.text(row, 1)));
    }

    void forgetCheck() {
        checked = Optional.empty();
    }

    /** Sends no CREATE if there is a table, because even IF NOT EXISTS needs the privilege to create one. Returns whether it sent one. */
    boolean create(TimedConnection connection) throws SQLException {
        if (structure(connection).exists()) {
            return false;
        }
        PlainSql.execute(connection.jdbc(), creation(name()));
        return true;
    }

    private TableStructure structure(TimedConnection connection) throws SQLException {
        BoundSql query = TableStructure.query(server(connection).database(), table.name());
        return new TableStructure(timed.query(connection, query, TableStructure::part));
    }

    private Server server(TimedConnection connection) throws SQLException {
        return server.isPresent() ? server.get() : keepFirst(readServer(connection));
    }

    private synchronized Server keepFirst(Server read) {
        if (server.isEmpty()) {
            server = Optional.of(read);
            if (read.flushSetting() != 1) {
                SafeLog.log(
                        Level.WARNING,
                        errors.server() + " may lose locks in a crash; set innodb_flush_log_at_trx_commit = 1");
            }
        }
        return server.orElseThrow();
    }

    /** Prefers the database of the URL to the current one, because the application may have left a session in another. */
    private Server readServer(TimedConnection connection) throws SQLException {
        Optional<String> named = table.otherSchema().isPresent()
                ? table.otherSchema()
                : Optional.ofNullable(connection.jdbc().getMetaData().getURL())
                        .map(DATABASE_OF_URL::matcher)
                        .filter(Matcher::matches)
                        .map(url -> URLDecoder.decode(url.group(1).replace("+", "%2B"), UTF_8));
        if (MySqlNode.isGalera(connection.jdbc())) {
            timed.markGalera(); // before the first query, which a node without its cluster ends like a wait for a row
        }
        return timed.query(connection, SETTINGS, row -> {
                    if (row.getBoolean(4)) {
                        timed.cancelLateStatements();
                    }
                    Optional<String> current = Optional.ofNullable(row.getString(1));
                    // a replica would run a statement that is logged as text with its own read_only, and fail
                    String writable = row.getBoolean(2) ? "TRUE" : MySqlStatements.WRITABLE;
                    return new Server(named.or(() -> current).orElseThrow(this::noDatabase), writable, row.getInt(3));
                })
                .getFirst();
    }

    private LockBackendException noDatabase() {
        return errors.refused("has no current database; name one in the URL, or name the table as database.table");
    }

    private static String quoted(String identifier) {
        return '`' + identifier.replace("`", "``") + '`';
    }
}
