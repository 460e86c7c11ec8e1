// SPDX-License-Identifier: Apache-2.0
package io.polylock.soak;

import io.polylock.LockMode;
import io.polylock.tck.history.Hold;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Keeps what the clients report, and the counters. Thread-safe. */
final class SoakRecord implements Recorder {

    private record HoldKey(int client, long invokedNanos) {}

    /** One way to use a lock. */
    private record Use(int lock, LockMode mode) {}

    /**
     * The holds of one lock, in any order.
     *
     * @param byMode has the mode READ only if the lock has readers
     */
    record Holds(Map<LockMode, List<Hold>> byMode) {

        List<Hold> of(LockMode mode) {
            return byMode.getOrDefault(mode, List.of());
        }
    }

    private final List<FencedCounter> counters;
    private final Map<Use, Map<HoldKey, Hold>> holds = new HashMap<>();
    private final Map<Use, Long> askedLast = new HashMap<>();
    private final List<String> errors = new ArrayList<>();
    private final List<EarlyLoss> earlyLosses = new ArrayList<>();
    private final List<Period> dataLosses = new ArrayList<>();
    private final Map<Outcome, Integer> outcomes = new EnumMap<>(Outcome.class);
    private final List<Attempt> slowAttempts = new ArrayList<>();

    SoakRecord(int locks) {
        counters = Stream.generate(FencedCounter::new).limit(locks).toList();
        IntStream.range(0, locks).forEach(lock -> holds.put(new Use(lock, LockMode.WRITE), new HashMap<>()));
    }

    /** Creates the record of a test whose last lock also has readers. */
    static SoakRecord withReaders(int locks) {
        SoakRecord reports = new SoakRecord(locks);
        reports.holds.put(new Use(locks - 1, LockMode.READ), new HashMap<>());
        return reports;
    }

    @Override
    public synchronized void recordAttempt(Attempt attempt) {
        outcomes.merge(attempt.outcome(), 1, Integer::sum);
        if (attempt.overtimeNanos() > SoakClient.TTL.toNanos()) {
            slowAttempts.add(attempt);
        }
    }

    @Override
    public synchronized void recordHold(int lock, LockMode mode, Hold hold) {
        Use use = new Use(lock, mode);
        Hold earlier = Objects.requireNonNull(holds.get(use), "the holds of this mode")
                .put(new HoldKey(hold.worker(), hold.invokedNanos()), hold);
        if (earlier == null) {
            askedLast.merge(use, hold.invokedNanos(), Math::max);
            notifyAll();
        }
    }

    @Override
    public synchronized void recordError(String what) {
        errors.add(what);
    }

    @Override
    public synchronized void recordEarlyLoss(EarlyLoss loss) {
        earlyLosses.add(loss);
    }

    /** Records that a node of a quorum lost its data. */
    synchronized void recordDataLoss(Period period) {
        dataLosses.add(period);
    }

    /** The early losses of leases during which no node lost its data, and with it one of the copies of the lease. */
    synchronized List<EarlyLoss> unexplainedLosses() {
        return earlyLosses.stream()
                .filter(loss -> dataLosses.stream().noneMatch(loss.period()::overlaps))
                .toList();
    }

    @Override
    public OptionalLong read(int lock, int client, long token) {
        return counters.get(lock).read(token);
    }

    @Override
    public boolean write(int lock, int client, long token, long value) {
        return counters.get(lock).write(token, value);
    }

    /** The holds of each lock. */
    synchronized List<Holds> holds() {
        return IntStream.range(0, counters.size())
                .mapToObj(lock -> new Holds(holds.entrySet().stream()
                        .filter(each -> each.getKey().lock() == lock)
                        .collect(Collectors.toMap(
                                each -> each.getKey().mode(),
                                each -> List.copyOf(each.getValue().values())))))
                .toList();
    }

    synchronized List<String> errors() {
        return List.copyOf(errors);
    }

    synchronized Map<Outcome, Integer> outcomes() {
        return Map.copyOf(outcomes);
    }

    /** Attempts that took at least a TTL longer than their wait. */
    synchronized List<Attempt> slowAttempts() {
        return List.copyOf(slowAttempts);
    }

    List<FencedCounter> counters() {
        return counters;
    }

    /**
     * Waits until each lock was granted for a later call, and records an error if that takes longer than the limit. A lock with readers
     * must go to a reader, a writer and a reader again, so that each mode has to get it from the other one.
     */
    synchronized void requireGrants(Duration limit) throws InterruptedException {
        long start = System.nanoTime();
        long deadline = start + limit.toNanos();
        for (int lock = 0; lock < counters.size(); lock++) {
            List<LockMode> turns = holds.containsKey(new Use(lock, LockMode.READ))
                    ? List.of(LockMode.READ, LockMode.WRITE, LockMode.READ)
                    : List.of(LockMode.WRITE);
            long since = start;
            for (LockMode mode : turns) {
                if (!awaitGrant(new Use(lock, mode), since, deadline)) {
                    recordError("without any fault, lock " + lock + " was not granted to " + mode + " within " + limit);
                    return;
                }
                since = System.nanoTime();
            }
        }
    }

    private boolean awaitGrant(Use use, long sinceNanos, long deadlineNanos) throws InterruptedException {
        while (askedLast.getOrDefault(use, sinceNanos) - sinceNanos <= 0) {
            long leftNanos = deadlineNanos - System.nanoTime();
            if (leftNanos <= 0) {
                return false;
            }
            TimeUnit.NANOSECONDS.timedWait(this, leftNanos);
        }
        return true;
    }
}
