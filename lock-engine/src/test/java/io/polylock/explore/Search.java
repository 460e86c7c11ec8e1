// SPDX-License-Identifier: Apache-2.0
package io.polylock.explore;

import java.util.List;

/** Decides which step a {@link Schedule} takes next. */
interface Search {

    /** The answer of {@link #choose} that ends the schedule. */
    int PRUNED = -1;

    /** The number of steps after which a schedule counts as endless. */
    int maxSteps();

    /** Returns the index of the option to take next, or {@link #PRUNED}. */
    int choose(List<String> options);

    /** Must be called after the chosen step, with the {@link AccessSet} of this step. */
    default void stepDone(long accessed) {}

    /** The choices that are needed to replay the current schedule. */
    default List<Integer> choices() {
        return List.of();
    }
}
