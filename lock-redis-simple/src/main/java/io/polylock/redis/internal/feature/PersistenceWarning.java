// SPDX-License-Identifier: Apache-2.0
package io.polylock.redis.internal.feature;

import io.polylock.LockBackendException;
import io.polylock.internal.support.SafeLog;
import io.polylock.redis.internal.execution.ScriptExecutor;
import io.polylock.spi.Deadline;
import java.lang.System.Logger.Level;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Warns once if a node of a quorum keeps only a part of its data in a crash. It then returns with its old incarnation, and votes
 * although it has forgotten locks. Thread-safe.
 */
final class PersistenceWarning {

    private final ScriptExecutor executor;
    private final AtomicBoolean checked = new AtomicBoolean();

    PersistenceWarning(ScriptExecutor executor) {
        this.executor = executor;
    }

    /** Reads the settings, unless they have been read. A server that does not tell them causes no warning. */
    void check(Deadline deadline) {
        if (checked.compareAndSet(false, true)) {
            try {
                unsafeSetting(deadline).ifPresent(this::warn);
            } catch (LockBackendException noTime) {
                checked.set(false);
            }
        }
    }

    private Optional<String> unsafeSetting(Deadline deadline) {
        return executor.setting("appendonly", deadline)
                .flatMap(appendOnly -> appendOnly.equals("yes")
                        ? executor.setting("appendfsync", deadline)
                                .filter(policy -> !policy.equals("always"))
                                .map(policy -> "appendfsync " + policy)
                        : executor.setting("save", deadline)
                                .filter(times -> !times.isEmpty())
                                .map(times -> "snapshots"));
    }

    private void warn(String setting) {
        SafeLog.log(
                Level.WARNING,
                executor.place() + " may forget locks unnoticed in a crash, so that its quorum grants them twice ("
                        + setting + "): set appendonly yes and appendfsync always, or appendonly no and save \"\"");
    }
}
