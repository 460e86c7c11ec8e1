// SPDX-License-Identifier: Apache-2.0
/** Leader election on top of a lock. Not exported. */
@NullMarked
package io.polylock.internal.leader;

import org.jspecify.annotations.NullMarked;
