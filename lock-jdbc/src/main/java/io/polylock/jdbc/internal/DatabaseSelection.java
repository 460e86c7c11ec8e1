// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.polylock.jdbc.internal.driver.SqlErrors;
import io.polylock.jdbc.internal.mysql.MySqlDatabase;
import io.polylock.jdbc.internal.mysql.MySqlErrors;
import io.polylock.jdbc.internal.operation.Dialect;
import io.polylock.jdbc.internal.operation.DialectSource;
import io.polylock.jdbc.internal.operation.OperationExecutor;
import io.polylock.jdbc.internal.postgresql.PostgresErrors;
import io.polylock.jdbc.internal.table.DatabaseParts;
import io.polylock.jdbc.internal.table.LeaseStatements;
import io.polylock.jdbc.internal.table.TableSettings;
import io.polylock.spi.Deadline;
import io.polylock.spi.LockRequest;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Optional;

/** Selects the parts of a backend at the first connection, unless the product is known before. Thread-safe. */
public final class DatabaseSelection implements DialectSource {

    private static final String UNKNOWN = "the database";

    private final Target target;
    private final TableSettings settings;
    private final SqlErrors ofUnknown;
    private final OperationExecutor executor;
    private volatile Optional<DatabaseParts> selected = Optional.empty();

    @GuardedBy("this")
    private boolean closed;

    public DatabaseSelection(Target target, TableSettings settings) {
        this.target = target;
        this.settings = settings;
        this.ofUnknown = new SqlErrors(
                target.server().apply(UNKNOWN),
                settings.table().name(),
                failure -> MySqlErrors.loginRefusal(failure).or(() -> PostgresErrors.loginRefusal(failure)));
        this.executor = new OperationExecutor(target.connections(), this);
        target.product().ifPresent(this::select);
    }

    public OperationExecutor executor() {
        return executor;
    }

    /** Empty before the first connection. */
    public Optional<DatabaseParts> parts() {
        return selected;
    }

    /** The parts for an operation of the executor, or after one. */
    public DatabaseParts get() {
        return selected.orElseThrow();
    }

    public LeaseStatements leasesOf(LockRequest request) {
        return request.isRead() ? get().readers() : get().writers();
    }

    /** Connects if the product is not known yet. */
    public DatabaseParts await(Deadline deadline) {
        return selected.orElseGet(() -> executor.run(deadline, connection -> get()));
    }

    /** Closes the signals, and selects nothing afterwards. */
    public void close() {
        synchronized (this) {
            closed = true;
        }
        selected.ifPresent(parts -> parts.signals().close());
    }

    @Override
    public SqlErrors errors() {
        return selected.map(DatabaseParts::errors).orElse(ofUnknown);
    }

    @Override
    public Optional<Dialect> known() {
        return selected.map(DatabaseParts::dialect);
    }

    @Override
    public int mostSharedRequests() {
        return selected.map(DatabaseParts::mostSharedRequests).orElse(MySqlDatabase.MOST_SHARED_REQUESTS);
    }

    @Override
    public String toString() {
        return selected.isPresent() ? errors().backend() : ofUnknown.server() + ", table " + settings.table();
    }

    @Override
    public Dialect of(Connection connection) throws SQLException {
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
            selected = Optional.of(
                    product.parts(executor, settings, target.server().apply(product.title())));
        }
    }
}
