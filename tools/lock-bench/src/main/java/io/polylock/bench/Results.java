// SPDX-License-Identifier: Apache-2.0
package io.polylock.bench;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.OptionalDouble;
import java.util.TreeMap;
import java.util.stream.Collectors;

/** The measured values of all rounds. Thread-safe. */
final class Results {

    private static final String HEADER = "workload\tcandidate\tmetric\trounds";
    private static final String FAILED = "FAILED";

    /** A row without metrics has failed. */
    private final Map<Key, Map<Metric, List<Double>>> rows =
            new TreeMap<>(Comparator.comparing(Key::workload).thenComparing(Key::candidate));

    private record Key(Workload workload, Candidate candidate) {}

    /** Reads what {@link #lines} returned. A file with other columns is from another method, and yields no results. */
    static Results parse(List<String> lines) {
        Results results = new Results();
        if (lines.indexOf(HEADER) == 0) {
            lines.stream().skip(1).forEach(results::parseLine);
        }
        return results;
    }

    private void parseLine(String line) {
        try {
            String[] cells = line.split("\t", -1);
            Workload workload = Workload.valueOf(cells[0]);
            Candidate candidate = Candidate.valueOf(cells[1]);
            if (cells[2].equals(FAILED)) {
                fail(workload, candidate);
                return;
            }
            for (String value : cells[3].split(" ", -1)) {
                add(workload, candidate, Metric.valueOf(cells[2]), Double.parseDouble(value));
            }
        } catch (IllegalArgumentException | IndexOutOfBoundsException e) {
            throw new IllegalArgumentException("results.tsv has a line that is no result; delete it: " + line, e);
        }
    }

    synchronized void add(Workload workload, Candidate candidate, Metric metric, double value) {
        rows.computeIfAbsent(new Key(workload, candidate), first -> new TreeMap<>())
                .computeIfAbsent(metric, first -> new ArrayList<>())
                .add(value);
    }

    /** Records a failure in place of the rounds so far. */
    synchronized void fail(Workload workload, Candidate candidate) {
        rows.put(new Key(workload, candidate), new TreeMap<>());
    }

    synchronized boolean failed(Workload workload, Candidate candidate) {
        Map<Metric, List<Double>> row = rows.get(new Key(workload, candidate));
        return row != null && row.isEmpty();
    }

    synchronized boolean anyFailed() {
        return rows.values().stream().anyMatch(Map::isEmpty);
    }

    /** Replaces the rows that a finished run has measured again, and keeps the others. */
    synchronized void merge(Results newer) {
        rows.putAll(newer.rows);
    }

    /** The candidates that were measured or have failed. */
    synchronized List<Candidate> candidates(Workload workload) {
        return rows.keySet().stream()
                .filter(key -> key.workload == workload)
                .map(Key::candidate)
                .toList();
    }

    synchronized List<Double> rounds(Workload workload, Candidate candidate, Metric metric) {
        return List.copyOf(
                rows.getOrDefault(new Key(workload, candidate), Map.of()).getOrDefault(metric, List.of()));
    }

    /** The median of all rounds; empty if nothing was measured. */
    OptionalDouble median(Workload workload, Candidate candidate, Metric metric) {
        List<Double> sorted =
                rounds(workload, candidate, metric).stream().sorted().toList();
        int size = sorted.size();
        return size == 0
                ? OptionalDouble.empty()
                : OptionalDouble.of((sorted.get((size - 1) / 2) + sorted.get(size / 2)) / 2);
    }

    /** One line for each metric, with the rounds in their order. Separated by tabs. */
    synchronized List<String> lines() {
        List<String> lines = new ArrayList<>(List.of(HEADER));
        rows.forEach((key, metrics) -> {
            String start = key.workload + "\t" + key.candidate + "\t";
            if (metrics.isEmpty()) {
                lines.add(start + FAILED + "\t-");
            }
            metrics.forEach((metric, rounds) -> lines.add(start + metric + "\t"
                    + rounds.stream()
                            .map(value -> String.format(Locale.ROOT, "%.3f", value))
                            .collect(Collectors.joining(" "))));
        });
        return lines;
    }
}
