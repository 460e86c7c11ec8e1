// SPDX-License-Identifier: Apache-2.0
package io.polylock.bench;

import io.polylock.bench.Candidate.Role;
import java.io.IOException;
import java.io.PrintWriter;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;

/**
 * Measures candidates of one store. They take turns in each round, so that a slow minute of the machine affects all of
 * them. A candidate that fails is recorded as failed, and the others go on.
 *
 * @param url the store that all candidates share; if empty, each gets its own
 */
record BenchmarkRun(Plan plan, List<Workload> workloads, Optional<String> url, PrintWriter progress) {

    Results run(List<Candidate> candidates) throws IOException {
        Results results = new Results();
        List<Setup> setups = new ArrayList<>();
        try (DelayProxy proxy = new DelayProxy(Workload.DELAY)) {
            try {
                candidates.forEach(candidate -> start(candidate, proxy, setups, results));
                for (Workload workload : workloads) {
                    if (workload == Workload.UNCONTENDED) {
                        OneCore.during(() -> measureRounds(workload, setups, results));
                    } else {
                        measureRounds(workload, setups, results);
                    }
                }
            } finally {
                setups.forEach(Setup::close);
            }
        }
        return results;
    }

    private void start(Candidate candidate, DelayProxy proxy, List<Setup> setups, Results results) {
        List<Workload> supported =
                workloads.stream().filter(each -> each.supports(candidate)).toList();
        if (supported.isEmpty()) {
            return;
        }
        report(candidate, "warm-up");
        try {
            Setup setup = Setup.start(candidate, url, proxy, plan);
            setups.add(setup);
            warmUp(setup, supported);
        } catch (IOException | RuntimeException e) {
            report(candidate, "failed: " + e);
            supported.forEach(workload -> results.fail(workload, candidate));
        }
    }

    /** Uses few threads, because many would leave no CPU time to the JIT compiler. */
    private void warmUp(Setup setup, List<Workload> supported) {
        boolean isShort =
                setup.candidate().role() == Role.BARE || supported.stream().allMatch(Workload::hasSeveralManagers);
        double seconds = isShort ? 2 : 5;
        Duration time = supported.stream().anyMatch(each -> each.isTimed() && each != Workload.FIRST_CALL)
                ? plan.seconds(seconds)
                : Duration.ZERO;
        setup.client().run(Loads.busy(setup.store().url(), 2, time));
    }

    private void measureRounds(Workload workload, List<Setup> setups, Results results) {
        List<Setup> order = new ArrayList<>(setups);
        // an idle candidate with its own store does not disturb the others
        Executor executor = workload.isTimed() || url.isPresent() ? Runnable::run : task -> new Thread(task).start();
        for (int round = workload.hasWarmUpRound() ? 0 : 1; round <= plan.rounds(); round++) {
            int number = round;
            order.removeIf(
                    setup -> !workload.supports(setup.candidate()) || results.failed(workload, setup.candidate()));
            order.stream()
                    .map(setup -> CompletableFuture.runAsync(() -> measure(workload, setup, number, results), executor))
                    .toList()
                    .forEach(CompletableFuture::join);
            Collections.rotate(order, 1);
        }
    }

    /** Round 0 only warms up. */
    private void measure(Workload workload, Setup setup, int round, Results results) {
        Candidate candidate = setup.candidate();
        try {
            if (round == 0 && workload.isBusy()) {
                runUntilCompiled(workload, setup);
                return;
            }
            Map<Metric, Double> values = new TreeMap<>(workload.measure(setup, plan));
            if (round > 0) {
                values.forEach((metric, value) -> results.add(workload, candidate, metric, value));
            }
            StringBuilder line = new StringBuilder(workload.title() + ", round " + round);
            values.forEach((metric, value) -> line.append("; " + metric.title() + " " + metric.format(value)));
            report(candidate, line.toString());
        } catch (Exception e) {
            report(candidate, workload.title() + " failed: " + e);
            results.fail(workload, candidate);
        }
    }

    /**
     * Repeats a short round until it gives the JIT compiler less work than a tenth of a full round. The compiler gets the cores after each,
     * because the callers leave it none.
     */
    private void runUntilCompiled(Workload workload, Setup setup) throws Exception {
        for (int round = 0; round < plan.mostWarmUpRounds(); round++) {
            double before = compilationMillis(setup);
            workload.measure(setup, plan.halved());
            double millis = compilationMillisAtRest(setup) - before;
            report(
                    setup.candidate(),
                    workload.title() + ", warm-up; " + Metric.COMPILATION.title() + " "
                            + Metric.COMPILATION.format(millis));
            if (millis < plan.seconds(0.2).toMillis()) {
                return;
            }
        }
    }

    private double compilationMillisAtRest(Setup setup) throws InterruptedException {
        double last = -1;
        double now = compilationMillis(setup);
        for (int pause = 0; now > last && pause < plan.mostWarmUpRounds(); pause++) {
            Thread.sleep(plan.seconds(0.3));
            last = now;
            now = compilationMillis(setup);
        }
        return now;
    }

    private static double compilationMillis(Setup setup) {
        return Objects.requireNonNull(setup.client().run(Client::compilation).get(Metric.COMPILATION));
    }

    private void report(Candidate candidate, String text) {
        progress.println(candidate.store() + ": " + candidate.title() + ": " + text);
        progress.flush();
    }
}
