// SPDX-License-Identifier: Apache-2.0
/**
 * Decides when a request gets a statement: alone, shared with others, or after a turn at its row. The rules for rows in demand and for
 * locked rows belong here. Knows no SQL.
 *
 * <h2>SQL statements without an answer</h2>
 *
 * <p>At the timeout the backend cancels a statement and closes its connection. A commit that was waiting for a synchronous standby has
 * the outcome {@code UNKNOWN}. Behind PgBouncer, and on MySQL and MariaDB, such a commit goes on waiting in the server. The backend
 * then holds back acquisitions, so that it has at most two sessions for each connection of its pool. Until the stall ends, it also
 * closes five connections a second, even in your own pool, to find a new primary.
 */
@NullMarked
package io.polylock.jdbc.internal.queue;

import org.jspecify.annotations.NullMarked;
