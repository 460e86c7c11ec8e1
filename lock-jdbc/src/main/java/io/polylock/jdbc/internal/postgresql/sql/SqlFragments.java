// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.postgresql.sql;

import io.polylock.jdbc.internal.table.LockTable;
import io.polylock.spi.Fencing;

/**
 * Parts that several SQL statements share. Functions and types have the schema {@code pg_catalog}, unless their name is a keyword,
 * because the {@code search_path} of a session may contain others of the same name.
 */
public final class SqlFragments {

    /** True if the lock of a row is held. */
    static final String HELD = "owner IS NOT NULL AND expires_at > pg_catalog.clock_timestamp()";

    /** The end of a lease that begins now. */
    static final String EXPIRY = "pg_catalog.clock_timestamp() + :ttl * interval '1 microsecond'";

    /** The smallest fencing token of a lease that begins now. */
    static final String NOW_AS_TOKEN =
            "(pg_catalog.date_part('epoch', pg_catalog.clock_timestamp()) * 1000000)::bigint";

    /**
     * Sets {@code lock_timeout}, raises {@code synchronous_commit} to at least {@code on}, and lets the warning of a cancelled wait for a standby
     * through, until the end of the statement. Always true.
     */
    static final String SETTINGS = """
            pg_catalog.set_config('lock_timeout', :lockTimeout, true) IS NOT NULL
            AND (pg_catalog.current_setting('synchronous_commit') IN ('on', 'remote_apply')
                 OR pg_catalog.set_config('synchronous_commit', 'on', true) IS NOT NULL)
            AND (pg_catalog.current_setting('client_min_messages') <> 'error'
                 OR pg_catalog.set_config('client_min_messages', 'warning', true) IS NOT NULL)
            """;

    /**
     * Sets {@code lock_timeout}, and lets the commit wait for neither disk nor standby, so that requests for the lock do not wait for
     * the row meanwhile. For changes of the waiting clients, which register again after a crash or a failover. Always true.
     */
    static final String WAITER_SETTINGS = """
            pg_catalog.set_config('lock_timeout', :lockTimeout, true) IS NOT NULL
            AND pg_catalog.set_config('synchronous_commit', 'off', true) IS NOT NULL
            """;

    /** The key of the lease in a row, for the renewal of several leases. */
    public static final String LEASE_KEY = "(owner || ' ' || name)";

    /** The TTL that a renewal of several leases requests for the lease in a row. Null if it is not one of them. */
    static final String REQUESTED_TTL = "((SELECT ttls FROM requested) ->> " + LEASE_KEY + ")::bigint";

    /**
     * The waiting clients after the next one was moved to the end, where {@link #NOTIFY} finds it, and disconnected ones were removed.
     * The releasing client is the next one only if no other client waits.
     */
    static final String ROTATED_WAITERS = """
            (SELECT queue[2:] || queue[1]
             FROM (SELECT pg_catalog.array_agg(waiter ORDER BY waiter = :releaser, place) AS queue
                   FROM pg_catalog.unnest(lock.waiters) WITH ORDINALITY AS waiting (waiter, place)
                   WHERE NOT pg_catalog.pg_try_advisory_xact_lock_shared(%s)) AS connected
             WHERE queue IS NOT NULL)
            """.formatted(advisoryLock("waiter"));

    /** The waiting clients without this one. Compares the client id only, because the process id changes with each connection. */
    static final String WITHOUT_WAITER = """
            array(SELECT each FROM pg_catalog.unnest(lock.waiters) AS each
                  WHERE pg_catalog.split_part(each, ' ', 2) <> pg_catalog.split_part(:waiter, ' ', 2))
            """;

    /** Notifies the last client in the queue, which {@link #ROTATED_WAITERS} put there. */
    static final String NOTIFY = """
            pg_catalog.pg_notify(
              'polylock_' || pg_catalog.split_part(waiters[pg_catalog.cardinality(waiters)], ' ', 2), name)
            """;

    /** The remaining seconds of the lease in a row. Infinite if it has no end, which only another program writes. */
    static final String REMAINING = """
            pg_catalog.date_part('epoch', lock.expires_at)
            - pg_catalog.date_part('epoch', pg_catalog.clock_timestamp()) AS remaining
            """;

    /** The columns that {@link RowReader#holder} reads. */
    static final String HOLDER =
            "lock.name, lock.owner::pg_catalog.text, lock.label, lock.token, $NOW AS now, $REMAINING";

    private SqlFragments() {}

    /** Replaces the placeholders of a statement. */
    public static String expand(String sql, LockTable table) {
        return sql.replace("$HOLDER", HOLDER)
                .replace("$REMAINING", REMAINING)
                .replace("$HELD", HELD)
                .replace("$EXPIRY", EXPIRY)
                .replace("$LEAST_TOKEN", NOW_AS_TOKEN)
                .replace("$LAST_TOKEN", Long.toString(Fencing.TOKEN_LIMIT - 1))
                .replace("$SETTINGS", SETTINGS)
                .replace("$WAITER_SETTINGS", WAITER_SETTINGS)
                .replace("$LEASE_KEY", LEASE_KEY)
                .replace("$REQUESTED_TTL", REQUESTED_TTL)
                .replace("$ROTATED_WAITERS", ROTATED_WAITERS)
                .replace("$WITHOUT_WAITER", WITHOUT_WAITER)
                .replace("$NOTIFY", NOTIFY)
                .replace("$OWN_ADVISORY_LOCK", advisoryLock(":waiter"))
                .replace("$MARK", ReadSql.MARK)
                .replace("$NOW", ReadSql.NOW)
                .replace("$TABLE", table.quoted());
    }

    /**
     * The key of the advisory lock that a waiting client holds while it is connected. If another session can acquire it in shared mode,
     * the client is gone. Searching {@code pg_stat_activity} for its process would take four times as long.
     *
     * @param waiter an SQL expression for the id of the client in the row
     */
    public static String advisoryLock(String waiter) {
        return "pg_catalog.hashtextextended(" + waiter + ", 0)";
    }
}
