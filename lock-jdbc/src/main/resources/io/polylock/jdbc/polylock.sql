-- SPDX-License-Identifier: Apache-2.0
-- The lock table of Polylock for PostgreSQL 15 or newer. A released lock keeps its row, because the next lease needs its fencing
-- token. A cleanup deletes rows that were unused for an hour. A role needs SELECT, INSERT, UPDATE and DELETE on the table, nothing else.
CREATE TABLE IF NOT EXISTS public.polylock (
    -- compared byte by byte, because a collation may treat two names as equal
    name        text        COLLATE "C" NOT NULL,
    -- the owner token of the lease; null while the lock is free
    owner       text,
    -- the client that acquired the lock, for operators
    label       text        NOT NULL,
    -- the fencing token of the last lease; never decreases
    token       bigint      NOT NULL,
    acquired_at timestamptz NOT NULL,
    -- the end of the lease by the clock of this server, or the time of the release
    expires_at  timestamptz NOT NULL,
    -- the clients to notify of a release, the next one first; null if none waits
    waiters     text[],
    PRIMARY KEY (name)
) WITH (
    -- leaves room for new versions of a row on the same page, so that an update changes no index (HOT)
    fillfactor = 50,
    autovacuum_vacuum_scale_factor = 0.05,
    autovacuum_vacuum_threshold = 200
);
