// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.hosts;

import static org.assertj.core.api.Assertions.assertThat;

import com.zaxxer.hikari.HikariDataSource;
import java.util.Map;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class HostListTest {

    @AutoClose
    private final HikariDataSource pool = new HikariDataSource();

    /** The forms that need DNS or a further driver. The tests of the setups try the others on servers. */
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            jdbc:mysql+srv://db/shop                          | true
            jdbc:mysql+srv:loadbalance://db/shop              | true
            jdbc:mysql+srv:replication://sources,copies/shop  | true
            jdbc:p6spy:postgresql://a,b/shop                  | true
            jdbc:postgresql://[::1]:5432,[::1]:5433/shop      | true
            jdbc:postgresql://[::1]:5432/shop                 | false
            jdbc:mysql://a,user:secret@b/shop                 | true
            """)
    void recognisesAList(String url, String isList) {
        assertThat(HostList.isIn(url)).hasToString(isList);
    }

    /** A copy with a wrong password would repeat its login until the server blocks the account of the application. */
    @ParameterizedTest
    @CsvSource({"mariadb, a+%2541", "mysql, a%20%41", "postgresql, a%20%41"})
    void theCopyReadsAPasswordInTheUrlAsTheDriverDoes(String driver, String encoded) {
        pool.setJdbcUrl("jdbc:" + driver + "://a,b/shop?password=a+%41");

        assertThat(HostList.urlLike(pool, Map.of())).contains("password=" + encoded + "&");
    }

    @Test
    void aPasswordWithoutAUserDoesNotOverrideTheProperties() {
        pool.setJdbcUrl("jdbc:postgresql://a,b/shop");
        pool.addDataSourceProperty("password", "property");

        assertThat(HostList.urlLike(pool, Map.of("password", "setter"))).contains("password=property");
        assertThat(HostList.urlLike(pool, Map.of("user", "orders", "password", "setter")))
                .contains("password=setter");
    }
}
