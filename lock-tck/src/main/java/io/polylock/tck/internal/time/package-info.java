// SPDX-License-Identifier: Apache-2.0
/**
 * The clock and the threads of one rule, real or virtual. This package decides whether an observation came too late, and whether the
 * machine was stalled.
 */
@NullMarked
package io.polylock.tck.internal.time;

import org.jspecify.annotations.NullMarked;
