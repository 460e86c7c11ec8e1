// SPDX-License-Identifier: Apache-2.0
/**
 * Decides when a request gets a statement: alone, shared with others, or after a turn at its row. The rules for rows in demand and for
 * locked rows belong here. Knows no SQL.
 */
@NullMarked
package io.polylock.jdbc.internal.queue;

import org.jspecify.annotations.NullMarked;
