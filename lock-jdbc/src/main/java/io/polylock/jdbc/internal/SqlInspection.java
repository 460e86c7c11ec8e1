// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal;

import io.polylock.jdbc.internal.operation.OperationExecutor;
import io.polylock.jdbc.internal.table.Holders;
import io.polylock.spi.Deadline;
import io.polylock.spi.Holder;
import io.polylock.spi.Inspection;
import io.polylock.spi.Inspection.Page;
import io.polylock.spi.LockName;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Supplier;

/** Runs the statements that show and revoke locks. Only a revocation may use a reserved connection. Thread-safe. */
public final class SqlInspection implements Inspection {

    private final OperationExecutor executor;
    private final Supplier<Holders> holders;

    public SqlInspection(OperationExecutor executor, Supplier<Holders> holders) {
        this.executor = executor;
        this.holders = holders;
    }

    @Override
    public Optional<Holder> inspect(LockName name, Duration answerWithin) {
        return executor.runOnUnreservedConnection(
                Deadline.in(answerWithin), connection -> holders.get().inspect(connection, name));
    }

    @Override
    public Page list(Optional<String> after, int limit, Duration answerWithin) {
        if (limit < 1) {
            throw new IllegalArgumentException("the limit of a page must be positive but was " + limit);
        }
        return executor.runOnUnreservedConnection(
                Deadline.in(answerWithin), connection -> holders.get().list(connection, after, limit));
    }

    @Override
    public Optional<Holder> revoke(LockName name, Duration answerWithin) {
        return revokeIfHeldBy(name, "", answerWithin);
    }

    @Override
    public Optional<Holder> revokeIfHeldBy(LockName name, String ownerHint, Duration answerWithin) {
        return executor.run(
                Deadline.in(answerWithin), connection -> holders.get().revoke(connection, name, ownerHint));
    }
}
