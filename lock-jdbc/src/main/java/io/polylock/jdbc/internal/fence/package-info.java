// SPDX-License-Identifier: Apache-2.0
/**
 * The table {@code polylock_fence} in the database of the application. Its statements for each product and its cleanup belong here. It
 * uses the connections of the application, and no backend.
 *
 * <h2>The rows of the fence</h2>
 *
 * <table>
 *   <caption>The rows of the fence</caption>
 *   <tr><th>step<th>PostgreSQL<th>MySQL and MariaDB
 *   <tr><td>claim, in auto-commit <td>an upsert that raises the token, with {@code synchronous_commit = off} <td>an upsert that raises
 *       the token
 *   <tr><td>a claim that has raised nothing, on MySQL also one of a new row <td>{@code SELECT … FOR SHARE}
 *       <td>{@code SELECT … FOR UPDATE}
 *   <tr><td>confirmation <td>an upsert that writes the row and returns its token; after 100 confirmations of a lease
 *       {@code SELECT … FOR SHARE} <td>{@code UPDATE … SET claims = claims + 1 WHERE name = ? AND token = ?}
 *   <tr><td>confirmation of an inner transaction <td>{@code SELECT … FOR SHARE} <td>as any other; with
 *       {@code innodb_snapshot_isolation} and without Galera {@code SELECT … FOR UPDATE}
 * </table>
 *
 * <p>A statement has at most 500 rows, in the order of their names. A claim that conflicts with a commit, under snapshot isolation or
 * in a cluster, is repeated until the end of its wait. If a crash of PostgreSQL loses a claim, the confirmation refuses its holder.
 *
 * <p>A row is kept for the remaining time of its lease plus one hour. That outlasts all older leases, unless their TTL is over an hour
 * longer. Every 15 minutes, a claim deletes up to 500 old rows on its own connection, and the following claims delete the rest. An
 * hour after its first claim, a lease that is still held creates its row again when it confirms.
 *
 * <p>On MySQL and MariaDB, a small {@code innodb_lock_wait_timeout} ends the wait for a row earlier. MySQL's driver opens a second
 * connection to cancel that wait.
 */
@NullMarked
package io.polylock.jdbc.internal.fence;

import org.jspecify.annotations.NullMarked;
