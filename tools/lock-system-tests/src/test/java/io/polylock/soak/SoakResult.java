// SPDX-License-Identifier: Apache-2.0
package io.polylock.soak;

import io.polylock.LockMode;
import io.polylock.soak.Recorder.Attempt;
import io.polylock.tck.history.Finding;
import io.polylock.tck.history.HistoryChecker;
import io.polylock.tck.history.Hold;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The result of a soak test. Immutable.
 *
 * @param reports the reports of the clients
 * @param faults the faults, in the order of their starts
 * @param fromNanos the time after the first grant of each lock
 * @param untilNanos the end of the test
 */
record SoakResult(SoakRecord reports, List<PastFault> faults, long fromNanos, long untilNanos) {

    /** The longest time without a grant of a lock while there is no fault. */
    static final Duration PROGRESS = Duration.ofSeconds(20);

    /** The longest time beyond a wait, for a request on a busy machine. */
    private static final Duration OVERTIME = Duration.ofSeconds(3);

    /**
     * The number of holds that are compared with each other. Each window also gets the earlier holds that are still valid, because
     * many readers can come and go during one lease.
     */
    private static final int WINDOW = 400;

    /** All errors. */
    List<String> findings() {
        List<String> all = new ArrayList<>(reports.errors());
        reports.unexplainedLosses().forEach(loss -> all.add(loss.message()));
        historyErrors().forEach(finding -> all.add(finding.toString()));
        if (lostUpdates() > 0) {
            all.add("lost updates: " + lostUpdates());
        }
        reports.slowAttempts().stream()
                .filter(attempt -> overtimeNanos(attempt) > OVERTIME.toNanos())
                .forEach(attempt -> all.add("a call returned long after its deadline: " + attempt));
        if (longestWithoutGrantNanos() > PROGRESS.toNanos()) {
            all.add("no reader or no writer got a lock for " + longestWithoutGrantNanos() / 1_000_000
                    + " ms without a fault");
        }
        return all;
    }

    /** The numbers of the test in one line. */
    String summary() {
        Set<Finding> historyErrors = historyErrors();
        long overlaps = historyErrors.stream()
                .filter(finding -> finding.kind() == Finding.Kind.OVERLAP)
                .count();
        Map<Fault.Kind, Integer> counts = new EnumMap<>(Fault.Kind.class);
        faults.forEach(each -> counts.merge(each.fault().kind(), 1, Integer::sum));
        return "duration " + (untilNanos - fromNanos) / 1_000_000_000 + " s, attempts " + reports.outcomes()
                + ", reads "
                + reports.holds().stream()
                        .mapToInt(holds -> holds.of(LockMode.READ).size())
                        .sum()
                + ", faults " + counts
                + ", overlaps " + overlaps
                + ", tokens out of order " + (historyErrors.size() - overlaps)
                + ", outdated accesses rejected "
                + reports.counters().stream().mapToLong(FencedCounter::refused).sum()
                + ", lost updates " + lostUpdates()
                + ", longest time without a grant or fault " + longestWithoutGrantNanos() / 1_000_000 + " ms"
                + ", longest delay beyond a deadline "
                + reports.slowAttempts().stream()
                                .mapToLong(this::overtimeNanos)
                                .max()
                                .orElse(0)
                        / 1_000_000 + " ms";
    }

    private long lostUpdates() {
        return reports.counters().stream().mapToLong(FencedCounter::lostUpdates).sum();
    }

    /** Checks the history in overlapping windows, because the checker compares every hold with every other one. */
    private Set<Finding> historyErrors() {
        Set<Finding> found = new LinkedHashSet<>();
        for (SoakRecord.Holds holds : reports.holds()) {
            Set<Hold> reads = Set.copyOf(holds.of(LockMode.READ));
            List<Hold> inOrder = Stream.concat(holds.of(LockMode.WRITE).stream(), reads.stream())
                    .sorted(Comparator.comparingLong(Hold::returnedNanos))
                    .toList();
            int start = 0;
            do {
                int end = Math.min(start + WINDOW, inOrder.size());
                List<Hold> window = inOrder.subList(start, end);
                Stream<Hold> stillValid = inOrder.subList(0, start).stream()
                        .filter(earlier -> earlier.untilNanos() > window.get(0).returnedNanos());
                Map<LockMode, List<Hold>> byMode = Stream.concat(stillValid, window.stream())
                        .collect(Collectors.groupingBy(hold -> reads.contains(hold) ? LockMode.READ : LockMode.WRITE));
                SoakRecord.Holds part = new SoakRecord.Holds(byMode);
                found.addAll(HistoryChecker.check(part.of(LockMode.WRITE), part.of(LockMode.READ))
                        .all());
                start += WINDOW / 2;
            } while (start + WINDOW / 2 < inOrder.size());
        }
        return found;
    }

    /** The time of a call beyond its wait, not counting the time in which a worker process was suspended. */
    private long overtimeNanos(Attempt attempt) {
        List<PastFault> suspensions = faults.stream()
                .filter(each -> each.fault().kind() == Fault.Kind.SUSPENSION)
                .toList();
        return PastFault.nanosWithoutFault(
                suspensions, attempt.invokedNanos() + attempt.waitNanos(), attempt.returnedNanos());
    }

    /** The longest time without a grant of a lock in one of its modes, not counting faults. */
    private long longestWithoutGrantNanos() {
        long longest = 0;
        for (List<Hold> holds : reports.holds().stream()
                .flatMap(lock -> lock.byMode().values().stream())
                .toList()) {
            long last = fromNanos;
            for (long grant : grants(holds)) {
                longest = Math.max(longest, PastFault.nanosWithoutFault(faults, last, grant));
                last = Math.max(last, grant);
            }
        }
        return longest;
    }

    private List<Long> grants(List<Hold> holds) {
        List<Long> grants =
                new ArrayList<>(holds.stream().map(Hold::returnedNanos).sorted().toList());
        grants.add(untilNanos);
        return grants;
    }
}
