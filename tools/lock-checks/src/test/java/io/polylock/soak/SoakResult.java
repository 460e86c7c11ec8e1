// SPDX-License-Identifier: Apache-2.0
package io.polylock.soak;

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
     * The number of holds that are compared with each other. Two overlapping holds with more holds between them would
     * also overlap those.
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
            all.add("no client got a lock for " + longestWithoutGrantNanos() / 1_000_000 + " ms without a fault");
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
        for (List<Hold> holds : reports.holds()) {
            List<Hold> inOrder = holds.stream()
                    .sorted(Comparator.comparingLong(Hold::returnedNanos))
                    .toList();
            int start = 0;
            do {
                int end = Math.min(start + WINDOW, inOrder.size());
                found.addAll(HistoryChecker.check(inOrder.subList(start, end)).all());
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

    /** The longest time without a grant of a lock, not counting faults. */
    private long longestWithoutGrantNanos() {
        long longest = 0;
        for (List<Hold> holds : reports.holds()) {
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
