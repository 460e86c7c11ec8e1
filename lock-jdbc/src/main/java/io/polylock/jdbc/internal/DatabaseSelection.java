// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal;

import io.polylock.LockBackendException;
import io.polylock.jdbc.internal.connection.BorrowedConnection;
import io.polylock.jdbc.internal.connection.Cancellation;
import io.polylock.jdbc.internal.connection.ConnectionErrors;
import io.polylock.jdbc.internal.connection.Dialect;
import io.polylock.jdbc.internal.connection.OperationExecutor;
import io.polylock.jdbc.internal.connection.PendingOperation;
import io.polylock.jdbc.internal.connection.RunningStatement;
import io.polylock.jdbc.internal.mysql.MySqlDatabase;
import io.polylock.jdbc.internal.mysql.MySqlErrors;
import io.polylock.jdbc.internal.postgresql.PostgresErrors;
import io.polylock.jdbc.internal.table.DatabaseParts;
import io.polylock.jdbc.internal.table.TableSettings;
import io.polylock.spi.Deadline;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/** Selects the parts of a backend at the first connection, unless the product is known before, and is their dialect. Thread-safe. */
final class DatabaseSelection implements Dialect {

    private static final String UNKNOWN = "the database";

    private final Target target;
    private final TableSettings settings;
    private final ConnectionErrors ofUnknown;
    private final OperationExecutor executor;
    private volatile Optional<DatabaseParts> selected = Optional.empty();

    // guarded by this
    private boolean closed;

    DatabaseSelection(Target target, TableSettings settings) {
        this.target = target;
        this.settings = settings;
        this.ofUnknown = new ConnectionErrors(
                target.server().apply(UNKNOWN), settings.table().name(), failure -> MySqlErrors.loginRefusal(failure)
                        .or(() -> PostgresErrors.loginRefusal(failure)));
        this.executor = new OperationExecutor(target.connections(), this);
        target.product().ifPresent(this::select);
    }

    OperationExecutor executor() {
        return executor;
    }

    /** Empty before the first connection. */
    Optional<DatabaseParts> known() {
        return selected;
    }

    /** The parts for an operation of the executor, or after one. */
    DatabaseParts get() {
        return selected.orElseThrow();
    }

    /** Connects if the product is not known yet. */
    DatabaseParts await(Deadline deadline) {
        return selected.orElseGet(() -> executor.run(deadline, (connection, unused) -> get()));
    }

    /** Closes the signals, and selects nothing afterwards. */
    void close() {
        synchronized (this) {
            closed = true;
        }
        selected.ifPresent(parts -> parts.signals().close());
    }

    @Override
    public ConnectionErrors errors() {
        return selected.map(parts -> parts.dialect().errors()).orElse(ofUnknown);
    }

    @Override
    public boolean makeIdle(Connection connection) throws SQLException {
        return dialectOf(connection).makeIdle(connection);
    }

    @Override
    public void ping(Connection connection) throws SQLException {
        dialectOf(connection).ping(connection);
    }

    @Override
    public Optional<Cancellation.Request> cancellation(Connection connection) throws SQLException {
        return dialectOf(connection).cancellation(connection);
    }

    @Override
    public void abort(Connection connection) {
        selected.ifPresentOrElse(parts -> parts.dialect().abort(connection), () -> Dialect.super.abort(connection));
    }

    @Override
    public OptionalLong session(Connection connection) {
        return selected.map(parts -> parts.dialect().session(connection)).orElse(OptionalLong.empty());
    }

    @Override
    public List<RunningStatement> runningStatements(Connection connection) throws SQLException {
        return dialectOf(connection).runningStatements(connection);
    }

    @Override
    public boolean hasWaitedForRow(SQLException failure) {
        return get().dialect().hasWaitedForRow(failure);
    }

    /** A batch that waits for the first connection must suit each product. */
    @Override
    public int mostSharedRequests() {
        return selected.map(parts -> parts.dialect().mostSharedRequests()).orElse(MySqlDatabase.MOST_SHARED_REQUESTS);
    }

    @Override
    public <T> T execute(BorrowedConnection borrowed, PendingOperation<T> pending) throws SQLException {
        return dialectOf(borrowed.connection()).execute(borrowed, pending);
    }

    @Override
    public LockBackendException statementFailed(Throwable failure) {
        return selected.map(parts -> parts.dialect().statementFailed(failure))
                .orElseGet(() -> ofUnknown.noConnection(failure));
    }

    @Override
    public String toString() {
        return selected.map(DatabaseParts::description).orElse(ofUnknown.server() + ", table " + settings.table());
    }

    private Dialect dialectOf(Connection connection) throws SQLException {
        if (selected.isEmpty()) {
            String name = connection.getMetaData().getDatabaseProductName();
            select(Product.ofName(name).orElseThrow(() -> ofUnknown.otherDatabase(name)));
        }
        return get().dialect();
    }

    private synchronized void select(Product product) {
        if (closed) {
            throw ofUnknown.backendClosed();
        }
        if (selected.isEmpty()) {
            selected = Optional.of(product.parts(
                    target.connections(), executor, settings, target.server().apply(product.title())));
        }
    }
}
