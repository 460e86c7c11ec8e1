-- SPDX-License-Identifier: Apache-2.0
CREATE TABLE bench_bare (name varbinary(255) PRIMARY KEY, owner varbinary(32) NOT NULL, expires_at datetime(6) NOT NULL);
CREATE TABLE shedlock (name varchar(64) PRIMARY KEY, lock_until timestamp(3) NOT NULL,
    locked_at timestamp(3) NOT NULL DEFAULT CURRENT_TIMESTAMP(3), locked_by varchar(255) NOT NULL);
