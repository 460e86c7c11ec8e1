// SPDX-License-Identifier: Apache-2.0
package io.polylock.explore;

import java.util.List;

/**
 * A broken invariant and the schedule that led to it.
 *
 * @param message the invariant that does not hold
 * @param steps the steps of the schedule, as text
 * @param choices the choices of the schedule, for {@link Explorer#replay}
 */
record Violation(String message, List<String> steps, List<Integer> choices) {

    @Override
    public String toString() {
        return message + "\n      " + String.join("\n      ", steps) + "\n    choices " + choices;
    }
}
