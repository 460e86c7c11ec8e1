-- SPDX-License-Identifier: Apache-2.0
-- The fence of Polylock for MySQL and MariaDB. It belongs in the database with the protected data.
-- A user needs SELECT, INSERT, UPDATE and DELETE on the table, nothing else.
CREATE TABLE IF NOT EXISTS polylock_fence (
    -- the name of the lock in UTF-8, as bytes, because each collation treats some different names as equal
    name       VARBINARY(1020) NOT NULL PRIMARY KEY,
    -- the largest fencing token that has claimed the row
    token      BIGINT          NOT NULL,
    -- counts the commits, so that each of them writes the row
    claims     BIGINT          NOT NULL DEFAULT 0,
    -- the time in seconds since 1970 after which a cleanup may delete the row
    keep_until BIGINT          NOT NULL
) ENGINE = InnoDB ROW_FORMAT = DYNAMIC;
