// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc;

import io.polylock.internal.support.Deadline;
import io.polylock.spi.Holder;
import io.polylock.spi.Inspection;
import io.polylock.spi.Inspection.Page;
import io.polylock.spi.LockName;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import org.jdbi.v3.core.Handle;

/** Shows and revokes the locks of a table. Thread-safe. */
final class JdbcInspection implements Inspection {

    private final LockSql sql;
    private final OperationExecutor executor;
    private final ServerCapabilities capabilities;
    private final Supplier<String> ownWaiterId;

    /**
     * Uses one table.
     *
     * @param ownWaiterId the id of this client in the column {@code waiters}, which is notified last
     */
    JdbcInspection(
            LockSql sql, OperationExecutor executor, ServerCapabilities capabilities, Supplier<String> ownWaiterId) {
        this.sql = sql;
        this.executor = executor;
        this.capabilities = capabilities;
        this.ownWaiterId = ownWaiterId;
    }

    @Override
    public Optional<Holder> inspect(LockName name, Duration answerWithin) {
        return executor.runOnUnreservedConnection(Deadline.in(answerWithin), (connection, deadline) -> {
            capabilities.check(connection);
            try (Handle handle = JdbiHandles.open(connection)) {
                return handle.createQuery(sql.inspect())
                        .bind("name", name.value())
                        .map((row, context) -> RowReader.holder(row))
                        .findOne();
            }
        });
    }

    @Override
    public Page list(Optional<String> after, int limit, Duration answerWithin) {
        List<Holder> holders = executor.runOnUnreservedConnection(Deadline.in(answerWithin), (connection, deadline) -> {
            capabilities.check(connection);
            try (Handle handle = JdbiHandles.open(connection)) {
                return handle.createQuery(sql.list())
                        .bind("after", after.orElse(""))
                        .bind("limit", limit)
                        .map((row, context) -> RowReader.holder(row))
                        .list();
            }
        });
        Optional<String> lastOfFullPage =
                holders.stream().skip(limit - 1).findFirst().map(Holder::name);
        return new Page(holders, lastOfFullPage);
    }

    @Override
    public Optional<Holder> revoke(LockName name, Duration answerWithin) {
        return executor.run(Deadline.in(answerWithin), (connection, deadline) -> {
            capabilities.check(connection);
            try (Handle handle = JdbiHandles.open(connection)) {
                return handle.createQuery(capabilities.canNotify() ? sql.revokeAndNotify() : sql.revoke())
                        .bind("name", name.value())
                        .bind("releaser", ownWaiterId.get())
                        .bind("lockTimeout", LockSql.lockTimeout(deadline))
                        .map((row, context) -> RowReader.holder(row))
                        .findOne();
            }
        });
    }
}
