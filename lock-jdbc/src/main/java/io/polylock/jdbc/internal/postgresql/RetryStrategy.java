// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.postgresql;

import java.util.Map;
import java.util.Optional;

/** Ways to repeat a statement that the server rolled back. Each is tried once. */
enum RetryStrategy {
    /** Repeats the statement unchanged, after a serialization failure or a deadlock. */
    UNCHANGED(""),
    /** For a session that is read-only by default. */
    READ_WRITE("SET TRANSACTION READ WRITE"),
    /** For a session in which the application has set a role without privileges on the table. */
    LOGIN_ROLE("SET LOCAL ROLE NONE"),
    /** Repeats the statement without its notification, because the notification queue of the server is full. */
    WITHOUT_NOTIFICATION("");

    private static final Map<String, RetryStrategy> BY_SQL_STATE = Map.of(
            "40001", UNCHANGED,
            "40P01", UNCHANGED,
            "25006", READ_WRITE,
            "42501", LOGIN_ROLE,
            "54000", WITHOUT_NOTIFICATION);

    private final String setting;

    RetryStrategy(String setting) {
        this.setting = setting;
    }

    /** The command at the beginning of the new transaction. May be empty. */
    String setting() {
        return setting;
    }

    /** The strategy for an error. Empty if the error would occur again, or may have broken the connection. */
    static Optional<RetryStrategy> after(Throwable failure) {
        return PostgresErrors.reportedError(failure).map(error -> BY_SQL_STATE.get(error.getSQLState()));
    }
}
