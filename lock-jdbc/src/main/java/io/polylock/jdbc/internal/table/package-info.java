// SPDX-License-Identifier: Apache-2.0
/**
 * What the lock tables of all databases have in common: settings, options of URLs, the format of readers, and the cleanup. The package of a
 * database implements the interfaces in {@link io.polylock.jdbc.internal.table.DatabaseParts}.
 */
@NullMarked
package io.polylock.jdbc.internal.table;

import org.jspecify.annotations.NullMarked;
