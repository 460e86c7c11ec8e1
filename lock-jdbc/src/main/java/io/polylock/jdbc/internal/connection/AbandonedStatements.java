// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.connection;

import io.polylock.internal.support.DaemonThreads;
import io.polylock.internal.support.SafeLog;
import io.polylock.spi.Deadline;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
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
final class AbandonedStatements implements AutoCloseable {

    private static final long PAUSE_MILLIS = 200;
    private static final Duration CHECK_TIME_LIMIT = Duration.ofSeconds(2);

    /** The most checks that wait for the data source at a time. */
    private static final int MOST_CHECKS = 4;

    private final ConnectionTemplate connections;
    private final Dialect dialect;
    private final ConnectionSource source;
    private final Collection<Kept> unchecked = new ConcurrentLinkedQueue<>();
    private final AtomicBoolean isScheduled = new AtomicBoolean();
    private final AtomicInteger checks = new AtomicInteger();
    private final ExecutorService workers = DaemonThreads.onDemand("polylock-jdbc-abandoned");
    private final ScheduledThreadPoolExecutor checker =
            new ScheduledThreadPoolExecutor(1, task -> DaemonThreads.create("polylock-jdbc-abandoned", task));

    /** The statements that the server was running at the last check. */
    private volatile List<Kept> stalled = List.of();

    /**
     * A statement that got no answer. The times are values of {@link System#nanoTime}.
     *
     * @param session empty if the driver or a proxy hides it
     * @param earliestNanos before it was sent
     * @param latestNanos when it was abandoned
     */
    record Statement(OptionalLong session, long earliestNanos, long latestNanos) {

        /** Compares the times too, because the session may be unknown, or another server may have one with the same number. */
        boolean mayBe(RunningStatement running, long askedNanos, long answeredNanos) {
            return session.orElse(running.session()) == running.session()
                    && running.mostAge().toNanos() >= askedNanos - latestNanos
                    && running.leastAge().toNanos() <= answeredNanos - earliestNanos;
        }
    }

    private record Kept(Statement statement, Runnable giveBack) {}

    AbandonedStatements(ConnectionTemplate connections, Dialect dialect, ConnectionSource source) {
        this.source = source;
        this.connections = connections;
        this.dialect = dialect;
        checker.setKeepAliveTime(1, TimeUnit.SECONDS);
        checker.allowCoreThreadTimeOut(true);
    }

    /**
     * Wraps the permits of one operation.
     *
     * @param ofConnection returns a permit when the operation ends
     * @param ofSession returns a permit when the server has also ended its statement
     */
    ConnectionPermit permit(Runnable ofConnection, Runnable ofSession) {
        return new ConnectionPermit(abandoned -> {
            ofConnection.run();
            abandoned.ifPresentOrElse(statement -> add(statement, ofSession), ofSession);
        });
    }

    /** The number of statements that the server was running at the last check. */
    int stalled() {
        return stalled.size();
    }

    @Override
    public void close() {
        checker.shutdownNow();
        workers.shutdownNow();
    }

    void add(Statement statement, Runnable giveBack) {
        unchecked.add(new Kept(statement, giveBack));
        schedule(0);
    }

    private void schedule(long delayMillis) {
        if (isScheduled.compareAndSet(false, true)) {
            try {
                var unused = checker.schedule(this::checkAndSchedule, delayMillis, TimeUnit.MILLISECONDS);
            } catch (RejectedExecutionException | OutOfMemoryError closedOrNoThread) {
                takeAll().forEach(kept -> kept.giveBack.run());
                stalled = List.of();
                isScheduled.set(false);
            }
        }
    }

    private void checkAndSchedule() {
        List<Kept> all = takeAll();
        try {
            boolean wasStalled = !stalled.isEmpty();
            stalled = checkInTime(all);
            stalled.forEach(kept -> source.onNoAnswer().accept(kept.statement.earliestNanos));
            if (wasStalled && stalled.isEmpty()) {
                source.pool().replaceConnections(); // the check may have reached a new primary, and the others have not
            }
        } catch (InterruptedException closed) {
            Thread.currentThread().interrupt();
        } catch (ExecutionException | TimeoutException | RuntimeException e) {
            SafeLog.log(Level.DEBUG, "the server did not tell whether it still runs abandoned statements", e);
        } finally {
            all.stream().filter(ended -> !stalled.contains(ended)).forEach(ended -> ended.giveBack.run());
            boolean isStalled = !stalled.isEmpty();
            isScheduled.set(false);
            if (isStalled || !unchecked.isEmpty()) {
                schedule(isStalled ? PAUSE_MILLIS : 0);
            }
        }
    }

    /** Uses another thread, because an application's data source may block for ever. */
    private List<Kept> checkInTime(List<Kept> statements)
            throws ExecutionException, InterruptedException, TimeoutException {
        if (checks.get() >= MOST_CHECKS) {
            throw new IllegalStateException("the data source has returned no connection for the earlier checks");
        }
        Future<List<Kept>> running = workers.submit(() -> {
            checks.incrementAndGet();
            try {
                return stillRunning(statements);
            } finally {
                checks.decrementAndGet();
            }
        });
        return running.get(CHECK_TIME_LIMIT.toMillis(), TimeUnit.MILLISECONDS);
    }

    private List<Kept> takeAll() {
        List<Kept> added = List.copyOf(unchecked);
        added.forEach(unchecked::remove);
        return Stream.concat(stalled.stream(), added.stream()).toList();
    }

    private List<Kept> stillRunning(List<Kept> statements) {
        OperationExecutor.Operation<List<Kept>> check = (connection, deadline) -> {
            long asked = System.nanoTime();
            List<RunningStatement> running = dialect.runningStatements(connection);
            long answered = System.nanoTime();
            return statements.stream()
                    .filter(kept -> running.stream().anyMatch(each -> kept.statement.mayBe(each, asked, answered)))
                    .toList();
        };
        return connections.runOnWorker(
                new PendingOperation<>(check, Deadline.in(CHECK_TIME_LIMIT), new ConnectionPermit(ended -> {})),
                found -> found.stream().anyMatch(stalled::contains));
    }
}
