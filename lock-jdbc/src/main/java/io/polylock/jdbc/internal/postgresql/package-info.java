// SPDX-License-Identifier: Apache-2.0
/**
 * Runs the operations on PostgreSQL. Its URLs, sessions, errors, repetitions and notifications belong here, and the text of the statements
 * in {@code sql}.
 *
 * <h2>Sessions on PostgreSQL</h2>
 *
 * <p>Concurrent requests share a statement. If one of its rows stays locked for 75 ms, the server logs a lock timeout, and the backend
 * repeats the requests separately.
 *
 * <p>If a pool without autocommit lends a connection in a transaction that has written nothing, the backend commits it. It closes any
 * other connection with an open transaction, and takes another.
 *
 * <p>The backend closes its connections to a read-only server, so that new ones find the primary. In the application's pool, this can
 * delay other queries for 400 ms every few seconds.
 */
@NullMarked
package io.polylock.jdbc.internal.postgresql;

import org.jspecify.annotations.NullMarked;
