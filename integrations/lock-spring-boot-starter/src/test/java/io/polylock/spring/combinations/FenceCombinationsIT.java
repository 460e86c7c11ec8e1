// SPDX-License-Identifier: Apache-2.0
package io.polylock.spring.combinations;

import io.polylock.servers.PostgresServer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

/**
 * The blocking combinations on PostgreSQL with the fence. The fence may refuse no call, and let none wait for its own thread. The commit of a
 * write needs a confirmation in its transaction, unless the starter has warned.
 */
@Tag("gate")
class FenceCombinationsIT {

    @Test
    void jdbcWithTwoPoolsOnOneDatabase() {
        try (PostgresServer server = PostgresServer.start()) {
            run(BlockingCombinationsTest.Jdbc.class, server.url(), server.url());
        }
    }

    @Test
    void jpaBesideASecondDatabase() {
        try (PostgresServer first = PostgresServer.start();
                PostgresServer second = PostgresServer.start()) {
            run(BlockingCombinationsTest.Jpa.class, first.url(), second.url());
        }
    }

    private static void run(Class<?> access, String first, String second) {
        BlockingCombinationsTest.run(
                access,
                "polylock.fence=true",
                "polylock.create-table=true",
                "first=" + quick(first),
                "second=" + quick(second));
    }

    private static String quick(String url) {
        new JdbcTemplate(new DriverManagerDataSource(url))
                .execute("ALTER ROLE CURRENT_USER SET synchronous_commit = off");
        return url;
    }
}
