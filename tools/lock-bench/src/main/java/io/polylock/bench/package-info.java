// SPDX-License-Identifier: Apache-2.0
/**
 * Compares the speed of lock implementations on real servers.
 *
 * <ul>
 *   <li>Libraries: {@code Candidate} and the implementations of {@code LockClient}.
 *   <li>Servers: {@code StoreType}, the implementations of {@code RunningStore}, and {@code DelayProxy}.
 *   <li>Measurements: {@code Workload}, {@code Loads}, {@code FirstCall} and {@code ServerCosts}.
 *   <li>Execution: {@code BenchmarkRun} gives each candidate a {@code Setup}, whose {@code Client} runs in its own JVM.
 *   <li>Rushes of virtual threads: {@code CrowdRun} measures each {@code CrowdLoad} as a {@code Crowd} and a {@code WaitingCrowd}.
 *   <li>Output: {@code Results}, {@code Report} with its {@code ResultTable}s, and {@code ChartWriter}.
 * </ul>
 */
@NullMarked
package io.polylock.bench;

import org.jspecify.annotations.NullMarked;
