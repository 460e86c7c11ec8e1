// SPDX-License-Identifier: Apache-2.0
/**
 * Runs one operation on one connection within its deadline. Permits, validation, the choice of the thread, and statements without an
 * answer belong here. {@link io.polylock.jdbc.internal.operation.Dialect} is what this needs from a database.
 */
@NullMarked
package io.polylock.jdbc.internal.operation;

import org.jspecify.annotations.NullMarked;
