// SPDX-License-Identifier: Apache-2.0
/**
 * The kinds of acquire calls: with and without a wait, blocking and asynchronous, for one lock and for several. Not exported.
 *
 * <p>A call of {@code acquireAll} takes this path:
 *
 * <ol>
 *   <li>{@code SeveralLocks} lets {@code Calls} check the arguments, and starts a {@code CallTime}, which all its locks share.
 *   <li>An {@code AcquireRound} asks for the locks in one round trip. The call keeps those before the first taken one, and releases
 *       the others.
 *   <li>{@code Calls} waits for that lock. It selects the steps: a {@code SingleAttempt} without a wait, and otherwise those of the
 *       package {@code acquire} or {@code permit}.
 *   <li>Further rounds follow until the call has all locks. After a failure it releases them.
 * </ol>
 *
 * <p>A call for one lock starts in {@link io.polylock.engine.internal.call.Calls}, and has only the third step.
 */
@NullMarked
package io.polylock.engine.internal.call;

import org.jspecify.annotations.NullMarked;
