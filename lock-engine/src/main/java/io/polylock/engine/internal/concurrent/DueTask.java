// SPDX-License-Identifier: Apache-2.0
package io.polylock.engine.internal.concurrent;

import java.util.Optional;
import java.util.SortedSet;

/** A task of a timer. Tasks with the same time run in the order of their sequence numbers. */
record DueTask(long dueNanos, long sequence, Runnable action) implements Comparable<DueTask> {

    /** Removes the first task if it is due. Allocates before that, so that a full heap cannot lose it. */
    static Optional<DueTask> takeFrom(SortedSet<DueTask> tasks, long now) {
        if (tasks.isEmpty() || tasks.first().dueNanos() - now > 0) {
            return Optional.empty();
        }
        Optional<DueTask> first = Optional.of(tasks.first());
        tasks.remove(first.get());
        return first;
    }

    @Override
    public int compareTo(DueTask other) {
        return dueNanos != other.dueNanos
                ? Long.signum(dueNanos - other.dueNanos)
                : Long.compare(sequence, other.sequence);
    }
}
