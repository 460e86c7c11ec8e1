// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.operation;

import java.time.Duration;

/**
 * A statement that the server is running.
 *
 * @param session as {@link Dialect#session} reports it
 * @param leastAge the statement has run for at least this time
 * @param mostAge and for at most this time
 */
public record RunningStatement(long session, String text, Duration leastAge, Duration mostAge) {}
