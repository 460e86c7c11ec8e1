// SPDX-License-Identifier: Apache-2.0
package io.polylock.bench;

import io.polylock.bench.Candidate.Role;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Writes the results as Markdown, in the tables of {@link ResultTable}. */
record Report(Results results) {

    private static final double TREND = 1.1;
    private static final String INTRODUCTION = """
            # Benchmark results

            Each figure is the median of the rounds. The first figure of a workload also shows their range, and an arrow if it rose or
            fell in every round, by more than a tenth in all: its JVM may not have been warm. A table shows failed calls if there were any.
            """;

    private record Column(String title, Workload workload, Metric metric, Detail detail) {}

    private enum Detail {
        MEDIAN,
        RANGE
    }

    List<String> lines() {
        List<String> lines = new ArrayList<>(INTRODUCTION.lines().toList());
        for (ResultTable table : ResultTable.ALL) {
            List<Candidate> candidates = table.parts().stream()
                    .flatMap(part -> results.candidates(part.workload()).stream())
                    .distinct()
                    .sorted()
                    .toList();
            if (!candidates.isEmpty()) {
                lines.addAll(List.of("", "## " + table.title(), "", table.description(), ""));
                lines.addAll(rows(table, candidates));
            }
        }
        return lines;
    }

    private List<String> rows(ResultTable table, List<Candidate> candidates) {
        List<Column> columns =
                table.parts().stream().flatMap(part -> columns(part).stream()).toList();
        List<String> lines = new ArrayList<>();
        lines.add(row("store", "candidate", columns.stream().map(Column::title)));
        lines.add("|---|---|" + "---:|".repeat(columns.size()));
        Set<StoreType> named = EnumSet.noneOf(StoreType.class);
        for (Candidate candidate : candidates) {
            lines.add(row(
                    named.add(candidate.store()) ? candidate.store().title() : "",
                    name(table, candidate),
                    columns.stream().map(column -> cell(column, candidate))));
        }
        return lines;
    }

    private List<Column> columns(ResultTable.Part part) {
        List<Column> columns = new ArrayList<>();
        for (Metric metric : Metric.values()) {
            if (isShown(part.workload(), metric)) {
                String label = columns.isEmpty() && !part.label().isEmpty() ? part.label() + ": " : "";
                Detail detail = columns.isEmpty() ? Detail.RANGE : Detail.MEDIAN;
                // The median would hide failures that only one round had.
                columns.add(new Column(
                        label + metric.title(),
                        part.workload(),
                        metric,
                        metric == Metric.FAILURES ? Detail.RANGE : detail));
            }
        }
        return columns;
    }

    private boolean isShown(Workload workload, Metric metric) {
        return results.candidates(workload).stream()
                .flatMap(candidate -> results.rounds(workload, candidate, metric).stream())
                .anyMatch(value -> metric != Metric.FAILURES || value > 0);
    }

    private String name(ResultTable table, Candidate candidate) {
        String name = candidate.role() == Role.POLYLOCK ? "**" + candidate.title() + "**" : candidate.title();
        boolean failed = table.parts().stream().anyMatch(part -> results.failed(part.workload(), candidate));
        return failed ? name + " (**failed**)" : name;
    }

    private static String row(String store, String candidate, Stream<String> cells) {
        return Stream.concat(Stream.of(store, candidate), cells).collect(Collectors.joining(" | ", "| ", " |"));
    }

    private String cell(Column column, Candidate candidate) {
        Metric metric = column.metric();
        List<Double> rounds = results.rounds(column.workload(), candidate, metric);
        if (rounds.isEmpty()) {
            return "";
        }
        String median = metric.format(
                results.median(column.workload(), candidate, metric).orElseThrow());
        String least = metric.format(Collections.min(rounds));
        String most = metric.format(Collections.max(rounds));
        return column.detail() == Detail.MEDIAN || least.equals(most)
                ? median
                : median + " (" + least + "–" + most + ")" + trend(rounds);
    }

    private static String trend(List<Double> rounds) {
        if (rounds.size() < 3 || Collections.max(rounds) <= TREND * Collections.min(rounds)) {
            return "";
        }
        List<Double> sorted = new ArrayList<>(new TreeSet<>(rounds));
        if (rounds.equals(sorted)) {
            return " ↑";
        }
        return rounds.equals(sorted.reversed()) ? " ↓" : "";
    }
}
