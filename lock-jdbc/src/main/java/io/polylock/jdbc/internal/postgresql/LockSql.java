// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.postgresql;

import io.polylock.jdbc.internal.table.LockTable;
import io.polylock.spi.Deadline;
import io.polylock.spi.Fencing;

/**
 * The SQL of all operations. Each is one statement in its own transaction. Immutable.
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
final class LockSql {

    /** The largest fencing token. A string, because {@code %d} would use the digits of the default locale. */
    static final String LAST_TOKEN = Long.toString(Fencing.TOKEN_LIMIT - 1);

    private final String table;

    LockSql(LockTable table) {
        this.table = table.quoted();
    }

    /**
     * Acquires a lock. Parameters: name, owner, label, ttl, lockTimeout. Returns granted, token, remaining and holder: of the new lease, or
     * of the row that prevents it, because it is held or has the last token. Returns no row if a concurrent request acquired the lock during
     * this statement. Writes nothing if the lock is held: it reads the row before it locks it, and again afterwards.
     */
    String acquire() {
        return """
                WITH held AS MATERIALIZED (
                  SELECT token, owner, %3$s FROM %1$s AS lock
                  WHERE name = :name
                    AND (owner <> :owner AND expires_at > pg_catalog.clock_timestamp() OR token >= %4$s)),
                granted AS (
                  INSERT INTO %1$s AS lock (name, owner, label, token, acquired_at, expires_at)
                  SELECT :name, :owner, :label, %2$s, pg_catalog.clock_timestamp(),
                         pg_catalog.clock_timestamp() + :ttl * interval '1 microsecond'
                  WHERE NOT EXISTS (SELECT FROM held) AND %5$s
                  ON CONFLICT (name) DO UPDATE
                  SET owner = excluded.owner, label = excluded.label, acquired_at = pg_catalog.clock_timestamp(),
                      token = CASE WHEN lock.owner = excluded.owner AND lock.expires_at > pg_catalog.clock_timestamp()
                                   THEN lock.token ELSE greatest(lock.token + 1, excluded.token) END,
                      expires_at = greatest(CASE WHEN lock.owner = excluded.owner THEN lock.expires_at END,
                                            pg_catalog.clock_timestamp() + :ttl * interval '1 microsecond')
                  WHERE (lock.owner IS NULL OR lock.owner = excluded.owner
                         OR lock.expires_at <= pg_catalog.clock_timestamp())
                    AND lock.token < %4$s
                  RETURNING token)
                SELECT true AS granted, token, NULL::double precision AS remaining, NULL AS holder FROM granted
                UNION ALL SELECT false, token, remaining, owner::pg_catalog.text FROM held
                """
                .formatted(
                        table,
                        SqlFragments.NOW_AS_TOKEN,
                        SqlFragments.remaining("lock"),
                        LAST_TOKEN,
                        SqlFragments.SETTINGS);
    }

    /**
     * Acquires locks with different names, in the order of the names, so that two such statements cannot deadlock. Parameters: names,
     * owners, labels, ttls, lockTimeout. Returns the name as subject and the columns of {@link #acquire} for each lock that it has granted or
     * found held by another owner.
     */
    String acquireAll() {
        return """
                WITH requested AS MATERIALIZED (
                  SELECT each.*, (SELECT %3$s FROM %1$s AS lock WHERE lock.name = each.name AND lock.owner <> each.owner
                                    AND lock.expires_at > pg_catalog.clock_timestamp()) AS remaining
                  FROM ROWS FROM (
                    pg_catalog.unnest(:names::pg_catalog.text[]), pg_catalog.unnest(:owners::pg_catalog.text[]),
                    pg_catalog.unnest(:labels::pg_catalog.text[]), pg_catalog.unnest(:ttls::bigint[]))
                    AS each (name, owner, label, ttl)
                  ORDER BY each.name COLLATE pg_catalog."C"),
                granted AS (
                  INSERT INTO %1$s AS lock (name, owner, label, token, acquired_at, expires_at)
                  SELECT name, owner, label, %2$s, pg_catalog.clock_timestamp(),
                         pg_catalog.clock_timestamp() + ttl * interval '1 microsecond'
                  FROM requested WHERE remaining IS NULL AND (SELECT %5$s)
                  ON CONFLICT (name) DO UPDATE
                  SET owner = excluded.owner, label = excluded.label, token = greatest(lock.token + 1, excluded.token),
                      acquired_at = excluded.acquired_at, expires_at = excluded.expires_at
                  WHERE (lock.owner IS NULL OR lock.expires_at <= pg_catalog.clock_timestamp()) AND lock.token < %4$s
                  RETURNING name, token)
                SELECT name AS subject, true AS granted, token, NULL::double precision AS remaining, NULL AS holder FROM granted
                UNION ALL SELECT name, false, 0, remaining, (SELECT lock.owner::pg_catalog.text FROM %1$s AS lock WHERE lock.name = requested.name)
                FROM requested WHERE remaining IS NOT NULL
                """
                .formatted(
                        table,
                        SqlFragments.NOW_AS_TOKEN,
                        SqlFragments.remaining("lock"),
                        LAST_TOKEN,
                        SqlFragments.SETTINGS);
    }

    /**
     * Acquires a lock that this client released last, in less time than {@link #acquire}. Parameters and columns are the same.
     * Needs a short lockTimeout, because a wait for the row shortens the lease. The result is final only if it is granted or has a remaining
     * time; otherwise {@link #acquire} must follow. Returns no row for the owner of the lease.
     */
    String reacquire() {
        return """
                UPDATE %1$s AS lock
                SET owner = coalesce(owner, :owner),
                    label = CASE WHEN owner IS NULL THEN :label ELSE label END,
                    token = CASE WHEN owner IS NULL THEN greatest(lock.token + 1, %2$s) ELSE token END,
                    acquired_at = CASE WHEN owner IS NULL THEN pg_catalog.clock_timestamp() ELSE acquired_at END,
                    expires_at = CASE WHEN owner IS NULL
                      THEN pg_catalog.clock_timestamp() + :ttl * interval '1 microsecond' ELSE expires_at END
                WHERE name = :name AND owner IS DISTINCT FROM :owner AND token < %4$s AND %5$s
                RETURNING owner = :owner AS granted, token, owner::pg_catalog.text AS holder, %3$s
                """
                .formatted(
                        table,
                        SqlFragments.NOW_AS_TOKEN,
                        SqlFragments.remaining("lock"),
                        LAST_TOKEN,
                        SqlFragments.SETTINGS);
    }

    /**
     * Replaces the owner {@code giver}. Parameters: name, owner, label, ttl, giver, lockTimeout. Returns granted, token and remaining,
     * or no row if the lock is free.
     */
    String handOver() {
        return """
                UPDATE %1$s AS lock
                SET owner = CASE WHEN owner = :giver THEN :owner ELSE owner END,
                    label = CASE WHEN owner = :giver THEN :label ELSE label END,
                    token = CASE WHEN owner = :giver THEN greatest(lock.token + 1, %2$s) ELSE token END,
                    acquired_at = CASE WHEN owner = :giver THEN pg_catalog.clock_timestamp() ELSE acquired_at END,
                    expires_at = CASE owner
                      WHEN :giver THEN pg_catalog.clock_timestamp() + :ttl * interval '1 microsecond'
                      WHEN :owner THEN greatest(expires_at, pg_catalog.clock_timestamp() + :ttl * interval '1 microsecond')
                      ELSE expires_at END
                WHERE name = :name AND %6$s AND token < %4$s AND %5$s
                RETURNING owner = :owner AS granted, token, %3$s
                """
                .formatted(
                        table,
                        SqlFragments.NOW_AS_TOKEN,
                        SqlFragments.remaining("lock"),
                        LAST_TOKEN,
                        SqlFragments.SETTINGS,
                        SqlFragments.HELD);
    }

    /** Renews a lease. Parameters: name, owner, ttl, lockTimeout. Returns done, or no row if the lock is free. */
    String renew() {
        return """
                UPDATE %1$s AS lock
                SET expires_at = CASE WHEN owner = :owner
                  THEN greatest(expires_at, pg_catalog.clock_timestamp() + :ttl * interval '1 microsecond') ELSE expires_at END
                WHERE name = :name AND %2$s AND %3$s
                RETURNING owner = :owner AS done
                """
                .formatted(table, SqlFragments.HELD, SqlFragments.SETTINGS);
    }

    /**
     * Releases a lock without a notification. Parameters: name, owner, releaser, lockTimeout. Returns done, has_waiters and
     * only_releaser_waits, or no row if the lock is free. Ends the lease in {@code expires_at} too, because other programs that share the
     * table may read only that column.
     */
    String release() {
        return """
                UPDATE %1$s AS lock
                SET owner = CASE WHEN owner <> :owner THEN owner END,
                    expires_at = CASE WHEN owner = :owner THEN pg_catalog.clock_timestamp() ELSE expires_at END
                WHERE name = :name AND %2$s AND %3$s
                RETURNING owner IS NULL AS done, waiters IS NOT NULL AS has_waiters,
                          waiters = ARRAY[:releaser::pg_catalog.text] AS only_releaser_waits
                """
                .formatted(table, SqlFragments.HELD, SqlFragments.SETTINGS);
    }

    /**
     * Releases several locks, and skips locked rows. Parameters: names, keys, releaser, lockTimeout. Returns the name as subject and the columns of
     * {@link #release} for each released lease.
     */
    String releaseAll() {
        return """
                UPDATE %1$s SET owner = NULL, expires_at = pg_catalog.clock_timestamp()
                WHERE name = ANY (array(
                  SELECT name FROM %1$s
                  WHERE name = ANY (:names::pg_catalog.text[]) AND %4$s = ANY (:keys::pg_catalog.text[]) AND %2$s AND (SELECT %3$s)
                  FOR UPDATE SKIP LOCKED))
                RETURNING name AS subject, true AS done, waiters IS NOT NULL AS has_waiters,
                          waiters = ARRAY[:releaser::pg_catalog.text] AS only_releaser_waits
                """
                .formatted(table, SqlFragments.HELD, SqlFragments.SETTINGS, SqlFragments.LEASE_KEY);
    }

    /**
     * Renews several leases. If a row stays locked for longer than lockTimeout, none is renewed, and {@link #renewUnlocked} must follow.
     * Parameters: names, keys, ttls, lockTimeout. Returns the {@linkplain SqlFragments#LEASE_KEY key} of each renewed lease.
     */
    String renewAll() {
        return renewWhere(renewable());
    }

    /** As {@link #renewAll}, but skips locked rows. Takes longer and writes more, because it locks each row before it changes it. */
    String renewUnlocked() {
        return renewWhere("name = ANY (array(SELECT name FROM %s WHERE %s FOR UPDATE SKIP LOCKED))"
                .formatted(table, renewable()));
    }

    /** The settings are in a subquery, so that they are applied once and not for each row. */
    private static String renewable() {
        return "name = ANY (:names::pg_catalog.text[]) AND %s IS NOT NULL AND %s AND (SELECT %s)"
                .formatted(SqlFragments.REQUESTED_TTL, SqlFragments.HELD, SqlFragments.SETTINGS);
    }

    private String renewWhere(String condition) {
        return """
                WITH requested AS MATERIALIZED (
                  SELECT pg_catalog.jsonb_object(:keys::pg_catalog.text[], :ttls::pg_catalog.text[]) AS ttls)
                UPDATE %s SET expires_at = greatest(expires_at, pg_catalog.clock_timestamp() + %s * interval '1 microsecond')
                WHERE %s
                RETURNING %s
                """
                .formatted(table, SqlFragments.REQUESTED_TTL, condition, SqlFragments.LEASE_KEY);
    }

    /**
     * Finds the owners of locks whose leases were not renewed. Parameters: names, owners. Returns same_owner for each, in their order: null
     * if the lock is free. A lease of the same owner has a locked row. {@code txid_current} fails on a standby, whose data may be outdated.
     */
    String findOwners() {
        return findOwners("lock.owner = requested.owner");
    }

    /** @param isOwner tells whether {@code requested.owner} holds the row {@code lock} */
    String findOwners(String isOwner) {
        return """
                SELECT (SELECT %s FROM %s AS lock
                        WHERE lock.name = requested.name AND lock.expires_at > pg_catalog.clock_timestamp()) AS same_owner
                FROM ROWS FROM (
                  pg_catalog.unnest(:names::pg_catalog.text[]), pg_catalog.unnest(:owners::pg_catalog.text[]))
                  WITH ORDINALITY AS requested (name, owner, position)
                WHERE pg_catalog.txid_current() > 0
                ORDER BY requested.position
                """
                .formatted(isOwner, table);
    }

    /** Reads the row of a held lock. Parameter: name. */
    String inspect() {
        return "SELECT " + SqlFragments.holder("lock") + " FROM " + table + " AS lock WHERE name = :name AND "
                + SqlFragments.HELD;
    }

    /** Reads the rows of held locks, ordered by name. Parameters: after, limit. */
    String list() {
        return "SELECT " + SqlFragments.holder("lock") + " FROM " + table + " AS lock WHERE name > :after AND "
                + SqlFragments.HELD + " ORDER BY name LIMIT :limit";
    }

    /**
     * Releases a lock whose owner begins with a text, and notifies the next waiting client. Parameters: name, ownerHint, releaser,
     * lockTimeout. Returns the columns of {@link #inspect} as they were before.
     */
    String revokeAndNotify() {
        return revoke(SqlFragments.ROTATED_WAITERS, SqlFragments.NOTIFY);
    }

    /** As {@link #revokeAndNotify}, for a server that cannot notify. */
    String revoke() {
        return revoke("lock.waiters", "NULL");
    }

    private String revoke(String waiters, String notification) {
        return """
                WITH held AS MATERIALIZED (
                  SELECT lock.* FROM %1$s AS lock WHERE name = :name AND %2$s AND %3$s
                    AND pg_catalog.starts_with(lock.owner, :ownerHint) FOR UPDATE OF lock),
                done AS (
                  UPDATE %1$s AS lock
                  SET owner = NULL, expires_at = pg_catalog.clock_timestamp(), waiters = %4$s
                  FROM held WHERE lock.name = :name
                  RETURNING lock.name, lock.waiters),
                notified AS (SELECT %5$s FROM done WHERE waiters IS NOT NULL)
                SELECT %6$s, (SELECT pg_catalog.count(*) FROM notified) AS notified FROM held AS lock
                """
                .formatted(
                        table,
                        SqlFragments.HELD,
                        SqlFragments.SETTINGS,
                        waiters,
                        notification,
                        SqlFragments.holder("lock"));
    }

    /**
     * Registers a waiting client, also for a lock without a row. Parameters: name, waiter, lockTimeout. Returns held, and listening:
     * whether the connection that receives the notifications of this client leads to this server.
     */
    String register() {
        return """
                INSERT INTO %1$s AS lock (name, label, token, acquired_at, expires_at, waiters)
                SELECT :name, '', 0, pg_catalog.clock_timestamp(), pg_catalog.clock_timestamp(), ARRAY[:waiter]
                WHERE %3$s
                ON CONFLICT (name) DO UPDATE SET waiters = %4$s || :waiter::pg_catalog.text
                RETURNING %2$s AS held, NOT pg_catalog.pg_try_advisory_xact_lock_shared(%5$s) AS listening
                """
                .formatted(
                        table,
                        SqlFragments.HELD,
                        SqlFragments.WAITER_SETTINGS,
                        SqlFragments.WITHOUT_WAITER,
                        SqlFragments.advisoryLock(":waiter"));
    }

    /** Removes a waiting client. Parameters: name, waiter, lockTimeout. */
    String unregister() {
        return """
                UPDATE %1$s AS lock
                SET waiters = nullif(%3$s, '{}')
                WHERE name = :name AND pg_catalog.cardinality(%3$s) < pg_catalog.cardinality(waiters) AND %2$s
                RETURNING 1
                """
                .formatted(table, SqlFragments.WAITER_SETTINGS, SqlFragments.WITHOUT_WAITER);
    }

    /** Moves a waiting client to the front. Parameters: name, waiter, lockTimeout. */
    String moveToFront() {
        return """
                UPDATE %1$s AS lock SET waiters = :waiter::pg_catalog.text || %3$s
                WHERE name = :name AND :waiter::pg_catalog.text = ANY (waiters) AND %2$s
                RETURNING 1
                """
                .formatted(table, SqlFragments.WAITER_SETTINGS, SqlFragments.WITHOUT_WAITER);
    }

    /** Notifies the next waiting client if the lock is free. Parameters: name, releaser, lockTimeout. */
    String notifyNext() {
        return """
                WITH done AS (
                  UPDATE %1$s AS lock SET waiters = %2$s
                  WHERE name = :name AND waiters IS NOT NULL AND NOT (%3$s) AND %4$s
                  RETURNING name, waiters)
                SELECT %5$s FROM done WHERE waiters IS NOT NULL
                """
                .formatted(
                        table,
                        SqlFragments.ROTATED_WAITERS,
                        SqlFragments.HELD,
                        SqlFragments.WAITER_SETTINGS,
                        SqlFragments.NOTIFY);
    }

    /**
     * Deletes idle rows among the next ones by name. Keeps rows with a token that is ahead of the clock, because a new row would get a
     * smaller one, and rows that hold back readers. Parameters: after, limit, retention, lockTimeout. Returns read, last (the last name) and deleted.
     */
    String deleteIdle() {
        return """
                WITH past AS MATERIALIZED (
                  SELECT pg_catalog.clock_timestamp() - :retention * interval '1 microsecond' AS moment WHERE %2$s),
                batch AS MATERIALIZED (
                  SELECT name FROM %1$s WHERE name > :after ORDER BY name LIMIT :limit),
                idle AS MATERIALIZED (
                  SELECT lock.name FROM past, %1$s AS lock
                  WHERE lock.name = ANY (array(SELECT name FROM batch))
                    AND lock.expires_at < past.moment AND lock.token < extract(epoch FROM past.moment) * 1000000
                    AND coalesce(%3$s, 0) <= %4$s
                  FOR UPDATE OF lock SKIP LOCKED),
                done AS (
                  DELETE FROM %1$s WHERE name = ANY (array(SELECT name FROM idle))
                  RETURNING 1)
                SELECT (SELECT pg_catalog.count(*) FROM batch) AS read, (SELECT pg_catalog.max(name) FROM batch) AS last,
                       (SELECT pg_catalog.count(*) FROM done) AS deleted
                """
                .formatted(table, SqlFragments.SETTINGS, ReadSql.MARK, ReadSql.NOW);
    }

    /** The {@code lock_timeout} for a request. Shorter than its remaining time, so that the statement ends before its client gives up. */
    static String lockTimeout(Deadline deadline) {
        return Math.max(1, deadline.remainingMillis() * 3L / 4) + "ms";
    }
}
