// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.operation;

import io.polylock.jdbc.internal.driver.LentConnection;
import io.polylock.jdbc.internal.driver.SqlAction;
import io.polylock.jdbc.internal.driver.TimedConnection;
import io.polylock.spi.Deadline;
import io.polylock.spi.support.BackendThreads;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * A connection of a pool, and the settings with which the pool gets it back. A broken one is closed instead. For one thread at a time,
 * but any thread may {@linkplain #abortInBackground abort} it.
 */
public final class BorrowedConnection {

    private final Connection lent;
    private final Connection connection;
    private Optional<SqlAction> cancellation = Optional.empty();
    private Optional<Long> session = Optional.empty();
    private Optional<Settings> settings = Optional.empty();
    private Optional<ConnectionPermit> abandonedStatement = Optional.empty();
    private volatile boolean broken;
    private boolean outdated;
    private Optional<String> host = Optional.empty();

    /** Settings that {@link #prepare} changes. */
    private record Settings(boolean autoCommit, int networkTimeout) {}

    public BorrowedConnection(Connection lent) {
        this.lent = lent;
        this.connection = LentConnection.forStatements(lent);
    }

    public Connection connection() {
        return connection;
    }

    /** The connection as the pool has lent it. */
    Connection lent() {
        return lent;
    }

    /** The host and port at the first call of this method. An empty text if the pool hides the driver. */
    String host() {
        host = host.or(() -> LentConnection.host(lent));
        return host.orElse("");
    }

    /** Whether the driver has left that {@link #host}. */
    boolean hasChangedHost() {
        return LentConnection.host(lent).filter(now -> !now.equals(host())).isPresent();
    }

    /** Makes each statement its own transaction, and limits the wait for an answer. */
    public void prepare(Deadline deadline) throws SQLException {
        Settings before = new Settings(connection.getAutoCommit(), connection.getNetworkTimeout());
        settings = Optional.of(before);
        if (!before.autoCommit()) {
            connection.setAutoCommit(true);
        }
        new TimedConnection(connection, deadline).limitWait();
    }

    /**
     * Whether no transaction stays open. In a transaction a lock would stay invisible to others until the commit, so such a connection is
     * marked as broken. The pool does not detect a transaction that a plain BEGIN has opened.
     */
    boolean makeIdle(Dialect dialect) throws SQLException {
        cancellation = dialect.cancellation(connection);
        session = dialect.session(connection);
        boolean isIdle = dialect.makeIdle(connection);
        if (!isIdle) {
            markBroken();
        }
        return isIdle;
    }

    /** Pings the server, and limits the wait for the next answer. A connection that does not answer is marked as broken. */
    boolean isAlive(Dialect dialect, Deadline deadline) {
        try {
            dialect.ping(connection);
            new TimedConnection(connection, deadline).limitWait();
        } catch (SQLException e) {
            markBroken();
        }
        return !broken;
    }

    /**
     * Lets {@link #giveBack} close the connection, and the own pool replace the others. Only a new connection finds the new primary after a
     * failover, or gets privileges that were granted meanwhile.
     */
    public void markOutdated() {
        outdated = true;
    }

    /** Lets {@link #giveBack} return an outdated connection to the pool all the same. */
    void keepOutdated() {
        outdated = false;
    }

    boolean isOutdated() {
        return outdated;
    }

    /** Lets {@link #giveBack} close the connection. */
    public void markBroken() {
        broken = true;
    }

    /**
     * Lets {@link #giveBack} close the connection and cancel its statement, which got no answer. The permit stays taken, because the
     * statement may still occupy a session of the server.
     */
    public void abandonStatement(ConnectionPermit permit) {
        markBroken();
        if (abandonedStatement.isEmpty()) {
            permit.abandon(session);
            abandonedStatement = Optional.of(permit);
        }
    }

    /** Breaks the connection, so that a thread that waits for an answer returns. */
    public void abortInBackground(BackendThreads threads, Consumer<Connection> abort) {
        markBroken();
        LentConnection.inBackground(threads, () -> abort.accept(connection));
    }

    /** Returns the connection to its pool with its former settings. */
    public void giveBack() {
        abandonedStatement.ifPresent(permit -> cancellation.ifPresentOrElse(permit::releaseAfter, permit::release));
        if (outdated) {
            markBroken();
        }
        restoreSettings();
        if (broken) {
            LentConnection.discard(lent, connection);
        } else {
            LentConnection.close(lent);
        }
    }

    private void restoreSettings() {
        if (broken || settings.isEmpty()) {
            return;
        }
        try {
            connection.setNetworkTimeout(Runnable::run, settings.get().networkTimeout());
            if (!settings.get().autoCommit()) {
                // Connector/J may have changed the host, and copies this setting to each further one.
                LentConnection.forStatements(lent).setAutoCommit(false);
            }
        } catch (SQLException | RuntimeException e) {
            markBroken();
        }
    }
}
