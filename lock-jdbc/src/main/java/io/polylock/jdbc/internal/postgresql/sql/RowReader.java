// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.postgresql.sql;

import io.polylock.jdbc.internal.table.GroupFormat;
import io.polylock.jdbc.internal.table.Holders;
import io.polylock.jdbc.internal.table.ReleaseResult;
import io.polylock.spi.Acquisition;
import io.polylock.spi.Fencing;
import io.polylock.spi.Holder;
import io.polylock.spi.Ownership;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.regex.Pattern;

/** Converts the rows that the statements return. */
public final class RowReader {

    private static final double MICROS_PER_SECOND = 1e6;
    private static final Pattern OWNER_TOKEN = Pattern.compile("[0-9a-f]{32}");

    private RowReader() {}

    /** The result of an acquire. Empty if the fencing token cannot grow any more. */
    public static Optional<Acquisition> acquisition(ResultSet row) throws SQLException {
        if (row.getBoolean("granted")) {
            return Optional.of(new Acquisition.Granted(OptionalLong.of(row.getLong("token"))));
        }
        double remaining = row.getDouble("remaining");
        return remaining <= 0 && row.getLong("token") >= Fencing.TOKEN_LIMIT - 1
                ? Optional.empty()
                : Optional.of(new Acquisition.Contended(remaining(remaining)));
    }

    /** The result of an exclusive acquire, which has no time if readers hold the lock. */
    public static Optional<Acquisition> exclusiveAcquisition(ResultSet row) throws SQLException {
        String holder = row.getString("holder");
        return acquisition(row)
                .map(answer -> answer instanceof Acquisition.Contended && holder != null && GroupFormat.isGroup(holder)
                        ? new Acquisition.Contended(Optional.empty())
                        : answer);
    }

    /** The result of the statement for a recently released lock. Empty if the row has an expired lease, which that statement keeps. */
    public static Optional<Acquisition> conclusiveAcquisition(ResultSet row) throws SQLException {
        return row.getBoolean("granted") || row.getDouble("remaining") > 0
                ? exclusiveAcquisition(row)
                : Optional.empty();
    }

    public static boolean hasForeignHolder(ResultSet row) throws SQLException {
        String holder = row.getString("holder");
        return holder != null
                && !OWNER_TOKEN.matcher(holder).matches()
                && !GroupFormat.isGroup(holder)
                && row.getDouble("remaining") > 0;
    }

    public static Ownership ownership(ResultSet row) throws SQLException {
        return row.getBoolean("done") ? Ownership.HELD : Ownership.OTHER_OWNER;
    }

    public static ReleaseResult releaseResult(ResultSet row) throws SQLException {
        if (!row.getBoolean("done")) {
            return ReleaseResult.OTHER_OWNER;
        }
        if (!row.getBoolean("has_waiters")) {
            return ReleaseResult.NOBODY_WAITS;
        }
        return row.getBoolean("only_releaser_waits") ? ReleaseResult.ONLY_RELEASER_WAITS : ReleaseResult.OTHERS_WAIT;
    }

    public static Holder holder(ResultSet row) throws SQLException {
        String owner = row.getString("owner");
        return new Holder(
                        row.getString("name"),
                        owner,
                        Optional.of(
                                GroupFormat.isGroup(owner)
                                        ? GroupFormat.label(owner, row.getLong("now"))
                                        : row.getString("label")),
                        remaining(row.getDouble("remaining")),
                        Holders.tokenIfValid(row.getLong("token")))
                .withAgeAt(row.getLong("now"));
    }

    /** Empty for a lease without an end, whose remaining seconds are infinite. */
    private static Optional<Duration> remaining(double seconds) {
        return Double.isInfinite(seconds)
                ? Optional.empty()
                : Optional.of(Duration.of(Math.max(0, Math.round(seconds * MICROS_PER_SECOND)), ChronoUnit.MICROS));
    }
}
