// SPDX-License-Identifier: Apache-2.0
package io.polylock.redis.internal.feature;

import io.polylock.engine.internal.support.SafeLog;
import io.polylock.redis.internal.execution.ScriptExecutor;
import io.polylock.spi.Deadline;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Warns once if a node of a quorum keeps only a part of its data in a crash. It then returns with its old incarnation, and votes
 * although it has forgotten locks. Thread-safe.
 */
final class PersistenceWarning {

    private static final Duration TIME_OF_A_QUERY = Duration.ofSeconds(1);

    private final ScriptExecutor executor;
    private final AtomicBoolean checked = new AtomicBoolean();

    PersistenceWarning(ScriptExecutor executor) {
        this.executor = executor;
    }

    /** Reads the settings at the first call that has enough time. A server that does not tell them causes no warning. */
    void check(Deadline deadline) {
        if (deadline.remainingNanos() >= TIME_OF_A_QUERY.toNanos() && checked.compareAndSet(false, true)) {
            unsafeSetting(deadline).ifPresent(this::warn);
        }
    }

    private Optional<String> setting(String name, Deadline deadline) {
        return executor.setting(name, deadline.within(TIME_OF_A_QUERY));
    }

    private Optional<String> unsafeSetting(Deadline deadline) {
        return setting("appendonly", deadline)
                .flatMap(appendOnly -> appendOnly.equals("yes")
                        ? setting("appendfsync", deadline)
                                .filter(policy -> !policy.equals("always"))
                                .map(policy -> "appendfsync " + policy)
                        : setting("save", deadline)
                                .filter(times -> !times.isEmpty())
                                .map(_ -> "snapshots"));
    }

    private void warn(String setting) {
        SafeLog.log(
                Level.WARNING,
                executor.serverName() + " may forget locks unnoticed in a crash, so that its quorum grants them twice ("
                        + setting
                        + "): set appendonly yes and appendfsync always, or set appendonly no and save \"\" and delete dump.rdb");
    }
}
