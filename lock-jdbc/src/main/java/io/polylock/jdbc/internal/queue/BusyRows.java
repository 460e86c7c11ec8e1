// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.queue;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.polylock.spi.Deadline;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * Limits the statements of a queue that run for one row at a time. A {@linkplain RowMarks marked} row is in no shared statement, and in
 * only one of its own. Thread-safe.
 */
final class BusyRows {

    /** A shared statement waits this long for its turn, because a row in demand is normally free again after a round trip. */
    private static final Duration PATIENCE = Duration.ofMillis(50);

    private record Use(int statements, Deadline overdue) {}

    private final int mostStatements;
    private final RowMarks marks;

    @GuardedBy("this")
    private final Map<String, Use> uses = new HashMap<>();

    @GuardedBy("this")
    private final Map<String, CompletableFuture<Boolean>> turns = new HashMap<>();

    /** Two statements for a row overlap their round trips. A third would only wait on the server. */
    BusyRows(int connections, RowMarks marks) {
        this.marks = marks;
        this.mostStatements = connections > 2 ? 2 : 1;
    }

    /** Returns true if a statement may run for an ordinary row. It must then call {@link #leave}. */
    synchronized boolean tryEnter(String name) {
        return marks.isOrdinary(name) && enter(name, mostStatements);
    }

    /** Returns those rows that a shared statement may contain. It must {@link #leave} each. */
    synchronized Set<String> enterShared(Collection<String> names) {
        Deadline end = Deadline.in(PATIENCE);
        try {
            while (!end.hasPassed() && names.stream().anyMatch(this::isFreeSoon)) {
                TimeUnit.NANOSECONDS.timedWait(this, end.remainingNanos());
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        Set<String> entered = new HashSet<>(names);
        entered.removeIf(name -> !tryEnter(name));
        return entered;
    }

    /**
     * Returns empty if a statement may run for this row alone. It must then call {@link #leave}. Otherwise returns a future that {@link
     * #leave} hands out for completion.
     */
    synchronized Optional<CompletableFuture<Boolean>> enterAlone(String name) {
        return enter(name, marks.isOrdinary(name) ? mostStatements : 1)
                ? Optional.empty()
                : Optional.of(turns.computeIfAbsent(name, _ -> new CompletableFuture<>()));
    }

    /** Returns the future of the requests that wait for the row. The caller completes it, because it runs code of the manager. */
    synchronized Optional<CompletableFuture<Boolean>> leave(String name) {
        uses.computeIfPresent(
                name, (same, use) -> use.statements() == 1 ? null : new Use(use.statements() - 1, use.overdue()));
        notifyAll();
        return Optional.ofNullable(turns.remove(name));
    }

    private synchronized boolean enter(String name, int most) {
        Use use = uses.get(name);
        int statements = use == null ? 0 : use.statements();
        if (statements < most) {
            uses.put(name, new Use(statements + 1, Deadline.in(PATIENCE)));
        }
        return statements < most;
    }

    private synchronized boolean isFreeSoon(String name) {
        Use use = uses.get(name);
        return use != null
                && use.statements() >= mostStatements
                && !use.overdue().hasPassed()
                && marks.isOrdinary(name);
    }
}
