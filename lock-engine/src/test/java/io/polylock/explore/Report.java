// SPDX-License-Identifier: Apache-2.0
package io.polylock.explore;

import java.time.Duration;
import java.util.Locale;
import java.util.Optional;

/**
 * The result of an exploration.
 *
 * @param bounds the bounds of the exploration
 * @param schedules how many schedules ran to their end
 * @param pruned how many schedules were stopped because an equivalent one had been explored
 * @param steps the number of steps in all schedules
 * @param complete whether all schedules within the bounds were explored
 * @param duration how long the exploration took
 * @param violation the violation with the fewest steps, if any was found
 */
record Report(
        Bounds bounds,
        long schedules,
        long pruned,
        long steps,
        boolean complete,
        Duration duration,
        Optional<Violation> violation) {

    String summary(String scenario) {
        return String.format(
                Locale.ROOT,
                "%-52s %9d schedules %9d pruned %11d steps %7d ms  %s, %s",
                scenario,
                schedules,
                pruned,
                steps,
                duration.toMillis(),
                bounds,
                violation.isPresent() ? "VIOLATED" : complete ? "complete" : "NOT COMPLETE");
    }
}
