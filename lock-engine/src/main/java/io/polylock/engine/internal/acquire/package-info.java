// SPDX-License-Identifier: Apache-2.0
/**
 * The steps of a call that waits for one lock. Blocking and asynchronous calls share them. Not exported.
 *
 * <p>A call takes this path:
 *
 * <ol>
 *   <li>Its {@code AcquireLoop} joins the queue of the lock, and asks the queue what to do next.
 *   <li>If it is to ask the store, {@code AcquireAttempt} sends a request with a new owner token, and returns a {@code PendingStep}.
 *   <li>A grant becomes a lease. After an unknown outcome an <em>undo</em> starts, which releases in the background what the store may
 *       have granted.
 *   <li>The loop reports the result to the queue, and returns its {@code Progress}: done, paused, or waiting for an answer. The
 *       caller's thread or a pool runs it again.
 *   <li>If the store has never answered this manager, {@code FirstConnection} lets a call that has timed out start again.
 * </ol>
 */
@NullMarked
package io.polylock.engine.internal.acquire;

import org.jspecify.annotations.NullMarked;
