// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.mysql;

import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.engine.internal.support.RecentValues;
import io.polylock.engine.internal.support.SafeLog;
import io.polylock.jdbc.internal.mysql.sql.Interest;
import io.polylock.jdbc.internal.mysql.sql.LockRow;
import io.polylock.jdbc.internal.operation.OperationExecutor;
import io.polylock.jdbc.internal.table.ReleaseResult;
import io.polylock.jdbc.internal.table.TableSignals;
import io.polylock.spi.Acquisition;
import io.polylock.spi.Deadline;
import io.polylock.spi.LockName;
import io.polylock.spi.LockRequest;
import io.polylock.spi.Ownership;
import io.polylock.spi.ReleaseSignals.SignalListener;
import io.polylock.spi.ReleaseSignals.Subscription;
import io.polylock.spi.support.BackendThreads;
import io.polylock.spi.support.SignalListeners;
import io.polylock.spi.support.SignalListeners.Subscriber;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Release signals by one poll for all watched locks, because the server cannot notify. Thread-safe.
 *
 * <ol>
 *   <li>The poll signals a lock whose lease has ended or changed, unless this client has acquired it, or it is held and marked.
 *   <li>A waiting client then asks for the lock. If it is held, that request sets {@code has_waiters} in its row.
 *   <li>A client that releases a lock without this mark wakes its own calls at once. With the mark it lets them wait until each other
 *       client has polled, so that the clients take turns. {@link PollPace} favours the one that has waited longest.
 * </ol>
 */
final class PolledSignals implements TableSignals {

    private static final Duration POLL_TIME_LIMIT = Duration.ofSeconds(2);
    private static final Duration PAUSE_AFTER_FAILURE = Duration.ofMillis(200);
    private static final int NAMES_IN_A_STATEMENT = 500;

    private final MySqlTable table;
    private final OperationExecutor executor;
    private final Duration interval;
    private final PollPace pace;
    private final RecentValues<Duration> contendedReleases = new RecentValues<>();
    private final SignalListeners subscriptions = new SignalListeners();
    private final Map<String, LeaseState> seen = new ConcurrentHashMap<>();
    private final Map<String, Deadline> leftToOthers = new ConcurrentHashMap<>();

    private final AtomicBoolean isScheduled = new AtomicBoolean();
    private volatile boolean lastPollFailed;

    /** The last lease of a lock. The token is 0 if the lock has no row. */
    private record LeaseState(long token, boolean isHeld) {

        static LeaseState of(Map<String, LockRow> rows, String name) {
            LockRow row = rows.get(name);
            return row == null ? new LeaseState(0, false) : new LeaseState(row.token(), row.isHeld());
        }
    }

    PolledSignals(MySqlTable table, OperationExecutor executor, Duration interval) {
        this.table = table;
        this.executor = executor;
        this.interval = interval;
        this.pace = new PollPace(interval);
    }

    @Override
    public Subscription watch(LockName lock, SignalListener listener, Duration answerWithin) {
        Objects.requireNonNull(listener, "listener");
        String name = lock.value();
        LeaseState state = LeaseState.of(read(List.of(name), answerWithin), name);
        Subscriber subscriber = subscriptions.subscribe(name, listener);
        seen.put(name, state);
        if (!state.isHeld()) {
            signalInBackground(name);
        }
        schedule(pace.next());
        return () -> subscriptions.remove(subscriber);
    }

    @Override
    public Optional<Duration> leftToOthers(LockName lock) {
        return contendedReleases.get(lock);
    }

    Interest interestIn(LockName lock) {
        return subscriptions.mark(lock.value()).isPresent() ? Interest.WAITS : Interest.NONE;
    }

    /** Records an exclusive grant to this client, which needs no signal. The poll notices the start of a group. */
    @Override
    public Consumer<Acquisition> acquiring(LockRequest request) {
        String name = request.name().value();
        return answer -> {
            if (!request.isRead() && answer instanceof Acquisition.Granted granted) {
                pace.acquired(name);
                seen.replace(name, new LeaseState(granted.fencingToken().orElseThrow(), true));
            }
        };
    }

    /** The poll notices the end of a group. */
    @Override
    public void released(LockRequest request, ReleaseResult result) {
        if (request.isRead() || result.ownership() != Ownership.HELD) {
            return;
        }
        LockName lock = request.name();
        Duration untilAllHavePolled = interval.plus(interval.dividedBy(2));
        contendedReleases.set(
                lock, Optional.of(untilAllHavePolled).filter(time -> result == ReleaseResult.OTHERS_WAIT));
        if (interestIn(lock) == Interest.NONE) {
            return;
        }
        if (result == ReleaseResult.OTHERS_WAIT) {
            leftToOthers.put(lock.value(), Deadline.in(untilAllHavePolled));
        } else {
            signalInBackground(lock.value());
        }
    }

    private void signalInBackground(String name) {
        executor.background().start(() -> subscriptions.released(name));
    }

    private void schedule(Duration delay) {
        BackendThreads threads = executor.threads();
        if (isScheduled.compareAndSet(false, true)
                && threads.after(delay, threads.pool("poll", 1), this::pollAndSchedule)
                        .isEmpty()) {
            isScheduled.set(false); // the manager also polls, at long intervals
        }
    }

    private void pollAndSchedule() {
        try {
            List<String> names = List.copyOf(subscriptions.locks());
            seen.keySet().removeIf(name -> subscriptions.mark(name).isEmpty());
            pace.retainOnly(subscriptions.locks());
            leftToOthers.values().removeIf(Deadline::hasPassed);
            for (int from = 0; from < names.size(); from += NAMES_IN_A_STATEMENT) {
                poll(names.subList(from, Math.min(names.size(), from + NAMES_IN_A_STATEMENT)));
            }
            if (lastPollFailed) {
                subscriptions.gap();
            }
            lastPollFailed = false;
        } catch (RuntimeException e) {
            pollFailed(e);
        } finally {
            isScheduled.set(false);
            if (!subscriptions.isEmpty() || !seen.isEmpty()) {
                schedule(lastPollFailed ? interval.plus(PAUSE_AFTER_FAILURE) : pace.next());
            }
        }
    }

    private void poll(List<String> names) {
        Map<String, LeaseState> before = new HashMap<>();
        names.forEach(name -> before.put(name, seen.computeIfAbsent(name, unknown -> new LeaseState(0, true))));
        Map<String, LockRow> rows = read(names, POLL_TIME_LIMIT);
        before.forEach((name, old) -> {
            LeaseState state = LeaseState.of(rows, name);
            boolean isLeftToOthers = leftToOthers.containsKey(name);
            if (state.token() == old.token()) {
                pace.unchanged(name);
            } else {
                pace.takenByOther(name);
            }
            // a grant to this client during the poll is newer than its result
            if (!state.equals(old)
                    && !isLeftToOthers
                    && seen.replace(name, old, state)
                    && isWorthARequest(rows.get(name))) {
                subscriptions.released(name);
            }
        });
    }

    /** A request for an exclusive lock that is held can only set the mark, and delays the release while it locks the row. */
    private static boolean isWorthARequest(@Nullable LockRow row) {
        return row == null || !row.isHeld() || row.isGroup() || row.interest() == Interest.NONE;
    }

    /** Wakes the waiting calls after a refusal, because their next request is refused too. */
    private void pollFailed(RuntimeException failure) {
        SafeLog.log(Level.DEBUG, "a poll for released locks failed", failure);
        if (!lastPollFailed && failure instanceof LockBackendException e && e.outcome() == Outcome.REFUSED) {
            subscriptions.gap();
        }
        lastPollFailed = true;
    }

    private Map<String, LockRow> read(List<String> names, Duration timeLimit) {
        return executor.runSubscription(
                Deadline.in(timeLimit), connection -> table.rows(connection, names, LockRow.Columns.OF_LEASE));
    }
}
