// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.mysql;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.polylock.internal.support.Deadline;
import io.polylock.jdbc.internal.connection.OperationExecutor;
import io.polylock.spi.Holder;
import io.polylock.spi.Inspection;
import io.polylock.spi.Inspection.Page;
import io.polylock.spi.LockName;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Shows and revokes the locks of a table. Thread-safe. */
record MySqlInspection(MySqlTable table, TimedStatements timed, OperationExecutor executor) implements Inspection {

    @Override
    public Optional<Holder> inspect(LockName name, Duration answerWithin) {
        return executor.runOnUnreservedConnection(
                Deadline.in(answerWithin), (connection, deadline) -> table.lease(connection, name, deadline)
                        .map(LockRow::holder));
    }

    /** The position of a page has one character for each byte of a name, because a name of another program may be no UTF-8. */
    @Override
    public Page list(Optional<String> after, int limit, Duration answerWithin) {
        List<Map.Entry<String, Holder>> rows = executor.runOnUnreservedConnection(
                Deadline.in(answerWithin),
                (connection, deadline) -> timed.query(
                        connection,
                        table.statements(connection, deadline)
                                .heldRows(after.orElse("").getBytes(ISO_8859_1), limit),
                        deadline,
                        row -> Map.entry(
                                new String(row.getBytes(1), ISO_8859_1),
                                LockRow.read(row).holder())));
        return new Page(
                rows.stream().map(Map.Entry::getValue).toList(),
                rows.stream().skip(limit - 1).findFirst().map(Map.Entry::getKey));
    }

    @Override
    public Optional<Holder> revoke(LockName name, Duration answerWithin) {
        return revokeIfHeldBy(name, "", answerWithin);
    }

    /** Reads the lease and ends exactly that one. If another has replaced it meanwhile, it begins again, until the deadline. */
    @Override
    public Optional<Holder> revokeIfHeldBy(LockName name, String ownerHint, Duration answerWithin) {
        return executor.run(Deadline.in(answerWithin), (connection, deadline) -> {
            while (true) {
                Optional<LockRow> lease = table.lease(connection, name, deadline)
                        .filter(row -> row.owner().startsWith(ownerHint));
                if (lease.isEmpty()
                        || timed.update(
                                                connection,
                                                table.statements(connection, deadline)
                                                        .revoke(lease.get()),
                                                deadline)
                                        .count()
                                > 0) {
                    return lease.map(LockRow::holder);
                }
            }
        });
    }
}
