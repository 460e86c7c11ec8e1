// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.postgresql.sql;

import io.polylock.spi.Deadline;

/**
 * The SQL of all operations. Each is one statement in its own transaction. {@link SqlFragments#expand} replaces the words
 * that begin with a dollar sign.
 *
 * <p>A lock is held while its row has an owner and its expiry time is in the future. The expiry time is computed from {@code
 * clock_timestamp()}, not from the start of the transaction.
 *
 * <p>Before a statement locks the row, it sets its {@code lock_timeout} and asks for a durable commit, both until its own end, so that
 * the settings of the session neither matter nor change.
 *
 * <p>An INSERT computes the expiry time after it has waited for the row. An UPDATE computes it before, and again only if the row was
 * changed meanwhile, so a long wait for a row that was merely locked shortens the lease. That is safe, because the holder counts its
 * validity from before the request.
 *
 * <p>The server prepares each node of a plan and each function in it before the first row, even those that are not reached. On an idle
 * server that is most of the time of a statement, so the statements of each lease are short. Some rewrite the lease of another owner
 * unchanged, because RETURNING covers only updated rows.
 *
 * <p>Each scan of the table has its own condition on the name. A join is not enough: the server keeps the plan that it made for a small
 * table, and that plan reads the whole index.
 */
public final class LockSql {

    /**
     * Acquires a lock. Parameters: name, owner, label, ttl, lockTimeout. Returns granted, token, remaining and holder: of the new lease, or
     * of the row that prevents it, because it is held or has the last token. Returns no row if a concurrent request acquired the lock during
     * this statement. Writes nothing if the lock is held: it reads the row before it locks it, and again afterwards.
     */
    public static final String ACQUIRE = """
            WITH held AS MATERIALIZED (
              SELECT token, owner, $REMAINING FROM $TABLE AS lock
              WHERE name = :name
                AND (owner <> :owner AND expires_at > pg_catalog.clock_timestamp() OR token >= $LAST_TOKEN)),
            granted AS (
              INSERT INTO $TABLE AS lock (name, owner, label, token, acquired_at, expires_at)
              SELECT :name, :owner, :label, $LEAST_TOKEN, pg_catalog.clock_timestamp(), $EXPIRY
              WHERE NOT EXISTS (SELECT FROM held) AND $SETTINGS
              ON CONFLICT (name) DO UPDATE
              SET owner = excluded.owner, label = excluded.label, acquired_at = pg_catalog.clock_timestamp(),
                  token = CASE WHEN lock.owner = excluded.owner AND lock.expires_at > pg_catalog.clock_timestamp()
                               THEN lock.token ELSE greatest(lock.token + 1, excluded.token) END,
                  expires_at = greatest(CASE WHEN lock.owner = excluded.owner THEN lock.expires_at END, $EXPIRY)
              WHERE (lock.owner IS NULL OR lock.owner = excluded.owner
                     OR lock.expires_at <= pg_catalog.clock_timestamp())
                AND lock.token < $LAST_TOKEN
              RETURNING token)
            SELECT true AS granted, token, NULL::double precision AS remaining, NULL AS holder FROM granted
            UNION ALL SELECT false, token, remaining, owner::pg_catalog.text FROM held
            """;

    /**
     * Acquires locks with different names, in the order of the names, so that two such statements cannot deadlock. Parameters: names,
     * owners, labels, ttls, lockTimeout. Returns the name as subject and the columns of {@link #ACQUIRE} for each lock that it has granted or
     * found held by another owner.
     */
    public static final String ACQUIRE_ALL = """
            WITH requested AS MATERIALIZED (
              SELECT each.*, (SELECT $REMAINING FROM $TABLE AS lock WHERE lock.name = each.name AND lock.owner <> each.owner
                                AND lock.expires_at > pg_catalog.clock_timestamp()) AS remaining
              FROM ROWS FROM (
                pg_catalog.unnest(:names::pg_catalog.text[]), pg_catalog.unnest(:owners::pg_catalog.text[]),
                pg_catalog.unnest(:labels::pg_catalog.text[]), pg_catalog.unnest(:ttls::bigint[]))
                AS each (name, owner, label, ttl)
              ORDER BY each.name COLLATE pg_catalog."C"),
            granted AS (
              INSERT INTO $TABLE AS lock (name, owner, label, token, acquired_at, expires_at)
              SELECT name, owner, label, $LEAST_TOKEN, pg_catalog.clock_timestamp(),
                     pg_catalog.clock_timestamp() + ttl * interval '1 microsecond'
              FROM requested WHERE remaining IS NULL AND (SELECT $SETTINGS)
              ON CONFLICT (name) DO UPDATE
              SET owner = excluded.owner, label = excluded.label, token = greatest(lock.token + 1, excluded.token),
                  acquired_at = excluded.acquired_at, expires_at = excluded.expires_at
              WHERE (lock.owner IS NULL OR lock.expires_at <= pg_catalog.clock_timestamp()) AND lock.token < $LAST_TOKEN
              RETURNING name, token)
            SELECT name AS subject, true AS granted, token, NULL::double precision AS remaining, NULL AS holder FROM granted
            UNION ALL SELECT name, false, 0, remaining, (SELECT lock.owner::pg_catalog.text FROM $TABLE AS lock WHERE lock.name = requested.name)
            FROM requested WHERE remaining IS NOT NULL
            """;

    /**
     * Acquires a lock that this client released last, in less time than {@link #ACQUIRE}. Parameters and columns are the same.
     * Needs a short lockTimeout, because a wait for the row shortens the lease. The result is final only if it is granted or has a remaining
     * time; otherwise {@link #ACQUIRE} must follow. Returns no row for the owner of the lease.
     */
    public static final String REACQUIRE = """
            UPDATE $TABLE AS lock
            SET owner = coalesce(owner, :owner),
                label = CASE WHEN owner IS NULL THEN :label ELSE label END,
                token = CASE WHEN owner IS NULL THEN greatest(lock.token + 1, $LEAST_TOKEN) ELSE token END,
                acquired_at = CASE WHEN owner IS NULL THEN pg_catalog.clock_timestamp() ELSE acquired_at END,
                expires_at = CASE WHEN owner IS NULL THEN $EXPIRY ELSE expires_at END
            WHERE name = :name AND owner IS DISTINCT FROM :owner AND token < $LAST_TOKEN AND $SETTINGS
            RETURNING owner = :owner AS granted, token, owner::pg_catalog.text AS holder, $REMAINING
            """;

    /**
     * Replaces the owner {@code giver}. Parameters: name, owner, label, ttl, giver, lockTimeout. Returns granted, token and remaining,
     * or no row if the lock is free.
     */
    public static final String HAND_OVER = """
            UPDATE $TABLE AS lock
            SET owner = CASE WHEN owner = :giver THEN :owner ELSE owner END,
                label = CASE WHEN owner = :giver THEN :label ELSE label END,
                token = CASE WHEN owner = :giver THEN greatest(lock.token + 1, $LEAST_TOKEN) ELSE token END,
                acquired_at = CASE WHEN owner = :giver THEN pg_catalog.clock_timestamp() ELSE acquired_at END,
                expires_at = CASE owner
                  WHEN :giver THEN $EXPIRY
                  WHEN :owner THEN greatest(expires_at, $EXPIRY)
                  ELSE expires_at END
            WHERE name = :name AND $HELD AND token < $LAST_TOKEN AND $SETTINGS
            RETURNING owner = :owner AS granted, token, $REMAINING
            """;

    /** Renews a lease. Parameters: name, owner, ttl, lockTimeout. Returns done, or no row if the lock is free. */
    public static final String RENEW = """
            UPDATE $TABLE AS lock
            SET expires_at = CASE WHEN owner = :owner THEN greatest(expires_at, $EXPIRY) ELSE expires_at END
            WHERE name = :name AND $HELD AND $SETTINGS
            RETURNING owner = :owner AS done
            """;

    /**
     * Releases a lock without a notification. Parameters: name, owner, releaser, lockTimeout. Returns done, has_waiters and
     * only_releaser_waits, or no row if the lock is free. Ends the lease in {@code expires_at} too, because other programs that share the
     * table may read only that column.
     */
    public static final String RELEASE = """
            UPDATE $TABLE AS lock
            SET owner = CASE WHEN owner <> :owner THEN owner END,
                expires_at = CASE WHEN owner = :owner THEN pg_catalog.clock_timestamp() ELSE expires_at END
            WHERE name = :name AND $HELD AND $SETTINGS
            RETURNING owner IS NULL AS done, waiters IS NOT NULL AS has_waiters,
                      waiters = ARRAY[:releaser::pg_catalog.text] AS only_releaser_waits
            """;

    /**
     * Releases several locks, and skips locked rows. Parameters: names, keys, releaser, lockTimeout. Returns the name as subject and the columns of
     * {@link #RELEASE} for each released lease.
     */
    public static final String RELEASE_ALL = """
            UPDATE $TABLE SET owner = NULL, expires_at = pg_catalog.clock_timestamp()
            WHERE name = ANY (array(
              SELECT name FROM $TABLE
              WHERE name = ANY (:names::pg_catalog.text[]) AND $LEASE_KEY = ANY (:keys::pg_catalog.text[]) AND $HELD AND (SELECT $SETTINGS)
              FOR UPDATE SKIP LOCKED))
            RETURNING name AS subject, true AS done, waiters IS NOT NULL AS has_waiters,
                      waiters = ARRAY[:releaser::pg_catalog.text] AS only_releaser_waits
            """;

    private static final String RENEW_WHERE = """
            WITH requested AS MATERIALIZED (
              SELECT pg_catalog.jsonb_object(:keys::pg_catalog.text[], :ttls::pg_catalog.text[]) AS ttls)
            UPDATE $TABLE SET expires_at = greatest(expires_at, pg_catalog.clock_timestamp() + $REQUESTED_TTL * interval '1 microsecond')
            WHERE $CONDITION
            RETURNING $LEASE_KEY
            """;

    /** The settings are in a subquery, so that they are applied once and not for each row. */
    private static final String RENEWABLE =
            "name = ANY (:names::pg_catalog.text[]) AND $REQUESTED_TTL IS NOT NULL AND $HELD AND (SELECT $SETTINGS)";

    /**
     * Renews several leases. If a row stays locked for longer than lockTimeout, none is renewed, and {@link #RENEW_UNLOCKED} must follow.
     * Parameters: names, keys, ttls, lockTimeout. Returns the {@linkplain SqlFragments#LEASE_KEY key} of each renewed lease.
     */
    public static final String RENEW_ALL = RENEW_WHERE.replace("$CONDITION", RENEWABLE);

    /** As {@link #RENEW_ALL}, but skips locked rows. Takes longer and writes more, because it locks each row before it changes it. */
    public static final String RENEW_UNLOCKED = RENEW_WHERE.replace(
            "$CONDITION", "name = ANY (array(SELECT name FROM $TABLE WHERE " + RENEWABLE + " FOR UPDATE SKIP LOCKED))");

    /**
     * Finds the owners of locks whose leases were not renewed. Parameters: names, owners. Returns same_owner for each, in their order: null
     * if the lock is free. A lease of the same owner has a locked row. {@code txid_current} fails on a standby, whose data may be outdated.
     * $IS_OWNER tells whether {@code requested.owner} holds the row {@code lock}.
     */
    static final String FIND_OWNERS_BY = """
            SELECT (SELECT $IS_OWNER FROM $TABLE AS lock
                    WHERE lock.name = requested.name AND lock.expires_at > pg_catalog.clock_timestamp()) AS same_owner
            FROM ROWS FROM (
              pg_catalog.unnest(:names::pg_catalog.text[]), pg_catalog.unnest(:owners::pg_catalog.text[]))
              WITH ORDINALITY AS requested (name, owner, position)
            WHERE pg_catalog.txid_current() > 0
            ORDER BY requested.position
            """;

    public static final String FIND_OWNERS = FIND_OWNERS_BY.replace("$IS_OWNER", "lock.owner = requested.owner");

    /** Reads the row of a held lock. Parameter: name. */
    public static final String INSPECT = "SELECT $HOLDER FROM $TABLE AS lock WHERE name = :name AND $HELD";

    /** Reads the rows of held locks, ordered by name. Parameters: after, limit. */
    public static final String LIST =
            "SELECT $HOLDER FROM $TABLE AS lock WHERE name > :after AND $HELD ORDER BY name LIMIT :limit";

    private static final String REVOKE_WITH = """
            WITH held AS MATERIALIZED (
              SELECT lock.* FROM $TABLE AS lock WHERE name = :name AND $HELD AND $SETTINGS
                AND pg_catalog.starts_with(lock.owner, :ownerHint) FOR UPDATE OF lock),
            done AS (
              UPDATE $TABLE AS lock
              SET owner = NULL, expires_at = pg_catalog.clock_timestamp(), waiters = $WAITERS
              FROM held WHERE lock.name = :name
              RETURNING lock.name, lock.waiters),
            notified AS (SELECT $NOTIFICATION FROM done WHERE waiters IS NOT NULL)
            SELECT $HOLDER, (SELECT pg_catalog.count(*) FROM notified) AS notified FROM held AS lock
            """;

    /**
     * Releases a lock whose owner begins with a text, and notifies the next waiting client. Parameters: name, ownerHint, releaser,
     * lockTimeout. Returns the columns of {@link #INSPECT} as they were before.
     */
    public static final String REVOKE_AND_NOTIFY =
            REVOKE_WITH.replace("$WAITERS", "$ROTATED_WAITERS").replace("$NOTIFICATION", "$NOTIFY");

    /** As {@link #REVOKE_AND_NOTIFY}, for a server that cannot notify. */
    public static final String REVOKE =
            REVOKE_WITH.replace("$WAITERS", "lock.waiters").replace("$NOTIFICATION", "NULL");

    /**
     * Registers a waiting client, also for a lock without a row. Parameters: name, waiter, lockTimeout. Returns held, and listening:
     * whether the connection that receives the notifications of this client leads to this server.
     */
    public static final String REGISTER = """
            INSERT INTO $TABLE AS lock (name, label, token, acquired_at, expires_at, waiters)
            SELECT :name, '', 0, pg_catalog.clock_timestamp(), pg_catalog.clock_timestamp(), ARRAY[:waiter]
            WHERE $WAITER_SETTINGS
            ON CONFLICT (name) DO UPDATE SET waiters = $WITHOUT_WAITER || :waiter::pg_catalog.text
            RETURNING $HELD AS held, NOT pg_catalog.pg_try_advisory_xact_lock_shared($OWN_ADVISORY_LOCK) AS listening
            """;

    /** Removes a waiting client. Parameters: name, waiter, lockTimeout. */
    public static final String UNREGISTER = """
            UPDATE $TABLE AS lock
            SET waiters = nullif($WITHOUT_WAITER, '{}')
            WHERE name = :name AND pg_catalog.cardinality($WITHOUT_WAITER) < pg_catalog.cardinality(waiters) AND $WAITER_SETTINGS
            RETURNING 1
            """;

    /** Moves a waiting client to the front. Parameters: name, waiter, lockTimeout. */
    public static final String MOVE_TO_FRONT = """
            UPDATE $TABLE AS lock SET waiters = :waiter::pg_catalog.text || $WITHOUT_WAITER
            WHERE name = :name AND :waiter::pg_catalog.text = ANY (waiters) AND $WAITER_SETTINGS
            RETURNING 1
            """;

    /** Notifies the next waiting client if the lock is free. Parameters: name, releaser, lockTimeout. */
    public static final String NOTIFY_NEXT = """
            WITH done AS (
              UPDATE $TABLE AS lock SET waiters = $ROTATED_WAITERS
              WHERE name = :name AND waiters IS NOT NULL AND NOT ($HELD) AND $WAITER_SETTINGS
              RETURNING name, waiters)
            SELECT $NOTIFY FROM done WHERE waiters IS NOT NULL
            """;

    /**
     * Deletes idle rows among the next ones by name. Keeps rows with a token that is ahead of the clock, because a new row would get a
     * smaller one, and rows that hold back readers. Parameters: after, limit, retention, lockTimeout. Returns read, last (the last name) and deleted.
     */
    public static final String DELETE_IDLE = """
            WITH past AS MATERIALIZED (
              SELECT pg_catalog.clock_timestamp() - :retention * interval '1 microsecond' AS moment WHERE $SETTINGS),
            batch AS MATERIALIZED (
              SELECT name FROM $TABLE WHERE name > :after ORDER BY name LIMIT :limit),
            idle AS MATERIALIZED (
              SELECT lock.name FROM past, $TABLE AS lock
              WHERE lock.name = ANY (array(SELECT name FROM batch))
                AND lock.expires_at < past.moment AND lock.token < extract(epoch FROM past.moment) * 1000000
                AND coalesce($MARK, 0) <= $NOW
              FOR UPDATE OF lock SKIP LOCKED),
            done AS (
              DELETE FROM $TABLE WHERE name = ANY (array(SELECT name FROM idle))
              RETURNING 1)
            SELECT (SELECT pg_catalog.count(*) FROM batch) AS read, (SELECT pg_catalog.max(name) FROM batch) AS last,
                   (SELECT pg_catalog.count(*) FROM done) AS deleted
            """;

    private LockSql() {}

    /** The {@code lock_timeout} for a request. Shorter than its remaining time, so that the statement ends before its client gives up. */
    public static String lockTimeout(Deadline deadline) {
        return Math.max(1, deadline.remainingMillis() * 3L / 4) + "ms";
    }
}
