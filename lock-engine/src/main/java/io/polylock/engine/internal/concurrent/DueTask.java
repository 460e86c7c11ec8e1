// SPDX-License-Identifier: Apache-2.0
package io.polylock.engine.internal.concurrent;

import java.util.Optional;
import java.util.SortedSet;

/**
 * A task of a timer. Tasks with the same time run in the order of their sequence numbers. A new task is first part of a ring, which it
 * leaves in constant time. The timer guards the ring.
 */
final class DueTask implements Comparable<DueTask> {

    final long dueNanos;
    final Runnable action;
    private final long sequence;
    private DueTask previous = this;
    private DueTask next = this;

    DueTask(long dueNanos, long sequence, Runnable action) {
        this.dueNanos = dueNanos;
        this.sequence = sequence;
        this.action = action;
    }

    /** Removes the first task if it is due. Allocates before that, so that a full heap cannot lose it. */
    static Optional<DueTask> takeFrom(SortedSet<DueTask> tasks, long now) {
        if (tasks.isEmpty() || tasks.first().dueNanos - now > 0) {
            return Optional.empty();
        }
        Optional<DueTask> first = Optional.of(tasks.first());
        tasks.remove(first.get());
        return first;
    }

    void joinRingOf(DueTask member) {
        previous = member.previous;
        next = member;
        previous.next = this;
        member.previous = this;
    }

    /** Returns false if the task was in no ring. */
    boolean leaveRing() {
        boolean wasInRing = !next.equals(this);
        previous.next = next;
        next.previous = previous;
        previous = this;
        next = this;
        return wasInRing;
    }

    /** Moves the other tasks of the ring into a set. Each is added first, so that a full heap cannot lose it. */
    void moveOthersTo(SortedSet<DueTask> tasks) {
        while (!next.equals(this)) {
            tasks.add(next);
            next.leaveRing();
        }
    }

    @Override
    public int compareTo(DueTask other) {
        return dueNanos != other.dueNanos
                ? Long.signum(dueNanos - other.dueNanos)
                : Long.compare(sequence, other.sequence);
    }
}
