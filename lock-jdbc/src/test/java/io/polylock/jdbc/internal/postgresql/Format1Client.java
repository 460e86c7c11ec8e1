// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.postgresql;

/**
 * A client of format version 1 that uses one lock: its table, rows, channel and statements, as literal text. Deployed clients
 * stay as they are, so a failure here means that the product no longer works with them.
 */
record Format1Client(Admin session) {

    static final String NAME = "orders/42";
    static final String OWNER = "0123456789abcdef0123456789abcdef";
    static final String CHANNEL = "polylock_0011223344556677";

    private static final String CREATE_TABLE = """
            CREATE TABLE IF NOT EXISTS public.polylock (
                name        text        COLLATE "C" NOT NULL,
                owner       text,
                label       text        NOT NULL,
                token       bigint      NOT NULL,
                acquired_at timestamptz NOT NULL,
                expires_at  timestamptz NOT NULL,
                waiters     text[],
                PRIMARY KEY (name)
            ) WITH (
                fillfactor = 50,
                autovacuum_vacuum_scale_factor = 0.05,
                autovacuum_vacuum_threshold = 200
            )
            """;

    private static final String WHERE_HELD = """
            WHERE name = 'orders/42' AND owner IS NOT NULL AND expires_at > clock_timestamp()
              AND set_config('lock_timeout', '1500ms', true) IS NOT NULL
              AND (current_setting('synchronous_commit') IN ('on', 'remote_apply')
                   OR set_config('synchronous_commit', 'on', true) IS NOT NULL)
            """;

    private static final String RENEW = """
            UPDATE "public"."polylock" AS lock
            SET expires_at = CASE WHEN owner = :owner
              THEN greatest(expires_at, clock_timestamp() + 7200000000 * interval '1 microsecond') ELSE expires_at END
            """ + WHERE_HELD + "RETURNING owner = :owner AS done";

    private static final String RELEASE = """
            UPDATE "public"."polylock" AS lock
            SET waiters = CASE WHEN owner = :owner AND waiters IS NOT NULL THEN
                  (SELECT turns[2:] || turns[1]
                   FROM (SELECT array_agg(waiter ORDER BY waiter = '', place) AS turns
                         FROM unnest(lock.waiters) WITH ORDINALITY AS waiting (waiter, place)
                         WHERE NOT pg_try_advisory_xact_lock_shared(hashtextextended(waiter, 0))) AS there
                   WHERE turns IS NOT NULL)
                  ELSE waiters END,
                owner = CASE WHEN owner <> :owner THEN owner END,
                expires_at = CASE WHEN owner = :owner THEN clock_timestamp() ELSE expires_at END
            """ + WHERE_HELD + """
            RETURNING owner IS NULL AS done, waiters IS NOT NULL AS awaited, waiters = ARRAY[''::text] AS alone,
                      CASE WHEN owner IS NULL AND waiters IS NOT NULL
                        THEN pg_notify('polylock_' || split_part(waiters[cardinality(waiters)], ' ', 2), name) END
            """;

    private static final String ACQUIRE = """
            INSERT INTO "public"."polylock" AS lock (name, owner, label, token, acquired_at, expires_at)
            VALUES ('orders/42', :owner, 'worker-7', 1, clock_timestamp(), clock_timestamp() + interval '1 hour')
            ON CONFLICT (name) DO UPDATE
            SET owner = excluded.owner, label = excluded.label, token = lock.token + 1, expires_at = excluded.expires_at
            WHERE lock.owner IS NULL OR lock.owner = excluded.owner OR lock.expires_at <= clock_timestamp()
            RETURNING owner
            """;

    void createTable() {
        session.run(CREATE_TABLE);
    }

    /**
     * Stores what a grant leaves.
     *
     * @param left an interval, negative if the lease is over
     */
    void hold(String left, String token) {
        session.run("""
                INSERT INTO public.polylock (name, owner, label, token, acquired_at, expires_at)
                VALUES ('orders/42', '0123456789abcdef0123456789abcdef', 'worker-7', %s, now(), now() + interval '%s')
                """.formatted(token, left));
    }

    /** Answers the owner, and nothing if the lock is held. */
    String acquire(String owner) {
        return session.ask(ACQUIRE.replace(":owner", "'" + owner + "'"));
    }

    /** Answers t held, f another owner, and nothing if the lock is free. */
    String renewForTwoHours(String owner) {
        return session.ask(RENEW.replace(":owner", "'" + owner + "'"));
    }

    /** Answers as the renewal. */
    String release(String owner) {
        return session.ask(RELEASE.replace(":owner", "'" + owner + "'"));
    }

    /** Listens, shows by an advisory lock that it does, and stands in the row of the lock. */
    void waitForRelease() {
        session.run(
                "LISTEN " + CHANNEL,
                "SELECT pg_advisory_lock(hashtextextended(pg_backend_pid() || ' 0011223344556677', 0))",
                "UPDATE public.polylock SET waiters = ARRAY[pg_backend_pid() || ' 0011223344556677']");
    }
}
