// SPDX-License-Identifier: Apache-2.0
package io.polylock.bench;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.OptionalDouble;

/** Computes from the CPU time of the server how much one of its cores could do if it did nothing else. */
record ServerCapacity(Plan plan, Results results) {

    private static final double MICROS_PER_SECOND = 1e6;

    /** The time between two renewals of a lease with the default TTL. */
    private static final double RENEWAL_INTERVAL_SECONDS = 10;

    /** A Markdown table with its explanation. Empty if the CPU time of no server was measured. */
    List<String> table() {
        List<String> rows = new ArrayList<>();
        for (Candidate candidate : Candidate.values()) {
            OptionalDouble locks = perCoreSecond(plan.lockCost(CostSize.NORMAL), candidate);
            if (locks.isPresent()) {
                OptionalDouble renewals = perCoreSecond(plan.renewalCost(CostSize.NORMAL), candidate);
                rows.add("| " + candidate.store().title() + ": " + candidate.title() + " | " + shown(locks, 1) + " | "
                        + shown(renewals, RENEWAL_INTERVAL_SECONDS) + " |");
            }
        }
        if (rows.isEmpty()) {
            return List.of();
        }
        List<String> lines = new ArrayList<>(List.of(
                "## What one server carries",
                "",
                "Each number is a limit by itself, if one core of the server is fully used for it. It is computed from the CPU"
                        + " time for each lock or renewal. Leases are renewed every 10 s.",
                "",
                "| | locks per second | renewed leases |",
                "|---|---:|---:|"));
        lines.addAll(rows);
        lines.add("");
        return lines;
    }

    private OptionalDouble perCoreSecond(Workload workload, Candidate candidate) {
        OptionalDouble micros = results.median(workload, candidate, Metric.SERVER_CPU);
        return micros.isPresent() && micros.getAsDouble() > 0
                ? OptionalDouble.of(MICROS_PER_SECOND / micros.getAsDouble())
                : OptionalDouble.empty();
    }

    private static String shown(OptionalDouble value, double factor) {
        return value.isPresent() ? String.format(Locale.ROOT, "%,.0f", value.getAsDouble() * factor) : "";
    }
}
