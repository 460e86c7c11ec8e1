// SPDX-License-Identifier: Apache-2.0
/**
 * Locks of scheduled jobs, for ShedLock.
 *
 * <h2>Attributes</h2>
 *
 * <ul>
 *   <li>{@code name} is the lock's name, as in {@code locks.lock(name)}, with up to 255 characters.
 *   <li>{@code lockAtMostFor} is the longest time for which a run is protected. A longer run continues without the lock, and causes a
 *       warning. Choose it well above the longest run; it must exceed a round trip, and be at least 10 ms.
 *   <li>{@code lockAtLeastFor} keeps the job locked after a short run, so that a process whose clock is late does not repeat it.
 * </ul>
 *
 * <h2>With or without renewal</h2>
 *
 * <p>By default a lock has a TTL of 30 s and is renewed while the job runs, so a killed process blocks its job only briefly.
 * {@code new PolylockLockProvider(locks).withoutRenewal()} stores the lock for the whole {@code lockAtMostFor}, as the providers of
 * ShedLock do. Choose it if a second run does more harm than a late one.
 *
 * <table>
 *   <caption>With or without renewal</caption>
 *   <tr><th>event<th>by default, the job can run elsewhere<th>with {@code withoutRenewal()}
 *   <tr><td>the process is killed <td>after 30 s; after {@code lockAtLeastFor} if that is longer; after {@code lockAtMostFor} if that
 *       is shorter <td>after {@code lockAtMostFor}
 *   <tr><td>the store keeps its data but is away for more than 20 s <td>possibly as soon as the store is back, <b>although the first
 *       run continues</b> <td>when the run ends
 *   <tr><td>a run exceeds {@code lockAtMostFor} <td>at once if {@code lockAtMostFor} is at most 30 s; otherwise up to 30 s later
 *       <td>at once
 *   <tr><td>the application shuts down during a run <td>when the run ends; if it outlasts the close grace, as after a kill <td>the
 *       same
 *   <tr><td>the application shuts down after a run, within {@code lockAtLeastFor} <td>after {@code lockAtLeastFor} <td>the same
 *   <tr><td>the process is killed after a run, within {@code lockAtLeastFor} <td>after {@code lockAtLeastFor}, or up to 30 s later
 *       <td><b>after {@code lockAtMostFor}</b>, because no process is left to release the lock
 * </table>
 *
 * <p>If the store does not answer, the job does not run, and the scheduler receives a {@code LockBackendException}.
 *
 * <p>{@code LockExtender} and {@code KeepAliveLockProvider} work in both modes. An extension does not shorten the time for which the
 * store keeps the lock of a killed process.
 */
@NullMarked
package io.polylock.shedlock;

import org.jspecify.annotations.NullMarked;
