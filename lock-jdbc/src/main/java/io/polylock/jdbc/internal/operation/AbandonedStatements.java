// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.operation;

import io.polylock.engine.internal.support.SafeLog;
import io.polylock.spi.Deadline;
import io.polylock.spi.LockClock;
import io.polylock.spi.support.BackendThreads;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;

/**
 * Keeps the permits of statements that got no answer until the server no longer runs them. A commit that waits for a replica does not
 * notice that its connection is closed, so each further statement would occupy another session. Thread-safe.
 *
 * <ol>
 *   <li>A check reads the running statements at once, and then five times a second. It needs no permit.
 *   <li>During a stall each check closes its connection, so that a later one reaches the new primary after a failover. That server
 *       runs none of the statements, and all permits return.
 *   <li>If a check fails, only statements that an earlier one has seen keep their permits.
 * </ol>
 */
final class AbandonedStatements {

    private static final Duration PAUSE = Duration.ofMillis(200);
    private static final Duration CHECK_TIME_LIMIT = Duration.ofSeconds(2);

    /** The most checks that wait for the data source at a time. */
    private static final int MOST_CHECKS = 4;

    private final ConnectionTemplate connections;
    private final DialectSource dialects;
    private final BackendThreads threads;
    private final ConnectionChoice choice;
    private final Collection<Kept> unchecked = new ConcurrentLinkedQueue<>();
    private final AtomicBoolean isScheduled = new AtomicBoolean();
    private final AtomicInteger checks = new AtomicInteger();
    private final Executor checkers;

    /** The statements that the server was running at the last check. */
    private volatile List<Kept> stalled = List.of();

    /**
     * A statement that got no answer. The times are values of {@link LockClock#nanoTime}.
     *
     * @param session empty if the driver or a proxy hides it
     * @param earliestNanos before it was sent
     * @param latestNanos when it was abandoned
     */
    record Statement(Optional<Long> session, long earliestNanos, long latestNanos) {

        /**
         * Returns whether a statement on the server may be this one. Their ages must match too, because the session may be unknown, or
         * another server may use the same number.
         */
        boolean mayBe(RunningStatement running, long askedNanos, long answeredNanos) {
            return session.orElse(running.session()) == running.session()
                    && running.mostAge().toNanos() >= askedNanos - latestNanos
                    && running.leastAge().toNanos() <= answeredNanos - earliestNanos;
        }
    }

    private record Kept(Statement statement, Runnable giveBack) {}

    AbandonedStatements(
            ConnectionTemplate connections, DialectSource dialects, ConnectionChoice choice, BackendThreads threads) {
        this.choice = choice;
        this.connections = connections;
        this.dialects = dialects;
        this.threads = threads;
        this.checkers = threads.pool("abandoned");
    }

    /**
     * Wraps the permits of one operation.
     *
     * @param ofConnection returns a permit when the operation ends
     * @param ofSession returns a permit when the server has also ended its statement
     */
    ConnectionPermit permit(Runnable ofConnection, Runnable ofSession) {
        return new ConnectionPermit(threads, abandoned -> {
            ofConnection.run();
            abandoned.ifPresentOrElse(statement -> add(statement, ofSession), ofSession);
        });
    }

    /** The number of statements that the server was running at the last check. */
    int stalled() {
        return stalled.size();
    }

    /**
     * Starts a check for a statement that is overdue but not abandoned, so that a stall is noticed early. Does nothing during a known
     * stall.
     */
    void addOverdue(long sentNanos) {
        if (stalled.isEmpty()) {
            add(new Statement(Optional.empty(), sentNanos, threads.clock().nanoTime()), () -> {});
        }
    }

    private void add(Statement statement, Runnable giveBack) {
        unchecked.add(new Kept(statement, giveBack));
        schedule(Duration.ZERO);
    }

    private void schedule(Duration delay) {
        if (isScheduled.compareAndSet(false, true)
                && threads.after(delay, checkers, this::checkAndSchedule).isEmpty()) {
            takeAll().forEach(kept -> kept.giveBack.run());
            stalled = List.of();
            isScheduled.set(false);
        }
    }

    private void checkAndSchedule() {
        List<Kept> all = takeAll();
        try {
            boolean wasStalled = !stalled.isEmpty();
            stalled = checkInTime(all);
            stalled.forEach(kept -> choice.current().onNoAnswer().accept(kept.statement.earliestNanos));
            if (wasStalled && stalled.isEmpty()) {
                // The stall may have ended because the check has reached a new primary. The pool's connections still
                // lead to the old one.
                choice.current().pool().replaceConnections();
            }
        } catch (RuntimeException e) {
            SafeLog.log(Level.DEBUG, "the server did not tell whether it still runs abandoned statements", e);
        } finally {
            all.stream().filter(ended -> !stalled.contains(ended)).forEach(ended -> ended.giveBack.run());
            boolean isStalled = !stalled.isEmpty();
            isScheduled.set(false);
            if (isStalled || !unchecked.isEmpty()) {
                schedule(isStalled ? PAUSE : Duration.ZERO);
            }
        }
    }

    /**
     * Returns the statements that still run. The query runs on another thread, because an application's data source may block for
     * ever.
     */
    private List<Kept> checkInTime(List<Kept> statements) {
        if (checks.get() >= MOST_CHECKS) {
            throw new IllegalStateException("the data source has returned no connection for the earlier checks");
        }
        var running = CompletableFuture.supplyAsync(() -> stillRunning(statements), checkers);
        checks.incrementAndGet();
        return threads.await(running.whenComplete((found, thrown) -> checks.decrementAndGet()), CHECK_TIME_LIMIT)
                .orElseThrow(() -> new IllegalStateException("the check has not ended in time"));
    }

    private List<Kept> takeAll() {
        List<Kept> added = List.copyOf(unchecked);
        added.forEach(unchecked::remove);
        return Stream.concat(stalled.stream(), added.stream()).toList();
    }

    private List<Kept> stillRunning(List<Kept> statements) {
        Operation<List<Kept>> check = connection -> {
            long asked = threads.clock().nanoTime();
            List<RunningStatement> running = dialects.of(connection.jdbc()).runningStatements(connection.jdbc());
            long answered = threads.clock().nanoTime();
            return statements.stream()
                    .filter(kept -> running.stream().anyMatch(each -> kept.statement.mayBe(each, asked, answered)))
                    .toList();
        };
        return connections.runOnWorker(
                new PendingOperation<>(
                        check, Deadline.in(CHECK_TIME_LIMIT), new ConnectionPermit(threads, ended -> {})),
                found -> found.stream().anyMatch(stalled::contains));
    }
}
