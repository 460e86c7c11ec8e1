// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.postgresql;

import static io.polylock.jdbc.internal.driver.SqlErrors.reason;
import static io.polylock.jdbc.internal.driver.SqlErrors.sqlError;

import io.polylock.LockBackendException;
import io.polylock.jdbc.internal.driver.SqlErrors;
import io.polylock.jdbc.internal.table.LockTable;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import org.postgresql.util.PSQLException;
import org.postgresql.util.PSQLState;

/**
 * Converts errors of PostgreSQL, its driver and pools into exceptions that say in one sentence what happened, and whether the request
 * was applied. Each operation is one statement in its own transaction, so an error that leaves the connection open has rolled it back.
 */
public final class PostgresErrors {

    private static final String ROW_LOCKED = "55P03";
    private static final String PERMISSION_DENIED = "42501";

    /** The messages of PgBouncer about a login. It has the SQL state 08P01 for all its errors, and does not translate them. */
    private static final Pattern LOGIN_AT_PROXY =
            Pattern.compile("authentication failed|no such user|no such database");

    /**
     * Beginnings of the SQL states with which a server closes the connection, or may have closed it: connection errors, shutdown,
     * timeouts of a session, system errors and internal errors. The severity is not used, because it is translated into the language
     * of the server.
     */
    private static final List<String> CONNECTION_CLOSED = List.of("08", "57P", "25P03", "25P04", "58", "XX");

    private final LockTable table;
    private final SqlErrors general;

    /**
     * @param general the errors that are the same on all databases
     */
    public PostgresErrors(LockTable table, SqlErrors general) {
        this.table = table;
        this.general = general;
    }

    public SqlErrors general() {
        return general;
    }

    /**
     * Creates the errors of one server.
     *
     * @param server its description in messages
     */
    PostgresErrors(LockTable table, String server) {
        this(table, new SqlErrors(server, table.toString(), PostgresErrors::loginRefusal));
    }

    /** What the server or a proxy said about a login that another attempt would not change. Empty for other failures. */
    public static Optional<String> loginRefusal(Throwable failure) {
        return sqlError(failure)
                .flatMap(error ->
                        isRejectedLogin(error) ? Optional.of("refused the login") : permanent(error.getSQLState()));
    }

    /** The message for an SQL state that another attempt to connect would get too. */
    private static Optional<String> permanent(String state) {
        return switch (state) {
            case "28000" -> Optional.of("refused the user");
            case "28P01" -> Optional.of("refused the user name or password");
            case "3D000" -> Optional.of("has no such database");
            case "22021", "22P05" ->
                Optional.of("stores text in an encoding that cannot represent every lock name (use UTF8)");
            case PERMISSION_DENIED -> Optional.of("does not grant this user the privilege to connect");
            default -> Optional.empty();
        };
    }

    /** The message for an SQL state that another attempt may not get. */
    private static String temporary(String state) {
        return switch (state) {
            case ROW_LOCKED -> SqlErrors.ROW_LOCKED;
            case "57014" -> "has cancelled the statement (a statement timeout?)";
            case "57P03" -> "does not accept connections yet";
            case "53300" -> "has no connection left";
            case "25006" -> "is read-only: a standby, or a server with default_transaction_read_only = on";
            case "26000", "42P05" ->
                "is probably behind a proxy that does not support prepared statements (add prepareThreshold=0 to the URL)";
            case "25P02" -> "returned a connection with a failed transaction";
            default -> "answered with an error";
        };
    }

    /** Whether a proxy has rejected the login, or the driver has no password for it. */
    private static boolean isRejectedLogin(SQLException error) {
        if (PSQLState.PROTOCOL_VIOLATION.getState().equals(error.getSQLState())) {
            return LOGIN_AT_PROXY.matcher(String.valueOf(error.getMessage())).find();
        }
        return PSQLState.CONNECTION_REJECTED.getState().equals(error.getSQLState())
                && String.valueOf(error.getMessage()).contains("password");
    }

    /** The error for a failure after the statement was sent. */
    LockBackendException statementFailed(Throwable failure) {
        Optional<SQLException> reported = reportedError(failure);
        if (reported.isEmpty()) {
            return general.unknown(
                    hasState(failure, StandbyWait.CANCELLED) ? "did not confirm a commit" : "gave no answer", failure);
        }
        String state = reported.get().getSQLState();
        String reason = reason(failure);
        return refusal(state, reason)
                .map(message -> general.refused(message, failure))
                .orElseGet(() -> general.notApplied(temporary(state) + reason, failure));
    }

    /** The message for an SQL state that another attempt would get too. */
    private Optional<String> refusal(String state, String reason) {
        return switch (state) {
            case "3F000" ->
                Optional.of("has no schema for table " + table + "; this creates it: CREATE SCHEMA "
                        + table.quotedSchema());
            case "42P01" ->
                Optional.of("has no table " + table + "; this creates it:\n" + TableCreation.statement(table));
            case "22001" ->
                Optional.of("has a column in table " + table + " that is too short" + reason
                        + "; name, owner and label need the type text");
            case "42703", "42P10", "42804", "42883" ->
                Optional.of("has a table " + table + " with the wrong structure" + reason
                        + "; rename it, then this creates the right one:\n" + TableCreation.statement(table));
            case PERMISSION_DENIED ->
                Optional.of(
                        "does not grant this user the privileges that locks need (SELECT, INSERT, UPDATE and DELETE on "
                                + table + ")" + reason);
            default -> permanent(state).map(message -> message + reason);
        };
    }

    /**
     * The error for a role without the privilege to create the table.
     *
     * @param role the current role, quoted as in a statement
     */
    LockBackendException mayNotCreateTable(String role, Throwable failure) {
        return general.refused(
                "does not permit " + role + " to create the table " + table + reason(failure)
                        + "; this grants it: GRANT CREATE ON SCHEMA " + table.quotedSchema() + " TO " + role
                        + "; or run this as a role that has the privilege, and grant " + role
                        + " SELECT, INSERT, UPDATE and DELETE on the table:\n" + TableCreation.statement(table),
                failure);
    }

    LockBackendException proxyBetween() {
        return general.refused(
                "is reached through a proxy that may change the server process of a connection, so notifications"
                        + " would get lost");
    }

    LockBackendException mayNotNotify() {
        return general.refused(
                "does not grant this user the privileges that release signals need (EXECUTE on pg_notify,"
                        + " pg_advisory_lock, pg_advisory_unlock and pg_try_advisory_xact_lock_shared)");
    }

    /** Whether the credentials are wrong or missing, or the server has no connection left. */
    static boolean isLoginDenied(SQLException e) {
        return isRejectedLogin(e) || List.of("28000", "28P01", "53300").contains(String.valueOf(e.getSQLState()));
    }

    /** Whether the user lacks a privilege. */
    static boolean isPermissionDenied(Throwable failure) {
        return hasState(failure, PERMISSION_DENIED);
    }

    /** Whether the statement waited longer for the row than its {@code lock_timeout}. */
    static boolean isRowLocked(Throwable failure) {
        return hasState(failure, ROW_LOCKED);
    }

    /** The error that the server reported. Empty if the connection may be broken, so that the outcome is unknown. */
    static Optional<SQLException> reportedError(Throwable failure) {
        return sqlError(failure)
                .filter(error -> error instanceof PSQLException reported && reported.getServerErrorMessage() != null)
                .filter(error -> CONNECTION_CLOSED.stream().noneMatch(error.getSQLState()::startsWith));
    }

    private static boolean hasState(Throwable failure, String state) {
        return sqlError(failure).map(SQLException::getSQLState).equals(Optional.of(state));
    }
}
