// SPDX-License-Identifier: Apache-2.0
/** Locks in a table of PostgreSQL, MySQL or MariaDB. Start at {@link io.polylock.jdbc.JdbcLockBackend}. */
@NullMarked
package io.polylock.jdbc;

import org.jspecify.annotations.NullMarked;
