// SPDX-License-Identifier: Apache-2.0
/**
 * A seeded simulation of several managers, through the public API and in virtual time.
 *
 * <p>A seed selects a {@link io.polylock.simulation.Setup}, the calls of each {@link io.polylock.simulation.Caller}, the faults of each
 * {@link io.polylock.simulation.Link} and the order of all threads. Three checks judge the run:
 * {@link io.polylock.simulation.SafetyCheck} after each step, {@link io.polylock.simulation.ProgressCheck} after each call, and
 * {@link io.polylock.simulation.EndCheck} after the faults have ended. They compare what the application sees with the
 * {@link io.polylock.simulation.Ledger} of the store, and take their limits from the manual, not from the engine.
 */
@NullMarked
package io.polylock.simulation;

import org.jspecify.annotations.NullMarked;
