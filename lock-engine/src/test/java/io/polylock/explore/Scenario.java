// SPDX-License-Identifier: Apache-2.0
package io.polylock.explore;

/** A small test case that the {@link Explorer} runs in every possible order of its steps. */
@FunctionalInterface
interface Scenario {

    /** Creates the managers, leases and threads of one run. Must do the same for every run, because a replay depends on it. */
    void arrange(ScenarioRun run) throws InterruptedException;
}
