// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.mysql.sql;

import static io.polylock.jdbc.internal.table.NamedParameters.valuesOf;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.polylock.jdbc.internal.table.NamedParameters;
import io.polylock.spi.LockName;
import io.polylock.spi.LockRequest;
import io.polylock.spi.OwnerToken;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * The SQL of all operations, for MySQL and MariaDB alike. Thread-safe.
 *
 * <ul>
 *   <li>A lock is held while {@code expires} is in the future. Times are microseconds of UTC, so no time zone affects them. The server
 *       reads its clock once, at the start of a statement. A wait for the row therefore shortens a lease, which is safe, because the
 *       holder counts from before its request.
 *   <li>A write has no result rows. It passes its answer to {@code LAST_INSERT_ID}, and the server returns that as the generated key.
 *   <li>An assignment sees the earlier ones of its statement, unless MariaDB runs with SIMULTANEOUS_ASSIGNMENT. Their order gives the
 *       same result in both modes.
 * </ul>
 */
public final class MySqlStatements {

    /** Keys from this value on mean that another owner holds the lock. The rest is its remaining time. */
    public static final long CONTENDED = 1L << 62;

    /** The key of a renewal or a release that has found the lease of another owner. */
    public static final long OTHER_OWNER = 2;

    /** The key of a release for whose lock another client waits. */
    public static final long HELD_WITH_WAITERS = 3;

    /** True on a read-only server. */
    private static final String READ_ONLY = "(CONCAT(@@read_only) NOT IN ('0', 'OFF'))";

    /**
     * True, or an overflow error on a read-only server. Without it an administrator would get locks there, and
     * reads would answer from the old data of a replica or a former primary.
     */
    public static final String WRITABLE = "9223372036854775807 + " + READ_ONLY + " > 0";

    /** The order in which statements lock rows, so that two of them cannot deadlock. */
    public static final Comparator<LockRequest> ROW_ORDER =
            Comparator.comparing(request -> request.name().value());

    /** Longer than the column. */
    private static final String NO_OWNER = "-".repeat(33);

    private static final String NOW = "TIMESTAMPDIFF(MICROSECOND, TIMESTAMP '1970-01-01 00:00:00', UTC_TIMESTAMP(6))";
    private static final String IDLE = "GREATEST(expires, token) < " + NOW + " - ? AND IF(" + ReadStatements.GROUP
            + ", " + ReadStatements.MARK + ", 0) <= " + NOW;

    private final String table;
    private final String writable;
    private final NamedParameters acquire;
    private final NamedParameters handOver;
    private final NamedParameters renew;
    private final NamedParameters release;
    private final ReadStatements forReaders;

    // by the number of rows
    private final Map<Integer, String> acquireAll = new ConcurrentHashMap<>();
    private final Map<Integer, String> releaseAll = new ConcurrentHashMap<>();

    /**
     * Creates the statements of a table.
     *
     * @param table quoted, with its database
     * @param writable for writes: {@link #WRITABLE}, or a condition that is always true
     */
    public MySqlStatements(String table, String writable) {
        this.table = table;
        this.writable = writable;
        this.acquire = parse("""
                INSERT INTO $TABLE (name, owner, label, token, expires)
                VALUES (:name, :owner, :label, LAST_INSERT_ID($NOW), IF($WRITABLE, $NOW + :ttl, 0))
                ON DUPLICATE KEY UPDATE
                token = CASE WHEN expires <= $NOW THEN $NEXT WHEN owner = :owner THEN LAST_INSERT_ID(token)
                WHEN $GROUP THEN LEAST(token, LAST_INSERT_ID(3 << 61)) ELSE $BUSY END,
                has_waiters = IF(expires <= $NOW, 0, has_waiters OR (:waits AND owner <> :owner)),
                label = IF(expires <= $NOW, :label, label), owner = IF(expires <= $NOW, :owner, owner),
                expires = IF(expires <= $NOW OR owner = :owner, $LATER, expires)""".replace("$GROUP", ReadStatements.GROUP));
        this.handOver = parse("""
                UPDATE $TABLE SET token = CASE owner WHEN :giver THEN $NEXT WHEN :owner THEN LAST_INSERT_ID(token) ELSE $BUSY END,
                expires = CASE owner WHEN :giver THEN $NOW + :ttl WHEN :owner THEN $LATER ELSE expires END,
                label = IF(owner = :giver, :label, label), owner = IF(owner = :giver, :owner, owner)
                WHERE $WRITABLE AND name = :name AND expires > $NOW""");
        this.renew = parse("""
                UPDATE $TABLE SET expires = IF(LAST_INSERT_ID(IF(owner = :owner, 1, 2)) = 2, expires, $LATER)
                WHERE $WRITABLE AND name = :name AND expires > $NOW""");
        // stores 0 and not the time, because a renewal that has started before and waits for the row would restore the
        // lease
        this.release = parse("""
                UPDATE $TABLE SET expires = IF(LAST_INSERT_ID(IF(owner = :owner, IF(has_waiters, 3, 1), 2)) = 2, expires, 0)
                WHERE $WRITABLE AND name = :name AND expires > $NOW""");
        this.forReaders = new ReadStatements(this::parse);
    }

    public ReadStatements forReaders() {
        return forReaders;
    }

    /** The key is the fencing token, or at least {@link #CONTENDED}. The time of a group is endless. */
    public BoundSql acquire(LockRequest request, Interest interest) {
        Map<String, Object> values = valuesOf(request);
        values.put("waits", interest == Interest.WAITS ? 1 : 0);
        return BoundSql.of(acquire, values);
    }

    /** The key is that of {@link #acquire}, with the real time of a group. There is none if the lock is free. */
    public BoundSql handOver(OwnerToken giver, LockRequest heir) {
        Map<String, Object> values = valuesOf(heir);
        values.put("giver", giver.value());
        return BoundSql.of(handOver, values);
    }

    /** There is no key if the lock is free. */
    public BoundSql renew(LockRequest request) {
        return BoundSql.of(renew, valuesOf(request));
    }

    /** There is no key if the lock is free. */
    public BoundSql release(LockRequest request) {
        return BoundSql.of(release, valuesOf(request));
    }

    /**
     * Acquires those locks that are free, in the order of the list. The key is the time of the statement, which is also the token of each
     * lock. If a lock was held or has got a larger token, the key is that time plus {@link #CONTENDED}.
     *
     * @param rows the number of rows in the text. The last request fills the rest, where it changes nothing more
     */
    public BoundSql acquireAll(List<LockRequest> requests, int rows, Function<LockName, Interest> interest) {
        List<Object> values = new ArrayList<>();
        for (int i = 0; i < rows; i++) {
            LockRequest request = requests.get(Math.min(i, requests.size() - 1));
            int waits = interest.apply(request.name()) == Interest.WAITS ? 1 : 0;
            Collections.addAll(
                    values,
                    request.name().value(),
                    request.owner().value(),
                    request.label(),
                    waits,
                    request.ttlMicros());
        }
        return BoundSql.of(acquireAll.computeIfAbsent(rows, this::acquireAllText), values.stream());
    }

    /**
     * Releases leases in the order of the list. The key has two bits for each: the lower one if it was released, and the higher one if
     * another client waits for its lock.
     *
     * @param rows the number of rows in the text, at most 31. Rows with an owner that cannot exist fill the rest
     */
    public BoundSql releaseAll(List<LockRequest> requests, int rows) {
        List<Object> values = new ArrayList<>();
        for (int i = 0; i < rows; i++) {
            LockRequest request = requests.get(Math.min(i, requests.size() - 1));
            values.add(request.name().value());
            values.add(i < requests.size() ? request.owner().value() : NO_OWNER);
        }
        return BoundSql.of(releaseAll.computeIfAbsent(rows, this::releaseAllText), values.stream());
    }

    /** Renews leases in the {@link #ROW_ORDER}. The count is that of the renewed ones. */
    public BoundSql renewAll(Collection<LockRequest> requests) {
        return BoundSql.of(
                expand(
                        "UPDATE (SELECT CAST(? AS BINARY) n, CAST(? AS BINARY) o, ? ttl"
                                + " UNION ALL SELECT ?, ?, ?".repeat(requests.size() - 1)
                                + ") r STRAIGHT_JOIN $TABLE l FORCE INDEX (PRIMARY) ON l.name = r.n"
                                + " SET l.expires = GREATEST(l.expires + 1, $NOW + r.ttl) WHERE $WRITABLE AND l.owner = r.o AND l.expires > $NOW"),
                requests.stream()
                        .sorted(ROW_ORDER)
                        .flatMap(request -> Stream.<Object>of(
                                request.name().value(), request.owner().value(), request.ttlMicros())));
    }

    /** Ends a lease if it is still that of a row that was read before. The count is then 1. */
    public BoundSql revoke(LockRow lease) {
        return BoundSql.of(
                expand("UPDATE $TABLE SET expires = 0 WHERE $WRITABLE AND name = ? AND token = ? AND expires > $NOW"),
                Stream.of(lease.name(), lease.token()));
    }

    /** Reads {@link LockRow}s, and waits for no other transaction. */
    public BoundSql rows(Collection<String> names, LockRow.Columns columns) {
        return BoundSql.of(select(columns) + table + " WHERE " + WRITABLE + " AND " + nameIn(names), names.stream());
    }

    /** Reads those {@link LockRow}s that no other transaction has locked. */
    public BoundSql unlockedRows(Collection<String> names) {
        String query = select(LockRow.Columns.OF_LEASE) + table + " FORCE INDEX (PRIMARY) WHERE " + nameIn(names);
        return BoundSql.of(query + " FOR UPDATE SKIP LOCKED", names.stream());
    }

    /** Reads the {@link LockRow}s of held locks after a name. */
    public BoundSql heldRows(byte[] after, int limit, LockRow.Columns columns) {
        return new BoundSql(
                select(columns)
                        + expand(
                                "$TABLE WHERE " + WRITABLE + " AND name >= ? AND expires > $NOW ORDER BY name LIMIT ?"),
                List.of(successor(after), limit));
    }

    /** Reads the next names, and whether their rows are idle. A token or a mark that is ahead of the clock keeps its row. */
    public BoundSql idleness(String after, Duration unusedFor, int limit) {
        return new BoundSql(
                "SELECT name, " + IDLE + " FROM " + table + " WHERE name >= ? ORDER BY name LIMIT ?",
                List.of(TimeUnit.MICROSECONDS.convert(unusedFor), successor(after.getBytes(UTF_8)), limit));
    }

    /** Deletes those rows that are still idle. Only the syntax for several tables accepts the hint. */
    public BoundSql deleteIdle(Collection<String> names, Duration unusedFor) {
        String delete = expand("DELETE $TABLE FROM $TABLE FORCE INDEX (PRIMARY) WHERE $WRITABLE AND ");
        return BoundSql.of(
                delete + nameIn(names) + " AND " + IDLE,
                Stream.concat(names.stream(), Stream.of(TimeUnit.MICROSECONDS.convert(unusedFor))));
    }

    /** The rows have no blanks, because the driver does not keep a statement of more than 4,096 characters. */
    private String acquireAllText(int rows) {
        return expand("""
                INSERT INTO $TABLE (name, owner, label, has_waiters, token, expires)
                VALUES (?, ?, ?, ?, LAST_INSERT_ID($NOW), IF($WRITABLE, token + ?, 0))$ROWS
                ON DUPLICATE KEY UPDATE
                token = CASE WHEN $FREE THEN IF(token < $START, $START, LEAST(token + 1, $MARK))
                WHEN owner = VALUES(owner) AND token = $START THEN token ELSE LEAST(token, $MARK) END,
                has_waiters = IF($FREE, 0, has_waiters OR (VALUES(has_waiters) AND owner <> VALUES(owner))),
                label = IF($FREE, VALUES(label), label), owner = IF($FREE, VALUES(owner), owner),
                expires = IF($FREE, VALUES(expires), expires)""".replace("$ROWS", ",(?,?,?,?,$NOW,token+?)".repeat(rows - 1))
                .replace("$FREE", "expires <= $START")
                .replace("$MARK", "LAST_INSERT_ID((1 << 62) | $START)")
                .replace("$START", "VALUES(token)"));
    }

    /** The first row of the derived table clears the key, before any lease is released. */
    private String releaseAllText(int rows) {
        return expand("UPDATE (SELECT CAST(? AS BINARY) n, CAST(? AS BINARY) o, LAST_INSERT_ID(0) b"
                + IntStream.range(1, rows)
                        .mapToObj(i -> " UNION ALL SELECT ?, ?, " + 2 * i)
                        .collect(Collectors.joining())
                + ") r STRAIGHT_JOIN $TABLE l FORCE INDEX (PRIMARY) ON l.name = r.n"
                + " SET l.expires = LEAST(0, LAST_INSERT_ID(LAST_INSERT_ID() | (IF(l.has_waiters, 3, 1) << r.b)))"
                + " WHERE $WRITABLE AND l.owner = r.o AND l.expires > $NOW");
    }

    private static String select(LockRow.Columns columns) {
        return "SELECT name, owner, label, token, GREATEST(expires, 0), " + NOW
                + (columns == LockRow.Columns.WITH_READERS ? ", readers" : ", NULL") + ", has_waiters FROM ";
    }

    private static String nameIn(Collection<String> names) {
        return "name IN (?" + ", ?".repeat(names.size() - 1) + ")";
    }

    /** The smallest larger name. It is never empty, which MariaDB may be set to treat as null. */
    private static byte[] successor(byte[] name) {
        return Arrays.copyOf(name, name.length + 1);
    }

    /** The table comes last, because the name of a database may look like a parameter. */
    private NamedParameters parse(String sql) {
        NamedParameters parsed = NamedParameters.of(sql.replace("$NEXT", "LAST_INSERT_ID(GREATEST(token + 1, $NOW))")
                // keeps the token, and reports the remaining time
                .replace("$BUSY", "LEAST(token, LAST_INSERT_ID((1 << 62) | (expires - $NOW)))")
                // changes the row in any case, because a driver may drop the key of an unchanged one
                .replace("$LATER", "GREATEST(expires + 1, $NOW + :ttl)"));
        return new NamedParameters(expand(parsed.text()), parsed.names());
    }

    private String expand(String sql) {
        return sql.replace("$NOW", NOW).replace("$WRITABLE", writable).replace("$TABLE", table);
    }
}
