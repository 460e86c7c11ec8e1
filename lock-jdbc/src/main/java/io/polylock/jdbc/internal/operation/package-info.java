// SPDX-License-Identifier: Apache-2.0
/**
 * Runs one operation on one connection within its deadline. {@link io.polylock.jdbc.internal.operation.Dialect} is what that needs
 * from a database.
 *
 * <p>An operation takes this path:
 *
 * <ol>
 *   <li>{@code OperationExecutor} takes a {@code ConnectionPermit}, which limits the sessions on the server, and selects the caller's
 *       thread or a worker.
 *   <li>{@code ConnectionTemplate} borrows a connection from the source that {@code ConnectionChoice} names. It borrows another if
 *       that one is broken, in a transaction or on a wrong host.
 *   <li>The {@code Dialect} runs the statement. {@code PendingOperation} records whether it was sent, which decides between "not
 *       applied" and "unknown" after a failure.
 *   <li>{@code BorrowedConnection} restores the connection's settings, and returns it to the pool.
 *   <li>If no answer comes by the deadline, the connection is closed. {@code AbandonedStatements} keeps the permit until the server
 *       has ended the statement.
 * </ol>
 */
@NullMarked
package io.polylock.jdbc.internal.operation;

import org.jspecify.annotations.NullMarked;
