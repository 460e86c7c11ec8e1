-- SPDX-License-Identifier: Apache-2.0
-- The fence of Polylock for PostgreSQL 15 or newer. It belongs in the database with the protected data, on the search path of each client.
-- A role needs SELECT, INSERT, UPDATE and DELETE on the table, nothing else.
CREATE TABLE IF NOT EXISTS polylock_fence (
    -- the name of the lock, compared byte by byte
    name       text        COLLATE "C" NOT NULL PRIMARY KEY,
    -- the largest fencing token that has claimed the row
    token      bigint      NOT NULL,
    -- the time after which a cleanup may delete the row
    keep_until timestamptz NOT NULL
) WITH (
    -- leaves room for new versions of a row on the same page, so that a claim changes no index (HOT)
    fillfactor = 50
);
