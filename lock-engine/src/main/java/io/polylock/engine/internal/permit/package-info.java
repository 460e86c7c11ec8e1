// SPDX-License-Identifier: Apache-2.0
/**
 * Permits: a lock with several holders, made of one exclusive lock for each permit. The search for a free one and the order of the
 * waiting calls belong here. Not exported.
 */
@NullMarked
package io.polylock.engine.internal.permit;

import org.jspecify.annotations.NullMarked;
