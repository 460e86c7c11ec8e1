// SPDX-License-Identifier: Apache-2.0
package io.polylock.soak;

import io.polylock.tck.history.Hold;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Keeps what the clients report, and the counters. Thread-safe. */
final class SoakRecord implements Recorder {

    private record HoldKey(int client, long invokedNanos) {}

    private final List<FencedCounter> counters;
    private final List<Map<HoldKey, Hold>> holds;
    private final Map<Integer, Long> askedLast = new HashMap<>();
    private final List<String> errors = new ArrayList<>();
    private final List<EarlyLoss> earlyLosses = new ArrayList<>();
    private final List<Period> dataLosses = new ArrayList<>();
    private final Map<Outcome, Integer> outcomes = new EnumMap<>(Outcome.class);
    private final List<Attempt> slowAttempts = new ArrayList<>();

    SoakRecord(int locks) {
        counters = Stream.generate(FencedCounter::new).limit(locks).toList();
        holds = IntStream.range(0, locks)
                .<Map<HoldKey, Hold>>mapToObj(lock -> new HashMap<>())
                .toList();
    }

    @Override
    public synchronized void recordAttempt(Attempt attempt) {
        outcomes.merge(attempt.outcome(), 1, Integer::sum);
        if (attempt.overtimeNanos() > SoakClient.TTL.toNanos()) {
            slowAttempts.add(attempt);
        }
    }

    @Override
    public synchronized void recordHold(int lock, Hold hold) {
        Hold earlier = holds.get(lock).put(new HoldKey(hold.worker(), hold.invokedNanos()), hold);
        if (earlier == null) {
            askedLast.merge(lock, hold.invokedNanos(), Math::max);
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

    /** The holds of each lock, in any order. */
    synchronized List<List<Hold>> holds() {
        return holds.stream().map(all -> List.copyOf(all.values())).toList();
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
     * Waits until each lock was granted for a call after this time. Returns false if that takes longer than the limit.
     */
    synchronized boolean awaitGrantsOfAll(long sinceNanos, Duration limit) throws InterruptedException {
        while (askedLast.size() < holds.size()
                || askedLast.values().stream().anyMatch(asked -> asked - sinceNanos <= 0)) {
            long leftNanos = limit.toNanos() - (System.nanoTime() - sinceNanos);
            if (leftNanos <= 0) {
                return false;
            }
            TimeUnit.NANOSECONDS.timedWait(this, leftNanos);
        }
        return true;
    }
}
