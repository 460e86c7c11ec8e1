// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.postgresql.sql;

import io.polylock.jdbc.internal.table.GroupFormat;
import io.polylock.spi.ReadLeases;
import java.util.concurrent.TimeUnit;

/**
 * The SQL for readers, by the rules of {@link LockSql}. The column {@code owner} contains the whole group in the {@link GroupFormat},
 * so each exclusive grant removes the readers and their mark.
 *
 * <p>A statement computes the new values only from the row that it has locked, because its snapshot may lack another reader. All its
 * parts use the time of its start, so that they agree on the members. A wait for the row therefore shortens a lease.
 *
 * <p>Statements lock their rows in the order of the names. Their arrays are in subqueries, because the server would otherwise plan each
 * execution anew for their lengths.
 */
public final class ReadSql {

    /** The length of {@code ID shared MARK} and the entries of a full group. */
    public static final int LONGEST_OWNER = 32 + GroupFormat.FULL_LENGTH;

    /** The start of the statement in microseconds. */
    static final String NOW = "(pg_catalog.date_part('epoch', pg_catalog.statement_timestamp()) * 1000000)::bigint";

    /** True if the last grant was to a group. Patterns need a deterministic collation. */
    private static final String GROUP =
            "pg_catalog.left(lock.owner, 32) COLLATE pg_catalog.\"C\" ~ '^[0-9a-f]{8} shared [0-9]{16}$'";

    /** The time until which readers are held back. Null if the last grant was exclusive. */
    static final String MARK = "CASE WHEN " + GROUP + " THEN pg_catalog.substr(lock.owner, 17, 16)::bigint END";

    /** The reader and the end of each member. */
    private static final String MEMBERS = """
            (SELECT pg_catalog.left(entry, 32) AS reader, pg_catalog.right(entry, 16)::bigint AS ends
             FROM pg_catalog.unnest(CASE WHEN $GROUP AND lock.expires_at > pg_catalog.statement_timestamp()
               THEN pg_catalog.string_to_array(pg_catalog.substr(lock.owner, 34) COLLATE pg_catalog."C", ' ') END) AS entry
             WHERE pg_catalog.right(entry, 16)::bigint > $NOW) AS members""";

    /** The seconds for which all readers in the text $READERS are refused. Null if one is not. Reads no members of an open group that has room. */
    private static final String REFUSAL = """
            CASE WHEN pg_catalog.octet_length(lock.owner) < $LONGEST_OWNER AND $MARK <= $NOW THEN NULL
                 WHEN $GROUP THEN (
              SELECT CASE WHEN pg_catalog.bool_or(pg_catalog.strpos($READERS COLLATE pg_catalog."C", reader) > 0) THEN NULL
                          WHEN $MARK > $NOW THEN $MARK - $NOW
                          WHEN pg_catalog.count(*) >= $MAX_READERS THEN $RETRY_WHEN_FULL END / 1000000::double precision
              FROM $MEMBERS)
            WHEN lock.owner IS NOT NULL AND lock.expires_at > pg_catalog.statement_timestamp()
            THEN pg_catalog.date_part('epoch', lock.expires_at) - pg_catalog.date_part('epoch', pg_catalog.statement_timestamp()) END""";

    /** The entries of the readers in a query, each after a blank. */
    private static final String ENTRIES =
            "pg_catalog.string_agg(' ' || reader || '=' || pg_catalog.lpad(ends::pg_catalog.text, 16, '0'), '')";

    private static final String CONNECTED_WAITERS = """
            array(SELECT waiter FROM pg_catalog.unnest(lock.waiters) AS waiter
                  WHERE NOT pg_catalog.pg_try_advisory_xact_lock_shared(%s))""".formatted(SqlFragments.advisoryLock("waiter"));

    /**
     * Lets readers start or join groups, as far as they have room. Parameters: names, owners, ttls, lockTimeout, for at most a full group.
     * Returns for each reader its subject and name; granted, token and remaining as {@link LockSql#ACQUIRE}; and signals: whether it has
     * started the group while clients wait. Returns no row for a reader that another one or a concurrent request has kept out. Writes
     * nothing for a refused reader.
     */
    public static final String ACQUIRE = expand("""
            WITH requested AS MATERIALIZED (
              SELECT each.name, each.owner AS reader, $NOW + each.ttl AS ends, found.token, found.remaining,
                     found.remaining IS NOT NULL OR coalesce(found.token, 0) >= $LAST_TOKEN AS refused
              FROM ROWS FROM (
                pg_catalog.unnest((SELECT :names::pg_catalog.text[])), pg_catalog.unnest((SELECT :owners::pg_catalog.text[])),
                pg_catalog.unnest((SELECT :ttls::bigint[]))) AS each (name, owner, ttl)
              LEFT JOIN LATERAL (
                SELECT token, $REFUSAL_OF_ONE AS remaining FROM $TABLE AS lock WHERE lock.name = each.name LIMIT 1) AS found ON true),
            granted AS (
              INSERT INTO $TABLE AS lock (name, owner, label, token, acquired_at, expires_at)
              SELECT name, pg_catalog.left(pg_catalog.min(reader), 8) || ' shared 0000000000000000' || $ENTRIES,
                     '$LABEL', $LEAST_TOKEN, pg_catalog.statement_timestamp(), $AS_TIME * pg_catalog.max(ends)
              FROM requested WHERE NOT refused AND (SELECT $SETTINGS) GROUP BY name ORDER BY name COLLATE pg_catalog."C"
              ON CONFLICT (name) DO UPDATE SET label = excluded.label, (owner, token, acquired_at, expires_at) = (
                SELECT CASE WHEN pg_catalog.bool_or(is_member) THEN pg_catalog.left(lock.owner, 32) || $ENTRIES ELSE excluded.owner END,
                       CASE WHEN pg_catalog.bool_or(is_member) THEN lock.token ELSE greatest(lock.token + 1, excluded.token) END,
                       CASE WHEN pg_catalog.bool_or(is_member) THEN lock.acquired_at ELSE excluded.acquired_at END,
                       $AS_TIME * pg_catalog.max(ends)
                FROM (SELECT reader, pg_catalog.max(ends) AS ends, pg_catalog.bool_or(is_member) AS is_member
                      FROM (SELECT reader, ends, true AS is_member FROM $MEMBERS
                            UNION ALL SELECT pg_catalog.left(entry, 32), pg_catalog.right(entry, 16)::bigint, false
                            FROM pg_catalog.unnest(pg_catalog.string_to_array(
                              pg_catalog.substr(excluded.owner, 34) COLLATE pg_catalog."C", ' ')) AS entry) AS entries
                      GROUP BY reader HAVING pg_catalog.bool_or(is_member) OR coalesce($MARK, 0) <= $NOW
                      ORDER BY 3 DESC, 1 LIMIT $MAX_READERS) AS admitted)
              WHERE $REFUSAL_OF_ALL IS NULL AND lock.token < $LAST_TOKEN
              RETURNING name, token, owner::pg_catalog.text COLLATE pg_catalog."C" AS owner, waiters IS NOT NULL AS has_waiters)
            SELECT reader || ' ' || requested.name AS subject, requested.name, NOT refused AS granted, remaining,
                   CASE WHEN refused THEN requested.token ELSE granted.token END AS token,
                   NOT refused AND has_waiters AND pg_catalog.left(owner, 8) = pg_catalog.left(reader, 8) AS signals
            FROM requested LEFT JOIN granted ON granted.name = requested.name
            WHERE refused OR pg_catalog.strpos(owner, reader) > 0
            """);

    /**
     * The TTLs are joined. An uncorrelated subquery inside that for the members would crash the server when it computes a second row anew
     * after a concurrent change.
     */
    private static final String CHANGE_BY = expand("""
            WITH requested AS MATERIALIZED (
              SELECT pg_catalog.jsonb_object(:keys::pg_catalog.text[], :ttls::pg_catalog.text[]) AS ttls),
            locked AS MATERIALIZED (
              SELECT name, owner, expires_at FROM requested, $TABLE AS lock
              WHERE name = ANY ($NAMES) AND $HELD AND (SELECT pg_catalog.bool_or($TTL IS NOT NULL) FROM $MEMBERS) AND (SELECT $SETTINGS)
              ORDER BY name COLLATE pg_catalog."C" $LOCKING),
            done AS (
              UPDATE $TABLE AS lock SET (owner, expires_at) = (
                SELECT CASE WHEN pg_catalog.count(*) > 0 OR $MARK > $NOW
                         THEN pg_catalog.left(lock.owner, 32) || coalesce($ENTRIES, '') END,
                       $AS_TIME * coalesce(pg_catalog.max(ends), $NOW)
                FROM (SELECT reader, greatest(ends, $NOW + $TTL) AS ends FROM $MEMBERS WHERE $TTL IS DISTINCT FROM 0) AS kept)
              FROM requested WHERE name = ANY (array(SELECT name FROM locked))
              RETURNING name, waiters IS NOT NULL AND expires_at <= pg_catalog.statement_timestamp() AS has_waiters)
            SELECT reader || ' ' || lock.name COLLATE pg_catalog."C" AS subject, true AS done, has_waiters, false AS only_releaser_waits
            FROM requested, locked AS lock JOIN done ON done.name = lock.name, LATERAL $MEMBERS WHERE $TTL IS NOT NULL
            UNION ALL SELECT '', false, false, false
            WHERE NOT EXISTS (SELECT FROM done) AND EXISTS (SELECT FROM $TABLE WHERE name = ANY ($NAMES) AND $HELD)
            """);

    /**
     * Renews members, and removes those whose TTL is 0. Parameters: names, keys, ttls, lockTimeout. Returns for each of them its key as
     * subject, and the columns of {@link LockSql#RELEASE}, where clients wait only if the group has ended. If there is none but a lock is
     * held, returns one row that is not done. A group that ends keeps its owner while readers are held back.
     */
    public static final String CHANGE = CHANGE_BY.replace("$LOCKING", "FOR UPDATE OF lock");

    /** As {@link #CHANGE}, but skips locked rows. */
    public static final String CHANGE_UNLOCKED = CHANGE_BY.replace("$LOCKING", "FOR UPDATE OF lock SKIP LOCKED");

    /** Raises the mark. Parameters: name, ttl, lockTimeout. The commit is not durable, because the writer repeats it. */
    public static final String HOLD_BACK = expand("""
            UPDATE $TABLE AS lock
            SET owner = pg_catalog.left(owner, 16) || pg_catalog.lpad(greatest($MARK, $NOW + :ttl)::pg_catalog.text, 16, '0')
                        || pg_catalog.substr(owner, 33)
            WHERE name = :name AND $GROUP AND $WAITER_SETTINGS
            RETURNING 1
            """);

    /**
     * Notifies all waiting clients and keeps their order. Parameters: name, lockTimeout. Removes disconnected ones unless the row is
     * locked, because each later group would send this statement for them.
     */
    public static final String NOTIFY_EACH = expand("""
            WITH removed AS (
              UPDATE $TABLE AS lock SET waiters = nullif($CONNECTED, '{}')
              WHERE name = ANY (array(
                SELECT name FROM $TABLE AS lock WHERE name = :name AND waiters <> $CONNECTED AND $WAITER_SETTINGS
                FOR UPDATE SKIP LOCKED)))
            SELECT pg_catalog.pg_notify('polylock_' || pg_catalog.split_part(waiter, ' ', 2), name)
            FROM $TABLE, pg_catalog.unnest(waiters) AS waiter WHERE name = :name
            """);

    /** As {@link LockSql#FIND_OWNERS}, for readers. */
    public static final String FIND_OWNERS = expand(LockSql.FIND_OWNERS_BY.replace(
            "$IS_OWNER", "EXISTS (SELECT FROM $MEMBERS WHERE reader = requested.owner)"));

    private ReadSql() {}

    private static String expand(String sql) {
        return sql.replace("$REFUSAL_OF_ONE", REFUSAL.replace("$READERS", "each.owner"))
                .replace("$REFUSAL_OF_ALL", REFUSAL.replace("$READERS", "excluded.owner"))
                .replace("$TTL", "(requested.ttls ->> (reader || ' ' || lock.name))::bigint")
                .replace("$NAMES", "array(SELECT pg_catalog.unnest(:names::pg_catalog.text[]))")
                .replace("$MEMBERS", MEMBERS)
                .replace("$ENTRIES", ENTRIES)
                .replace("$CONNECTED", CONNECTED_WAITERS)
                .replace("$GROUP", GROUP)
                .replace("$AS_TIME", "timestamp with time zone 'epoch' + interval '1 microsecond'")
                .replace("$LABEL", GroupFormat.LABEL)
                .replace("$LONGEST_OWNER", Integer.toString(LONGEST_OWNER))
                .replace("$MAX_READERS", Integer.toString(ReadLeases.MAX_READERS))
                .replace("$RETRY_WHEN_FULL", Long.toString(TimeUnit.MICROSECONDS.convert(ReadLeases.RETRY_WHEN_FULL)));
    }
}
