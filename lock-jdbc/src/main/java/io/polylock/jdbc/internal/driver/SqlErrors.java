// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.driver;

import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.engine.internal.support.Causes;
import java.io.IOException;
import java.net.SocketTimeoutException;
import java.net.UnknownHostException;
import java.security.GeneralSecurityException;
import java.security.cert.CertPathValidatorException;
import java.security.cert.CertificateException;
import java.sql.SQLException;
import java.sql.SQLTransientConnectionException;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.regex.Pattern;

/**
 * The errors that are the same on all databases. Each says in one sentence what happened, and whether the request was applied.
 */
public final class SqlErrors {

    public static final String ROW_LOCKED =
            "has the row of this lock locked by another transaction, or the whole table";

    public static final String IN_DOUBT = "; whether the request was applied is unknown";

    /** The SQL state of a refusal by the backend itself, on its way through the pool. */
    private static final String UNSAFE_SETUP = "PL001";

    /** The message of Spring's {@code AbstractRoutingDataSource} on a thread for which it has no target. */
    private static final String NO_ROUTE = "Cannot determine target DataSource";

    private static final String UNABLE_TO_CONNECT = "08001";

    private static final String LAG =
            "; if its commits wait for a replica that lags, raise the timeout of requests (ManagerOptions.withAnswerWithin)";

    private static final String OWN_THREADS =
            "; the backend connects on its own threads, so if the data source selects a database by the"
                    + " calling thread, give it a default target or pass the data source of one database";

    /** The messages of the three drivers about a server without TLS. */
    private static final Pattern NO_TLS =
            Pattern.compile("does not support SSL|SSL Connection required, but not|ssl not enabled in the server");

    /** The messages of the drivers that compare the host name themselves, and of MariaDB's about a certificate that it could not check. */
    private static final Pattern WRONG_CERTIFICATE = Pattern.compile(
            "could not be verified by hostnameverifier|SSL hostname verification failed|Self signed certificates");

    private final String server;
    private final String table;
    private final Function<Throwable, Optional<String>> loginRefusal;

    /**
     * @param server its description in messages
     * @param loginRefusal the message for a failure to connect that another attempt would get too
     */
    public SqlErrors(String server, String table, Function<Throwable, Optional<String>> loginRefusal) {
        this.server = server;
        this.table = table;
        this.loginRefusal = loginRefusal;
    }

    public String server() {
        return server;
    }

    /** The description of the server and the table. */
    public String backend() {
        return server + ", table " + table;
    }

    /** The error for a failure before anything was sent. */
    public LockBackendException noConnection(Throwable failure) {
        Optional<SQLException> unsafe = sqlError(failure).filter(SqlErrors::isUnsafeSetup);
        if (unsafe.isPresent()) {
            return refused(firstLine(unsafe.get()), failure);
        }
        Optional<String> refusal = loginRefusal.apply(failure).or(() -> tlsRefusal(failure));
        if (refusal.isPresent()) {
            return refused(refusal.get() + reason(failure), failure);
        }
        if (Causes.of(failure).root() instanceof SQLException root && (isLoginTimeout(root) || isPoolTimeout(root))) {
            Causes.of(failure).addReason(new TimeoutException("no connection in time"));
        }
        String message = "no connection to " + server + reason(failure);
        if (failure instanceof RuntimeException && sqlError(failure).isEmpty()) {
            return new LockBackendException(
                    message.contains(NO_ROUTE) ? Outcome.REFUSED : Outcome.NOT_APPLIED, message + OWN_THREADS, failure);
        }
        return new LockBackendException(Outcome.NOT_APPLIED, message, failure);
    }

    /** A failure to connect that {@link #noConnection} converts into a refusal with this message. */
    public static SQLException unsafeSetup(String message) {
        return new SQLException(message, UNSAFE_SETUP);
    }

    /**
     * Whether the driver ended an attempt to connect because login took too long. Another attempt may succeed, because the first
     * connection of a JVM is slow on a busy machine. PostgreSQL's driver reports it without a cause, unlike a refused connection.
     */
    public static boolean isLoginTimeout(SQLException e) {
        return UNABLE_TO_CONNECT.equals(e.getSQLState()) && e.getCause() == null;
    }

    /** HikariCP has no SQL state for its timeout unless an attempt to connect has failed. */
    private static boolean isPoolTimeout(SQLException e) {
        return e instanceof SQLTransientConnectionException && e.getSQLState() == null;
    }

    public static boolean isUnsafeSetup(SQLException failure) {
        return UNSAFE_SETUP.equals(failure.getSQLState());
    }

    /** The limits of the server and of a user, by the SQL state of PostgreSQL or the numbers of MySQL. */
    public static boolean isTooManyConnections(SQLException failure) {
        return "53300".equals(failure.getSQLState()) || Set.of(1040, 1203, 1226).contains(failure.getErrorCode());
    }

    public LockBackendException formerPrimary() {
        return notConnected(
                " leads to the primary: the data source has connected to a read-only server, or to a former primary that may lack the locks;"
                        + " open the manager with the URL, and keep only the primary writable");
    }

    public LockBackendException hostChanged() {
        return new LockBackendException(
                Outcome.UNKNOWN, "the driver has moved the connection to another host of " + server + IN_DOUBT);
    }

    /** The error for a statement that the server may have applied. */
    public LockBackendException unknown(String message, Throwable failure) {
        boolean isLate = Causes.of(failure).has(SocketTimeoutException.class);
        return new LockBackendException(
                Outcome.UNKNOWN, server + " " + message + reason(failure) + IN_DOUBT + (isLate ? LAG : ""), failure);
    }

    public LockBackendException deadlinePassed() {
        return new LockBackendException(
                Outcome.NOT_APPLIED, "the timeout had passed before anything was sent to " + server);
    }

    public LockBackendException noAnswer() {
        return new LockBackendException(Outcome.UNKNOWN, server + " did not answer in time" + IN_DOUBT + LAG);
    }

    public LockBackendException poolExhausted() {
        return notConnected(" became free in time; is the pool exhausted, or too small?");
    }

    /** The error for a pool whose new connections are in a transaction too. */
    public LockBackendException onlyOpenTransactions(int closed) {
        return new LockBackendException(
                Outcome.REFUSED,
                "the pool lends its connections to " + server
                        + " in a transaction that the backend must not commit, so the backend closed "
                        + closed
                        + " of them; let the pool commit its own statements (isolateInternalQueries of HikariCP), and roll back"
                        + " connections that are returned");
    }

    /** The error for a request that found the pool occupied by statements without an answer. */
    public LockBackendException stalled(int statements) {
        return notConnected(
                " became free in time, because it has not finished " + statements + " earlier statements" + LAG);
    }

    public LockBackendException unsafePoolUrl(String subprotocol) {
        return notConnected(
                "; the cause is not shown because it may contain a password: the URL of the pool does not have the"
                        + " form jdbc:" + subprotocol + "://host:port/database?options");
    }

    public LockBackendException noThread(RejectedExecutionException cause) {
        return noConnection(new SQLException("no thread was available", cause));
    }

    /**
     * The error for a request that got neither a connection nor a failure of the driver.
     *
     * @param rest the end of a sentence that begins with "no connection to the server"
     */
    public LockBackendException notConnected(String rest) {
        return new LockBackendException(Outcome.NOT_APPLIED, "no connection to " + server + rest);
    }

    public LockBackendException closedDuringRequest() {
        return new LockBackendException(
                Outcome.NOT_APPLIED, "the backend of " + server + " was closed before the request was applied");
    }

    public LockBackendException dataSourceClosed() {
        return new LockBackendException(
                Outcome.REFUSED, "the application has closed the data source that connects to " + server);
    }

    public LockBackendException otherDatabase(String product) {
        return new LockBackendException(
                Outcome.REFUSED,
                "this backend supports MySQL, MariaDB and PostgreSQL only, but the data source connects to a database called "
                        + product + "; in tests, use the URL memory:test (polylock.url=memory:test in Spring Boot)");
    }

    /** Sets the interrupt flag again, because the manager converts it into an {@link InterruptedException}. */
    public LockBackendException interrupted(InterruptedException cause) {
        Thread.currentThread().interrupt();
        return new LockBackendException(
                Outcome.NOT_APPLIED, "interrupted while waiting for a connection to " + server, cause);
    }

    public LockBackendException rowLocked() {
        return new LockBackendException(Outcome.NOT_APPLIED, server + " " + ROW_LOCKED);
    }

    public LockBackendException tokensExhausted(String lock) {
        return new LockBackendException(
                Outcome.REFUSED, "the fencing token of lock '" + lock + "' has reached 2^53 and cannot grow");
    }

    public IllegalStateException backendClosed() {
        return new IllegalStateException("the backend " + backend() + " is closed");
    }

    public LockBackendException refused(String message, Throwable failure) {
        return new LockBackendException(Outcome.REFUSED, server + " " + message, failure);
    }

    public LockBackendException refused(String message) {
        return new LockBackendException(Outcome.REFUSED, server + " " + message);
    }

    public LockBackendException notApplied(String message, Throwable failure) {
        return new LockBackendException(Outcome.NOT_APPLIED, server + " " + message, failure);
    }

    /** The innermost cause that has an SQL state. */
    public static Optional<SQLException> sqlError(Throwable failure) {
        return innermost(failure, each -> each instanceof SQLException error && error.getSQLState() != null)
                .map(SQLException.class::cast);
    }

    /** The first line of the innermost message of JDBC, or of the failure itself, and what the network, TLS or the server add to it. */
    public static String reason(Throwable failure) {
        Throwable ofJdbc = innermost(failure, SQLException.class::isInstance).orElse(failure);
        String reason = firstLine(ofJdbc);
        return ": " + reason
                + innermost(ofJdbc, SqlErrors::explains)
                        // the name of an unknown host may be a password that the driver took for it
                        .map(cause -> cause instanceof UnknownHostException ? "unknown host" : firstLine(cause))
                        .filter(detail -> !reason.contains(detail))
                        .map(detail -> " (" + detail + ")")
                        .orElse("");
    }

    /** The number of an error that Connector/J has not converted into an {@link SQLException}, or 0. */
    public static int vendorCode(Throwable error) {
        try {
            return (Integer) error.getClass().getMethod("getVendorCode").invoke(error);
        } catch (ReflectiveOperationException | RuntimeException otherError) {
            return 0;
        }
    }

    private static boolean explains(Throwable cause) {
        return cause.getMessage() != null
                && (cause instanceof IOException
                        || cause instanceof GeneralSecurityException
                        || vendorCode(cause) > 0
                        || NO_TLS.matcher(firstLine(cause)).find());
    }

    /** Empty for a handshake that broke off, because another one may succeed. */
    private static Optional<String> tlsRefusal(Throwable failure) {
        for (Throwable cause : Causes.of(failure).chain()) {
            if (NO_TLS.matcher(firstLine(cause)).find()) {
                return Optional.of("does not offer TLS");
            }
            if (cause instanceof CertificateException
                    || cause instanceof CertPathValidatorException
                    || WRONG_CERTIFICATE.matcher(firstLine(cause)).find()) {
                return Optional.of("has a certificate that is not trusted, or not for this host name");
            }
        }
        return Optional.empty();
    }

    private static Optional<Throwable> innermost(Throwable failure, Predicate<Throwable> condition) {
        return Causes.of(failure).chain().stream().filter(condition).reduce((outer, inner) -> inner);
    }

    private static String firstLine(Throwable failure) {
        return String.valueOf(failure.getMessage()).lines().findFirst().orElse("");
    }
}
