// SPDX-License-Identifier: Apache-2.0
/** The statements and the cleanup of the table {@code polylock_fence} in the database of the application. */
@NullMarked
package io.polylock.jdbc.internal.fence;

import org.jspecify.annotations.NullMarked;
