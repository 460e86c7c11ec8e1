// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.fence;

import io.polylock.engine.internal.support.ExpiringFlag;
import io.polylock.engine.internal.support.SafeLog;
import java.lang.System.Logger.Level;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;

/** Deletes the idle rows of a fence on the connections of its claims, so that it needs no thread and no connection. Thread-safe. */
public final class FenceCleanup {

    private static final Duration PERIOD = Duration.ofMinutes(15);

    /** Not empty, because a mode of MariaDB reads that as NULL. */
    private static final String BEFORE_ALL_NAMES = "\t";

    private final FenceName name;
    private final ExpiringFlag isPausing = new ExpiringFlag();

    /** The name after which the next batch of an unfinished pass begins. */
    private final AtomicReference<Optional<String>> position = new AtomicReference<>(Optional.empty());

    public FenceCleanup(FenceName name) {
        this.name = name;
    }

    /** Deletes one batch at the first call of each period, and a further one at each call while there are more. */
    public void runIfDue(Connection inAutoCommit) {
        position.getAndSet(Optional.empty())
                .or(() -> isPausing.trySetFor(PERIOD) ? Optional.of(BEFORE_ALL_NAMES) : Optional.empty())
                .ifPresent(after -> {
                    try {
                        deleteBatch(FenceConnection.withUsualLimit(inAutoCommit), after);
                    } catch (SQLException e) {
                        SafeLog.logFailure(
                                Level.WARNING, "the cleanup of " + name + " failed, and is repeated later", e);
                    }
                });
    }

    private void deleteBatch(FenceConnection connection, String after) throws SQLException {
        FenceTable table = FenceTable.of(connection.jdbc(), name);
        List<String> idle = table.idleAfter(connection, after);
        try {
            if (!idle.isEmpty()) {
                table.deleteIdle(connection, idle);
            }
        } catch (SQLException e) {
            // With snapshot isolation or in a cluster, a concurrent claim makes one batch fail.
            if (!table.failureOf(e).isConflict()) {
                throw e;
            }
        }
        if (idle.size() == FenceTable.BATCH) {
            position.set(Optional.of(idle.getLast()));
        }
    }
}
