// SPDX-License-Identifier: Apache-2.0
package io.polylock.bench;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;

/** Chooses the charts to draw. */
record ResultCharts(Plan plan, Results results, Path directory) {

    void draw() throws IOException {
        ChartWriter chartWriter = new ChartWriter(results, directory);
        for (StoreType storeType : StoreType.values()) {
            chartWriter.bars(
                    "uncontended-" + storeType + ".svg",
                    "Acquiring and releasing an uncontended lock on " + storeType.title() + ": p50 in microseconds",
                    plan.interleaved(),
                    storeType,
                    Metric.P50);
            chartWriter.bars(
                    "contended-" + storeType + ".svg",
                    "16 threads compete for one lock on " + storeType.title() + ": grants per second",
                    plan.contended(1, 16),
                    storeType,
                    Metric.GRANTS);
            chartWriter.bars(
                    "longest-wait-" + storeType + ".svg",
                    "4 JVMs of 8 threads compete for one lock on " + storeType.title()
                            + ": longest wait in milliseconds",
                    plan.contended(4, 8),
                    storeType,
                    Metric.LONGEST_WAIT);
        }
        for (Scaling scaling : Scaling.values()) {
            chartWriter.lines(
                    "scaling-" + scaling.name().toLowerCase(Locale.ROOT) + ".svg",
                    scaling.metric() == Metric.P50
                            ? "Acquiring and releasing a lock: p50 in microseconds"
                            : "Grants per second",
                    scaling.unit(),
                    scaling.candidates().stream()
                            .map(candidate -> new ChartWriter.Line(candidate, points(scaling, candidate)))
                            .toList());
        }
    }

    private List<ChartWriter.Point> points(Scaling scaling, Candidate candidate) {
        return scaling.sizes().stream()
                .flatMap(size -> results.median(scaling.workload(size), candidate, scaling.metric()).stream()
                        .mapToObj(value -> new ChartWriter.Point(size, value)))
                .toList();
    }
}
