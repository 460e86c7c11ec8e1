// SPDX-License-Identifier: Apache-2.0
/**
 * A model checker for the lock manager. It runs a small scenario in every order in which its threads can take their steps.
 *
 * <p>A scenario creates managers on a simulated store, and threads that acquire and release locks. Only one thread runs at a time.
 * Where a thread waits or sends a request, the {@link io.polylock.explore.Schedule} chooses which thread continues, whether the
 * request fails and whether time passes. The {@link io.polylock.explore.Explorer} repeats the scenario until it has tried all choices
 * within the {@link io.polylock.explore.Bounds}. After each step, {@link io.polylock.explore.ScenarioRun} checks the invariants.
 *
 * <p>To add a scenario, pass a lambda to {@code Explorer.assertNoViolation}, as {@code LeaseExplorationTest} does. A failed test
 * prints the steps and the choices of the schedule. To run this schedule again, pass the same scenario, the same bounds and the
 * printed choices to {@code Explorer.replay}.
 */
package io.polylock.explore;
