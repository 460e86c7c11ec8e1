// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.queue;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.polylock.spi.Deadline;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;

/**
 * Remembers rows that another transaction may have locked, for all queues of a backend. A mark lasts until a statement for its row succeeds
 * or a minute has passed since the last failure. Thread-safe.
 */
final class RowMarks {

    private static final Duration MEMORY = Duration.ofMinutes(1);
    private static final int MOST_MARKS = 1_021;

    /** What is known about a row. */
    enum State {
        ORDINARY,
        /** A shared statement did not decide its request. */
        SUSPECT,
        /** A statement for this row alone has waited for it in vain. */
        LOCKED
    }

    /** Keeps no name, because nothing may ask for its lock again. A wrong or a lost mark only delays requests. */
    private record Mark(int hash, State state, Deadline end) {}

    @GuardedBy("this")
    private final Map<Integer, Mark> marks = new HashMap<>();

    boolean isOrdinary(String name) {
        return state(name) == State.ORDINARY;
    }

    boolean isLocked(String name) {
        return state(name) == State.LOCKED;
    }

    private synchronized State state(String name) {
        Mark mark = marks.get(index(name));
        return mark != null && mark.hash() == name.hashCode() && !mark.end().hasPassed()
                ? mark.state()
                : State.ORDINARY;
    }

    synchronized void mark(String name, State state) {
        Mark earlier = marks.get(index(name));
        if (state == State.ORDINARY) {
            if (earlier != null && earlier.hash() == name.hashCode()) {
                marks.remove(index(name));
            }
        } else if (earlier == null
                || earlier.end().hasPassed()
                || earlier.state().compareTo(state) <= 0) {
            marks.put(index(name), new Mark(name.hashCode(), state, Deadline.in(MEMORY)));
        }
    }

    private static int index(String name) {
        return Math.floorMod(name.hashCode(), MOST_MARKS);
    }
}
