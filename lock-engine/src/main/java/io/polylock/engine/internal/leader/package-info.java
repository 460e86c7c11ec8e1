// SPDX-License-Identifier: Apache-2.0
/**
 * Leader election on top of a lock: when a candidate stands again, and when the task of a leader is interrupted. Not exported.
 */
@NullMarked
package io.polylock.engine.internal.leader;

import org.jspecify.annotations.NullMarked;
