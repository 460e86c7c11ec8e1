// SPDX-License-Identifier: Apache-2.0
/**
 * The table {@code polylock_fence} in the database of the application. Its statements for each product and its cleanup belong here. It
 * uses the connections of the application, and no backend.
 */
@NullMarked
package io.polylock.jdbc.internal.fence;

import org.jspecify.annotations.NullMarked;
