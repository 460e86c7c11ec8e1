// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.mysql;

import static org.assertj.core.api.Assertions.assertThat;

import io.polylock.jdbc.FencedRows;
import io.polylock.jdbc.internal.driver.PlainSql;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Rows of an application on MySQL and MariaDB. */
@Tag("mysql")
class MySqlFencedRowsIT {

    @RegisterExtension
    static final Database DATABASE = new Database();

    private final FencedRows rows = FencedRows.of("order", "key", "fencing_token");

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '~', textBlock = """
            ORDERS               | ID        | ORDERS                | id
            public.items         | id        | items                 | id
            `public`.parts       | id        | public.parts          | id
            my-shop.orders       | order-No  | `my-shop`.orders      | `order-No`
            "x`; -- ?'(d)"       | `%s ``?`  | `x``; -- ?'(d)`       | `%s ``?`
            """)
    void aNameMeansWhatItMeansInSql(String table, String key, String sqlTable, String sqlKey) throws SQLException {
        Connection connection = DATABASE.transaction("CREATE DATABASE IF NOT EXISTS `my-shop`");
        PlainSql.execute(connection, "CREATE DATABASE IF NOT EXISTS public");
        PlainSql.execute(connection, "CREATE TABLE %s AS SELECT 1 AS %s, 0 AS TOKEN".formatted(sqlTable, sqlKey));
        FencedRows named = FencedRows.of(table, key, "TOKEN");

        assertThat(named.claim(connection, 1, 5)).isEqualTo(FencedRows.Result.CLAIMED);
        assertThat(named.claim(connection, 1, 4)).isEqualTo(FencedRows.Result.OUTDATED);
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "&useAffectedRows=true"})
    void aRowAcceptsOnlyTheLargestToken(String options) throws SQLException {
        DATABASE.execute(
                "DROP TABLE IF EXISTS `order`; CREATE TABLE `order` (`key` INT PRIMARY KEY, fencing_token BIGINT NOT NULL DEFAULT 0);"
                        + " INSERT INTO `order` (`key`) VALUES (1)");
        try (Connection connection = DATABASE.pool(options, "DO 1").getConnection()) {
            connection.setAutoCommit(false);
            assertThat(List.of(
                            rows.claim(connection, 1, 5),
                            rows.claim(connection, 1, 5),
                            rows.claim(connection, 1, 4),
                            rows.claim(connection, 2, 5)))
                    .containsExactly(
                            FencedRows.Result.CLAIMED,
                            FencedRows.Result.CLAIMED,
                            FencedRows.Result.OUTDATED,
                            FencedRows.Result.ABSENT);
            connection.commit();

            assertThat(Database.row(connection, "SELECT fencing_token FROM `order`"))
                    .isEqualTo("5");
            DATABASE.execute("UPDATE `order` SET fencing_token = 6");
            assertThat(rows.claim(connection, 1, 5)).isEqualTo(FencedRows.Result.OUTDATED);
        }
    }
}
