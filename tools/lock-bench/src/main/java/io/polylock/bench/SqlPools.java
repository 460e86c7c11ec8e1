// SPDX-License-Identifier: Apache-2.0
package io.polylock.bench;

import com.zaxxer.hikari.HikariDataSource;

/** Opens connection pools of the same size for all candidates. */
final class SqlPools {

    /** The default of Polylock. */
    static final int CONNECTIONS = 8;

    private SqlPools() {}

    static HikariDataSource open(String url) {
        HikariDataSource pool = new HikariDataSource();
        pool.setJdbcUrl(url);
        pool.setMaximumPoolSize(CONNECTIONS);

        return pool;
    }
}
