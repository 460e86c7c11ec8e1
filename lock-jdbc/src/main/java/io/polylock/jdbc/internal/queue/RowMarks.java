// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.queue;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.polylock.jdbc.internal.operation.DialectSource;
import io.polylock.jdbc.internal.operation.Operation;
import io.polylock.spi.Acquisition;
import io.polylock.spi.Deadline;
import java.sql.SQLException;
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

    private final DialectSource dialects;

    RowMarks(DialectSource dialects) {
        this.dialects = dialects;
    }

    /** Adds to an operation that it records what it finds out about its row. */
    <T> Operation<T> marking(String name, Operation<T> operation) {
        return connection -> {
            try {
                T result = operation.run(connection);
                // A refusal may come from a snapshot, and then shows nothing about a lock on the row.
                if (!(result instanceof Acquisition.Contended && isLocked(name))) {
                    mark(name, State.ORDINARY);
                }
                return result;
            } catch (SQLException e) {
                if (hasWaitedForRow(e)) {
                    mark(name, State.LOCKED);
                }
                throw e;
            }
        };
    }

    boolean hasWaitedForRow(SQLException failure) {
        return dialects.known().orElseThrow().hasWaitedForRow(failure);
    }

    boolean isOrdinary(String name) {
        return state(name) == State.ORDINARY;
    }

    boolean isLocked(String name) {
        return state(name) == State.LOCKED;
    }

    private synchronized State state(String name) {
        Mark mark = marks.get(place(name));
        return mark != null && mark.hash() == name.hashCode() && !mark.end().hasPassed()
                ? mark.state()
                : State.ORDINARY;
    }

    synchronized void mark(String name, State state) {
        Mark earlier = marks.get(place(name));
        if (state == State.ORDINARY) {
            if (earlier != null && earlier.hash() == name.hashCode()) {
                marks.remove(place(name));
            }
        } else if (earlier == null
                || earlier.end().hasPassed()
                || earlier.state().compareTo(state) <= 0) {
            marks.put(place(name), new Mark(name.hashCode(), state, Deadline.in(MEMORY)));
        }
    }

    private static int place(String name) {
        return Math.floorMod(name.hashCode(), MOST_MARKS);
    }
}
