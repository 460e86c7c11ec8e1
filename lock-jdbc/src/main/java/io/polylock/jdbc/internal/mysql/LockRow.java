// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.mysql;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.polylock.jdbc.internal.table.Tokens;
import io.polylock.spi.Holder;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/**
 * A row of the lock table.
 *
 * @param remainingMicros of the lease; positive if the lock is held
 */
record LockRow(String name, String owner, String label, long token, long remainingMicros) {

    /** A longer lease was written by another program, and counts as endless. */
    private static final long LONGEST_MICROS = TimeUnit.DAYS.toMicros(100 * 365);

    static LockRow read(ResultSet row) throws SQLException {
        return new LockRow(text(row, 1), text(row, 2), text(row, 3), row.getLong(4), row.getLong(5));
    }

    /** Decodes a binary column. Empty text for null. */
    static String text(ResultSet row, int column) throws SQLException {
        byte[] bytes = row.getBytes(column);
        return bytes == null ? "" : new String(bytes, UTF_8);
    }

    /** Empty for an endless lease. */
    static Optional<Duration> remaining(long micros) {
        return micros > LONGEST_MICROS
                ? Optional.empty()
                : Optional.of(Duration.of(Math.max(0, micros), ChronoUnit.MICROS));
    }

    boolean isHeld() {
        return remainingMicros > 0;
    }

    Holder holder() {
        return new Holder(name, owner, Optional.of(label), remaining(remainingMicros), Tokens.ifValid(token));
    }

    /** Hides the owner token. */
    @Override
    public String toString() {
        return holder().toString();
    }
}
