// SPDX-License-Identifier: Apache-2.0
package io.polylock.bench;

import java.time.Duration;
import java.util.List;
import org.HdrHistogram.Histogram;

/** Many threads compete for one lock, and hold it for a millisecond. */
record ContendedWorkload(int clients, int threads, Duration time) implements Workload {

    private static final Duration HOLD = Duration.ofMillis(1);
    private static final String LOCK = "contended";

    @Override
    public String title() {
        if (threads == 1) {
            return "One thread, one lock, held for 1 ms";
        }
        return (clients == 1 ? "" : clients + " JVMs of ") + threads + " threads compete for one lock, held for 1 ms";
    }

    @Override
    public boolean supports(Candidate candidate) {
        return candidate.waits();
    }

    @Override
    public Candidate.Role baseline() {
        return Candidate.Role.LIMIT;
    }

    @Override
    public void measure(ClientGroup group, Results results) {
        group.run(new UncontendedTask(LOCK, 1)); // prepares the lock
        Candidate candidate = group.candidate();
        double seconds = time.toNanos() / 1e9;
        if (clients > 1) {
            ContendedTask.Result alone = group.run(new ContendedTask(LOCK, 1, HOLD, time));
            results.add(this, candidate, Metric.ONE_THREAD, alone.all() / seconds);
        }
        RequestCounts before = group.store().requestCounts();
        List<ContendedTask.Result> clientResults = group.runOnAll(new ContendedTask(LOCK, threads, HOLD, time));
        RequestCounts requestCounts = group.store().requestCounts().since(before);
        if (clientResults.stream().anyMatch(each -> each.violations() > 0)) {
            throw new IllegalStateException(group.candidate() + " did not exclude, or had no larger token");
        }

        double[] grants = clientResults.stream()
                .flatMap(each -> each.grants().stream())
                .mapToDouble(Long::doubleValue)
                .toArray();
        double all = sum(grants);
        double handOffs =
                clientResults.stream().mapToLong(ContendedTask.Result::handOffs).sum();
        Histogram waits = new Histogram(3);
        clientResults.forEach(each -> waits.add(each.waits()));

        // The report compares the candidates by the first metric. Hand-offs show fairness, not throughput.
        results.add(this, candidate, Metric.GRANTS, all / seconds);
        if (grants.length > 1) {
            results.add(this, candidate, Metric.HAND_OFFS, handOffs / seconds);
            results.add(this, candidate, Metric.JAIN, all * all / (grants.length * sumOfSquares(grants)));
            results.add(this, candidate, Metric.WAIT_P50, waits.getValueAtPercentile(50) / 1e6);
            results.add(this, candidate, Metric.WAIT_P99, waits.getValueAtPercentile(99) / 1e6);
            results.add(this, candidate, Metric.LONGEST_WAIT, waits.getMaxValue() / 1e6);
            results.add(
                    this, candidate, Metric.REQUESTS_PER_HAND_OFF, requestCounts.requests() / Math.max(1, handOffs));
            results.add(
                    this, candidate, Metric.COMMANDS_PER_HAND_OFF, requestCounts.commands() / Math.max(1, handOffs));
        }
        if (clients > 1) {
            long least = clientResults.stream()
                    .mapToLong(ContendedTask.Result::all)
                    .min()
                    .orElseThrow();
            results.add(this, candidate, Metric.SMALLEST_SHARE, least * clients / all);
        }
    }

    private static double sum(double[] values) {
        double sum = 0;
        for (double value : values) {
            sum += value;
        }
        return sum;
    }

    private static double sumOfSquares(double[] values) {
        double sum = 0;
        for (double value : values) {
            sum += value * value;
        }
        return sum;
    }
}
