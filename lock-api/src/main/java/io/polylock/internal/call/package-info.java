// SPDX-License-Identifier: Apache-2.0
/**
 * The kinds of acquire calls: with and without a wait, blocking and asynchronous, for one lock and for several. A new method that
 * acquires locks starts in {@link io.polylock.internal.call.Calls}. Not exported.
 */
@NullMarked
package io.polylock.internal.call;

import org.jspecify.annotations.NullMarked;
