// SPDX-License-Identifier: Apache-2.0
/** The settings and the cleanup of a lock table, for all databases. */
@NullMarked
package io.polylock.jdbc.internal.table;

import org.jspecify.annotations.NullMarked;
