// SPDX-License-Identifier: Apache-2.0
/** Permits: a lock with several holders, made of one exclusive lock for each permit. Not exported. */
@NullMarked
package io.polylock.internal.permit;

import org.jspecify.annotations.NullMarked;
