// SPDX-License-Identifier: Apache-2.0
package io.polylock.bench;

import java.io.IOException;
import java.io.PrintWriter;
import java.time.Duration;
import java.util.Collection;
import java.util.EnumMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Collectors;

/**
 * Prints the table of the rushes of virtual threads. Each measurement has its own JVM, because calls outlast it.
 *
 * @param sizes the numbers of virtual threads; the first also serves for the warm-up
 * @param second the length of each second of a warm-up or a pause
 * @param limit the longest time of a measurement
 * @param jvmOptions the options of each JVM
 */
record CrowdRun(List<Integer> sizes, Duration second, Duration limit, List<String> jvmOptions) {

    static final CrowdRun FULL = new CrowdRun(
            List.of(1_000, 10_000, 100_000),
            Plan.FULL.second(),
            Duration.ofMinutes(3),
            List.of("-Xms3g", "-Xmx3g", "-XX:+UseG1GC"));

    /** For trying whether everything works. */
    static final CrowdRun QUICK =
            new CrowdRun(List.of(200), Plan.QUICK.second(), Duration.ofSeconds(30), Plan.QUICK.jvmOptions());

    private static final int WARM_UP_SECONDS = 10;

    /** The time that a JVM gets beyond the limit, to start and to answer. */
    private static final Duration GRACE = Duration.ofSeconds(30);

    private static final List<Metric> COLUMNS = List.of(
            Metric.GRANTED,
            Metric.TIMED_OUT,
            Metric.FAILURES,
            Metric.UNFINISHED,
            Metric.WALL_TIME,
            Metric.PROCESSOR_TIME,
            Metric.UNRELATED_LOCK,
            Metric.HEAP);

    /** Returns true if all figures were measured, and each call was granted or timed out. */
    boolean measure(Collection<StoreType> stores, Map<StoreType, String> urls, PrintWriter print) throws IOException {
        print.println("| store | load | threads | " + cells(Metric::title) + " |");
        print.println("|---|---|---:|" + "---:|".repeat(COLUMNS.size()));
        print.flush();
        boolean complete = true;
        for (StoreType type : stores) {
            for (CrowdLoad load : CrowdLoad.values()) {
                for (int callers : sizes) {
                    Map<Metric, Double> row = row(type, Optional.ofNullable(urls.get(type)), load, callers);
                    String figures = cells(metric -> Optional.ofNullable(row.get(metric))
                            .map(metric::format)
                            .orElse("failed"));
                    print.printf(Locale.ROOT, "| %s | %s | %,d | %s |%n", type.title(), load.title(), callers, figures);
                    print.flush();
                    complete &= row.keySet().containsAll(COLUMNS)
                            && row.getOrDefault(Metric.GRANTED, 0.0) + row.getOrDefault(Metric.TIMED_OUT, 0.0)
                                    == callers;
                }
            }
        }
        return complete;
    }

    private Map<Metric, Double> row(StoreType type, Optional<String> url, CrowdLoad load, int callers)
            throws IOException {
        Map<Metric, Double> row = new EnumMap<>(Metric.class);
        try (RunningStore store = type.open(url)) {
            row.putAll(inNewJvm(type, jvm -> {
                warmUp(jvm, new Crowd(store.url(), load, sizes.getFirst(), limit));
                return run(jvm, new Crowd(store.url(), load, callers, limit));
            }));
            row.putAll(inNewJvm(type, jvm -> run(jvm, new WaitingCrowd(store.url(), load, callers, second, limit))));
        }
        return row;
    }

    private void warmUp(ClientProcess jvm, Crowd crowd) {
        long due = System.nanoTime() + second.multipliedBy(WARM_UP_SECONDS).toNanos();
        do {
            if (run(jvm, crowd).getOrDefault(Metric.UNFINISHED, 0.0) > 0) {
                throw new IllegalStateException("the warm-up has not ended within " + limit.toSeconds() + " s");
            }
        } while (System.nanoTime() - due < 0);
    }

    private Map<Metric, Double> run(ClientProcess jvm, Task task) {
        return jvm.run(task, limit.plus(GRACE));
    }

    /** Returns no figures if the measurement fails. */
    private Map<Metric, Double> inNewJvm(StoreType type, Function<ClientProcess, Map<Metric, Double>> measurement)
            throws IOException {
        Candidate polylock = Candidate.on(type).stream()
                .filter(each -> each.role() == Candidate.Role.POLYLOCK)
                .findFirst()
                .orElseThrow();
        ClientProcess jvm = new ClientProcess(polylock, jvmOptions);
        try {
            return measurement.apply(jvm);
        } catch (IllegalStateException e) {
            System.err.println("a measurement has failed: " + e.getMessage());
            return Map.of();
        } finally {
            jvm.kill();
        }
    }

    private static String cells(Function<Metric, String> cell) {
        return COLUMNS.stream().map(cell).collect(Collectors.joining(" | "));
    }
}
