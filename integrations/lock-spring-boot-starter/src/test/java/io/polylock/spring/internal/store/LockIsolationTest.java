// SPDX-License-Identifier: Apache-2.0
package io.polylock.spring.internal.store;

import static org.assertj.core.api.Assertions.assertThat;

import com.zaxxer.hikari.HikariConfig;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class LockIsolationTest {

    private final HikariConfig pool = new HikariConfig();

    @ParameterizedTest
    @CsvSource({
        "jdbc:mysql://postgres/shop, TRANSACTION_REPEATABLE_READ",
        "jdbc:mariadb:sequential://host:3306/shop, TRANSACTION_REPEATABLE_READ",
        "jdbc:p6spy:mysql://host/shop, TRANSACTION_REPEATABLE_READ",
        "jdbc:postgresql://mysql:5432/shop, TRANSACTION_READ_COMMITTED",
        "jdbc:postgresql:mysql, TRANSACTION_READ_COMMITTED"
    })
    void theSubprotocolSelectsTheLevel(String url, String level) {
        pool.setJdbcUrl(url);

        assertThat(LockIsolation.of(pool)).contains(level);
    }

    @Test
    void withoutAUrlTheClassOfTheDataSourceSelectsIt() {
        assertThat(LockIsolation.of(pool)).isEmpty();

        pool.setDataSourceClassName("org.mariadb.jdbc.MariaDbDataSource");

        assertThat(LockIsolation.of(pool)).contains("TRANSACTION_REPEATABLE_READ");
    }
}
