// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.mysql;

import static io.polylock.jdbc.internal.driver.SqlErrors.reason;

import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.engine.internal.support.Causes;
import io.polylock.jdbc.internal.driver.SqlErrors;
import io.polylock.jdbc.internal.mysql.sql.MySqlStatements;
import io.polylock.jdbc.internal.table.LockTable;
import java.sql.SQLException;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Converts errors of MySQL and MariaDB, by their numbers. Only the listed ones are known to have rolled their statement back. After any
 * other the outcome is unknown, because a server also reports errors of a commit.
 */
public final class MySqlErrors {

    /** A lock wait timeout, and MariaDB's {@code max_statement_time}. */
    private static final Set<Integer> WAITED_TOO_LONG = Set.of(1205, 1969);

    /** A deadlock, and a row that has changed since the snapshot of the statement, or on another member of the group. */
    private static final Set<Integer> CONFLICT = Set.of(1213, 1020, 3101);

    /** The last one is the overflow of {@link MySqlStatements#WRITABLE}. */
    private static final Set<Integer> READ_ONLY = Set.of(1290, 1792, 1836, 1690);

    /** No space or memory, a changed table definition, a node of Galera that is not ready, and limits of the user. */
    private static final Set<Integer> TEMPORARY = Set.of(1021, 1037, 1041, 1114, 1412, 1615, 1047, 1226, 1461, 3024);

    private static final Set<Integer> WRONG_STRUCTURE = Set.of(1054, 1176, 1364, 1406);
    private static final Set<Integer> CHECK_VIOLATED = Set.of(3819, 4025);
    private static final Set<Integer> NO_RIGHT = Set.of(1142, 1143);
    private static final int READ_ONLY_SESSION = 1792;
    private static final int NODE_NOT_READY = 1047;
    private static final int INTERRUPTED = 1317;
    private static final int NO_TABLE = 1146;
    private static final int STATEMENT_LOG = 1665;

    private static final Map<Integer, String> LOGIN = Map.ofEntries(
            Map.entry(1044, "does not grant this user the database"),
            Map.entry(1045, "refused the user name or password"),
            Map.entry(1698, "refused the user name or password"),
            Map.entry(1049, "has no such database"),
            Map.entry(1130, "does not accept this host"),
            Map.entry(1820, "demands a new password"),
            Map.entry(1862, "demands a new password"),
            Map.entry(3118, "has locked the account"),
            Map.entry(3159, "demands TLS (set sslMode)"),
            Map.entry(4151, "has locked the account"));

    private final SqlErrors general;

    /**
     * @param general the errors that are the same on all databases
     */
    public MySqlErrors(SqlErrors general) {
        this.general = general;
    }

    public SqlErrors general() {
        return general;
    }

    MySqlErrors(LockTable table, String server) {
        this(new SqlErrors(server, MySqlTable.shown(table), MySqlErrors::loginRefusal));
    }

    /** What the server said about a login that another attempt would not change. Empty for other failures. */
    public static Optional<String> loginRefusal(Throwable failure) {
        boolean needsKey = Causes.of(failure).chain().stream()
                .anyMatch(cause -> String.valueOf(cause.getMessage())
                        .matches("(?s).*(Public Key Retrieval is not allowed|RSA public key is not available).*"));
        return needsKey
                ? Optional.of(
                        "needs TLS or its public key for this login (set sslMode, or allowPublicKeyRetrieval=true)")
                : Optional.ofNullable(LOGIN.get(number(failure)));
    }

    static boolean hasWaitedTooLong(Throwable failure) {
        return WAITED_TOO_LONG.contains(number(failure));
    }

    static boolean isConflict(Throwable failure) {
        return CONFLICT.contains(number(failure));
    }

    /** A session stays on its server, and keeps the privileges on its database that it had at its start. */
    static boolean needsNewSession(Throwable failure) {
        return READ_ONLY.contains(number(failure))
                || NO_RIGHT.contains(number(failure))
                || number(failure) == NODE_NOT_READY;
    }

    /** The statement has ended after a cancel request, and may have committed. Connector/J reports that without a number. */
    static boolean isCancellation(Throwable failure) {
        return number(failure) == INTERRUPTED
                || failure.getClass().getSimpleName().equals("MySQLStatementCancelledException");
    }

    static boolean isTokenLimit(Throwable failure) {
        return CHECK_VIOLATED.contains(number(failure));
    }

    /**
     * The error for a failure after the statement was sent.
     *
     * @param table its name in a statement
     */
    LockBackendException statementFailed(Throwable failure, String table) {
        int number = number(failure);
        if (hasWaitedTooLong(failure) || isConflict(failure)) {
            return general.notApplied(SqlErrors.ROW_LOCKED + reason(failure), failure);
        }
        if (READ_ONLY.contains(number)) {
            return general.notApplied(
                    "is read-only: a replica, a server with read_only = ON, or a read-only session", failure);
        }
        if (TEMPORARY.contains(number)) {
            return general.notApplied("answered with an error" + reason(failure), failure);
        }
        return refusal(number, reason(failure), table)
                .map(message -> general.refused(message, failure))
                .orElseGet(() -> general.unknown(number > 0 ? "answered with an error" : "gave no answer", failure));
    }

    /** The error for a changed row without an answer in its key. */
    LockBackendException noKey(String table) {
        return new LockBackendException(
                Outcome.UNKNOWN,
                general.server()
                        + " did not report the result of a statement; remove all triggers and AUTO_INCREMENT columns from "
                        + table + ", and do not connect through a proxy that changes LAST_INSERT_ID");
    }

    private static Optional<String> refusal(int number, String reason, String table) {
        if (NO_RIGHT.contains(number)) {
            return Optional.of(
                    "does not grant this user the privileges that locks need (SELECT, INSERT, UPDATE and DELETE on "
                            + table + ", and CREATE if there is no table)" + reason);
        }
        if (WRONG_STRUCTURE.contains(number)) {
            return Optional.of(wrongStructure(table, reason));
        }
        return switch (number) {
            case NO_TABLE -> Optional.of("has no table " + table + "; this creates it:\n" + MySqlTable.creation(table));
            case STATEMENT_LOG ->
                Optional.of(
                        "cannot write with binlog_format = STATEMENT in a session with READ COMMITTED; use ROW, or REPEATABLE READ");
            default -> Optional.ofNullable(LOGIN.get(number)).map(message -> message + reason);
        };
    }

    static String wrongStructure(String table, String reason) {
        return "has a table " + table + " with the wrong structure" + reason
                + "; correct or rename it. This creates the right one:\n" + MySqlTable.creation(table);
    }

    /** The innermost number of an error of the server, or 0 for an error of the driver. */
    private static int number(Throwable failure) {
        if (String.valueOf(failure.getMessage()).startsWith("Connection is read-only")) {
            return READ_ONLY_SESSION; // Connector/J refuses the statement itself
        }
        return Causes.of(failure).chain().stream()
                .map(cause -> cause instanceof SQLException error ? error.getErrorCode() : SqlErrors.vendorCode(cause))
                .filter(number -> number > 0)
                .reduce(0, (outer, inner) -> inner);
    }

    static boolean isOfReadOnlyServer(SQLException failure) {
        return READ_ONLY.contains(number(failure));
    }
}
