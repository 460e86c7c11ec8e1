// SPDX-License-Identifier: Apache-2.0
/** Locks in a table of PostgreSQL, MySQL or MariaDB. */
module io.polylock.jdbc {
    requires transitive io.polylock;
    requires transitive io.polylock.engine;
    requires transitive java.sql;
    requires com.zaxxer.hikari;
    requires io.leangen.geantyref; // of Jdbi, which has no module descriptor
    requires org.jdbi.v3.core;
    requires org.postgresql.jdbc;
    requires static com.google.errorprone.annotations;
    requires static org.jspecify;

    exports io.polylock.jdbc;

    provides io.polylock.spi.LockBackendFactory with
            io.polylock.jdbc.JdbcLockBackendFactory;
}
