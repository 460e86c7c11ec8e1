// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.mysql.sql;

import static io.polylock.jdbc.internal.table.NamedParameters.valuesOf;

import io.polylock.jdbc.internal.table.GroupFormat;
import io.polylock.jdbc.internal.table.NamedParameters;
import io.polylock.spi.LockName;
import io.polylock.spi.LockRequest;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Collectors;

/**
 * The SQL for readers in the {@link GroupFormat}, by the rules of {@link MySqlStatements}. The entries are in the column {@code readers},
 * each before a blank. They count only while the owner is a group that has not expired, so no other statement needs that column. Immutable.
 *
 * <p>A statement edits the entries as a string, and cannot go through them. So it keeps those that have ended, and only raises {@code
 * expires} while other readers remain. {@link #compact} corrects both.
 *
 * <p>A statement for several readers is an INSERT, because an UPDATE changes a row only once. For a lock without a row, a renewal or a
 * release therefore leaves one that is free and has the token 0.
 */
public final class ReadStatements {

    /** The key of a release that has ended the group. */
    public static final long ENDED = 1;

    /** True if the last grant was to a group. */
    static final String GROUP = "SUBSTRING(owner, 9, 8) = ' shared '";

    /** The time until which a group holds back readers. */
    static final String MARK = "CAST(SUBSTRING(owner, 17) AS SIGNED)";

    /** What an INSERT adds to its count for each row that it changes. It adds less for any other. */
    public static final int COUNT_OF_A_CHANGE = 2;

    /** The assignments of an acquire, except the last one. */
    private static final String JOIN = """
            token = CASE WHEN $REFUSED THEN LEAST(token, LAST_INSERT_ID((1 << 62) | GREATEST(IF($GROUP, $MARK, expires) - $NOW, 0)))
            WHEN expires <= $NOW THEN LAST_INSERT_ID(GREATEST(token + 1, $NOW)) ELSE LAST_INSERT_ID(token) END,
            has_waiters = IF($REFUSED, has_waiters OR :waits, has_waiters AND expires > $NOW),
            label = IF($REFUSED, label, VALUES(label)),
            readers = CASE WHEN $REFUSED THEN readers
            WHEN expires <= $NOW THEN CONCAT(:owner, '=', LPAD($NOW + :ttl, 16, '0'), ' ') ELSE $RENEWED END,
            owner = IF($REFUSED OR expires > $NOW, owner, VALUES(owner)),
            """;

    private static final String PROLONG = "expires = IF($REFUSED, expires, GREATEST(expires + 1, VALUES(expires)))";

    /** A refusal is the same before and after each assignment, because a reader that has joined is a member. */
    private static final String REFUSED =
            "IF($GROUP, IF(expires > $NOW, ($MARK > $NOW OR LENGTH(readers) >= $FULL_LENGTH) AND $IS_NEW, $MARK > $NOW), expires > $NOW)";

    private final NamedParameters acquire;
    private final NamedParameters renew;
    private final NamedParameters release;
    private final NamedParameters holdBack;
    private final NamedParameters compact;
    private final RowsInsert acquireAll;
    private final RowsInsert renewAll;
    private final RowsInsert releaseAll;

    /** Creates the statements with a parser that replaces the placeholders of {@link MySqlStatements}. */
    ReadStatements(Function<String, NamedParameters> parser) {
        Function<String, NamedParameters> expanding = parser.compose(ReadStatements::expand);
        // VALUES(token) is the time, in few characters: the driver does not keep a statement of more than 4,096
        this.acquire = parser.apply("""
                INSERT INTO $TABLE (name, owner, label, token, expires, readers)
                VALUES (:name, :group, :label, LAST_INSERT_ID($NOW), IF($WRITABLE, $NOW + :ttl, 0), CONCAT(:owner, '=', LPAD($NOW + :ttl, 16, '0'), ' '))
                ON DUPLICATE KEY UPDATE
                """ + expand(JOIN + PROLONG).replace("$NOW", "VALUES(token)"));
        this.renew = expanding.apply("""
                UPDATE $TABLE SET expires = IF(LAST_INSERT_ID(IF($MEMBER, 1, 2)) = 2, expires, $LATER),
                readers = IF($MEMBER, $RENEWED, readers) WHERE $WRITABLE AND name = :name AND expires > $NOW""");
        this.release = expanding.apply("""
                UPDATE $TABLE SET expires = IF(LAST_INSERT_ID(IF($MEMBER, IF(LENGTH(readers) > $ENTRY_LENGTH, 4, 1), 2)) = 1, 0, expires),
                readers = IF($MEMBER, $OTHERS, readers) WHERE $WRITABLE AND name = :name AND expires > $NOW""");
        this.holdBack = expanding.apply("""
                UPDATE $TABLE SET owner = CONCAT(LEFT(owner, 16), GREATEST($MARK, $NOW + :ttl))
                WHERE $WRITABLE AND name = :name AND $GROUP""");
        this.compact = expanding.apply("""
                UPDATE $TABLE SET expires = LEAST(expires, :end), readers = :kept
                WHERE $WRITABLE AND name = :name AND token = :token AND readers = :seen""");
        // VALUES(readers) may be overwritten by the assignment of that column, so the last one recognizes the new entry
        // by its end
        this.acquireAll = RowsInsert.of(
                parser,
                "name, owner, label, has_waiters, token, expires, readers",
                "(:name, :group, :label, :waits, LAST_INSERT_ID($NOW), IF($WRITABLE, token + :ttl, 0),"
                        + " CONCAT(:owner, '=', LPAD(expires, 16, '0'), ' '))",
                expand(JOIN.replace("$REFUSED", REFUSED.replace("$IS_NEW", "TRUE"))
                                + PROLONG.replace(
                                        "$REFUSED",
                                        REFUSED.replace(
                                                "$IS_NEW", "NOT LOCATE(CONCAT('=', VALUES(expires)), readers)")))
                        .replace("LAST_INSERT_ID", "")
                        .replace(":owner", "LEFT(VALUES(readers), 32)")
                        .replace(":waits", "VALUES(has_waiters)")
                        .replace("$NOW + :ttl", "VALUES(expires)")
                        .replace("$NOW", "VALUES(token)"));
        // as an end, a TTL is long past
        this.renewAll = RowsInsert.of(
                parser,
                "name, owner, label, token, expires",
                "(:name, :owner, :label, ($WRITABLE) - 1, :ttl)",
                expand("""
                                expires = IF(expires > $NOW AND $MEMBER, GREATEST(expires + 1, $NOW + :ttl), expires),
                                readers = IF(expires > $NOW AND $MEMBER, $RENEWED, readers)""").replace(":owner", "VALUES(owner)").replace(":ttl", "VALUES(expires)"));
        this.releaseAll = RowsInsert.of(
                parser,
                "name, owner, label, token, expires",
                "(:name, :owner, :label, ($WRITABLE) - 1, IF(:bit, :bit, LEAST(0, LAST_INSERT_ID(1 << 60))))",
                expand("""
                                expires = IF(expires > $NOW AND $MEMBER, IF(LAST_INSERT_ID(LAST_INSERT_ID()
                                | (IF(LENGTH(readers) > $ENTRY_LENGTH, 3, 1) << VALUES(expires)))
                                AND LENGTH(readers) > $ENTRY_LENGTH, expires, 0), expires),
                                readers = IF($MEMBER, $OTHERS, readers)""").replace(":owner", "VALUES(owner)"));
    }

    /**
     * Starts or joins a group. The key is that of {@link MySqlStatements#acquire}. Its time is zero if the group has no room for another
     * entry.
     */
    public BoundSql acquire(LockRequest request, Interest interest) {
        return BoundSql.of(acquire, values(request, interest));
    }

    /**
     * Starts or joins groups in the order of the list. Changes nothing for a member if its group refuses new readers. The key is the time
     * of the statement.
     */
    public BoundSql acquireAll(List<LockRequest> requests, Function<LockName, Interest> interest) {
        return acquireAll.bind(requests.stream()
                .map(request -> values(request, interest.apply(request.name())))
                .toList());
    }

    /** Renews members in the order of the rows. The count is {@link #COUNT_OF_A_CHANGE} times their number only if all were renewed. */
    public BoundSql renewAll(Collection<LockRequest> requests) {
        return renewAll.bind(requests.stream()
                .sorted(MySqlStatements.ROW_ORDER)
                .map(request -> values(request, Interest.NONE))
                .toList());
    }

    /**
     * Releases members in the order of the list. The key has the bit 60, and two bits for each: the lower one if it was released, and the
     * higher one if other entries remain.
     *
     * @param rows the number of rows in the text, at most 30. The last request fills the rest, where it changes nothing more
     */
    public BoundSql releaseAll(List<LockRequest> requests, int rows) {
        List<Map<String, Object>> values = new ArrayList<>();
        for (int i = 0; i < rows; i++) {
            values.add(values(requests.get(Math.min(i, requests.size() - 1)), Interest.NONE));
            values.get(i).put("bit", 2 * i);
        }
        return releaseAll.bind(values);
    }

    /** The key is that of {@link MySqlStatements#renew}. */
    public BoundSql renew(LockRequest request) {
        return BoundSql.of(renew, valuesOf(request));
    }

    /** The key is {@link #ENDED}, 4 if other entries remain, or {@link MySqlStatements#OTHER_OWNER}. There is none if the lock is free. */
    public BoundSql release(LockRequest request) {
        return BoundSql.of(release, valuesOf(request));
    }

    /** Needs no column {@code readers}. */
    public BoundSql holdBack(LockRequest request) {
        return BoundSql.of(holdBack, valuesOf(request));
    }

    /**
     * Keeps only the members of a row that was read before, and ends the lock with the last of them. Changes nothing if the entries have
     * changed meanwhile, and never extends the lock, which may have been revoked.
     */
    public BoundSql compact(LockRow group) {
        String kept =
                group.members().stream().map(member -> member.entry() + " ").collect(Collectors.joining());
        return BoundSql.of(
                compact,
                Map.of(
                        "name", group.name(),
                        "token", group.token(),
                        "seen", group.readers(),
                        "kept", kept,
                        "end", group.endOfLastMember()));
    }

    private static Map<String, Object> values(LockRequest request, Interest interest) {
        Map<String, Object> values = valuesOf(request);
        values.put("group", request.owner().value().substring(0, 8) + " shared 0");
        values.put("label", GroupFormat.LABEL);
        values.put("waits", interest == Interest.WAITS ? 1 : 0);
        return values;
    }

    private static String expand(String sql) {
        return sql.replace("$REFUSED", REFUSED.replace("$IS_NEW", "$OWN_END <= $NOW"))
                .replace("$MEMBER", "($GROUP AND $OWN_END > $NOW)")
                .replace(
                        "$RENEWED", "CONCAT($OTHERS, :owner, '=', LPAD(GREATEST($OWN_END, $NOW + :ttl), 16, '0'), ' ')")
                // SPACE, because MariaDB may be set to treat an empty literal as null
                .replace("$OTHERS", "INSERT(readers, LOCATE(:owner, readers), $ENTRY_LENGTH, SPACE(0))")
                .replace(
                        "$OWN_END",
                        "IF(LOCATE(:owner, readers), CAST(SUBSTRING(readers, LOCATE(:owner, readers) + 33, 16) AS SIGNED), 0)")
                .replace("$ENTRY_LENGTH", Integer.toString(GroupFormat.ENTRY_LENGTH))
                .replace("$FULL_LENGTH", Integer.toString(GroupFormat.FULL_LENGTH))
                .replace("$GROUP", GROUP)
                .replace("$MARK", MARK);
    }
}
