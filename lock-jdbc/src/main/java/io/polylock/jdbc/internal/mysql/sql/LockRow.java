// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.mysql.sql;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.polylock.jdbc.internal.table.GroupFormat;
import io.polylock.jdbc.internal.table.Holders;
import io.polylock.spi.Acquisition;
import io.polylock.spi.Holder;
import io.polylock.spi.LockRequest;
import io.polylock.spi.ReadLeases;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/**
 * A row of the lock table.
 *
 * @param now the time of the read, in the unit of {@code expires}
 * @param readers the entries of a group; empty unless the row was read {@link Columns#WITH_READERS}
 * @param interest whether a client has marked the row as waiting
 */
public record LockRow(
        String name,
        String owner,
        String label,
        long token,
        long expires,
        long now,
        String readers,
        Interest interest) {

    /** The columns that a query reads. */
    public enum Columns {
        /** The columns that each table has. */
        OF_LEASE,
        WITH_READERS;

        /** The columns that tell whether the owner of a request holds its lock. */
        public static Columns of(LockRequest request) {
            return request.isRead() ? WITH_READERS : OF_LEASE;
        }
    }

    /** Each request of a reader adds at least a microsecond to {@code expires}, which is not worth a statement. */
    private static final long TOLERATED_MICROS = 1_000;

    /** A longer lease was written by another program, and counts as endless. */
    private static final long LONGEST_MICROS = TimeUnit.DAYS.toMicros(100 * 365);

    public static LockRow read(ResultSet row) throws SQLException {
        return new LockRow(
                text(row, 1),
                text(row, 2),
                text(row, 3),
                row.getLong(4),
                row.getLong(5),
                row.getLong(6),
                text(row, 7),
                row.getInt(8) == 0 ? Interest.NONE : Interest.WAITS);
    }

    /** Decodes a binary column. Empty text for null. */
    public static String text(ResultSet row, int column) throws SQLException {
        byte[] bytes = row.getBytes(column);
        return bytes == null ? "" : new String(bytes, UTF_8);
    }

    /** Empty for an endless lease. */
    public static Optional<Duration> remaining(long micros) {
        return micros > LONGEST_MICROS
                ? Optional.empty()
                : Optional.of(Duration.of(Math.max(0, micros), ChronoUnit.MICROS));
    }

    /** Of the lease; positive if the lock is held. */
    public long remainingMicros() {
        return expires - now;
    }

    public boolean isHeld() {
        return expires > now;
    }

    /** Whether the owner of a request holds the lock in its mode. */
    public boolean isHeldBy(LockRequest request) {
        return request.isRead()
                ? endOf(request).isPresent()
                : isHeld() && owner.equals(request.owner().value());
    }

    /** The end of a reader. Empty if it is no member. */
    public Optional<Long> endOf(LockRequest reader) {
        int entry = isHeldByReaders() ? readers.indexOf(reader.owner().value()) : -1;
        return entry < 0
                ? Optional.empty()
                : GroupFormat.members(readers.substring(entry, entry + GroupFormat.ENTRY_LENGTH - 1), now).stream()
                        .findFirst()
                        .map(GroupFormat.Member::end);
    }

    /** Whether the last grant was to readers. */
    public boolean isGroup() {
        return GroupFormat.isGroup(owner);
    }

    private boolean isHeldByReaders() {
        return isHeld() && isGroup();
    }

    List<GroupFormat.Member> members() {
        return isHeldByReaders() ? GroupFormat.members(readers, now) : List.of();
    }

    /** Returns 0 if there is no member. */
    long endOfLastMember() {
        return members().stream().mapToLong(GroupFormat.Member::end).max().orElse(0);
    }

    /** Whether a group has entries that have ended, or outlasts its members. */
    public boolean needsCompaction() {
        return isHeldByReaders()
                && (members().size() * GroupFormat.ENTRY_LENGTH < readers.length()
                        || expires - endOfLastMember() > TOLERATED_MICROS);
    }

    /** The answer to a new reader. Empty if the row admits it. */
    public Optional<Acquisition> refusalOfReader() {
        long micros = isGroup() ? GroupFormat.mark(owner).orElse(0) - now : remainingMicros();
        if (micros > 0) {
            return Optional.of(new Acquisition.Contended(remaining(micros)));
        }
        return members().size() >= ReadLeases.MAX_READERS
                ? Optional.of(new Acquisition.Contended(Optional.of(ReadLeases.RETRY_WHEN_FULL)))
                : Optional.empty();
    }

    /** The answer to an exclusive request of another owner. */
    public Acquisition contended() {
        return new Acquisition.Contended(isGroup() ? Optional.empty() : remaining(remainingMicros()));
    }

    public Holder holder() {
        String shown = isGroup() ? GroupFormat.label(readers, now) : label;
        return new Holder(name, owner, Optional.of(shown), remaining(remainingMicros()), Holders.tokenIfValid(token))
                .withAgeAt(now);
    }

    /** Hides the owner token. */
    @Override
    public String toString() {
        return holder().toString();
    }
}
