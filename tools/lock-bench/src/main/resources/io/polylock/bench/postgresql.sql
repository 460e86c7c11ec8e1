-- SPDX-License-Identifier: Apache-2.0
CREATE TABLE bench_bare (name text PRIMARY KEY, owner text NOT NULL, expires_at timestamptz NOT NULL);
CREATE TABLE shedlock (name varchar(64) PRIMARY KEY, lock_until timestamp NOT NULL, locked_at timestamp NOT NULL,
    locked_by varchar(255) NOT NULL);
