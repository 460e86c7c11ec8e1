// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.hosts;

import static org.assertj.core.api.Assertions.assertThat;

import com.zaxxer.hikari.HikariDataSource;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class HostListTest {

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            textBlock =
                    """
                    jdbc:postgresql://a:1,b:2/shop                         | true
                    jdbc:postgresql://[::1]:1,[::2]/shop                   | true
                    jdbc:p6spy:mysql://me:secret@a,b/shop                  | true
                    jdbc:mysql://(host=a,port=1),(host=b)/shop             | true
                    jdbc:mariadb:sequential://a,b/shop                     | true
                    jdbc:mysql+srv://db.example/shop                       | true
                    jdbc:mysql:replication://a,b/shop                      | false
                    jdbc:mysql://(host=a,port=1)/shop                      | false
                    jdbc:mysql://me:se,cret@a/shop                         | false
                    jdbc:mysql://a?sessionVariables=x=1,y=2                | false
                    jdbc:postgresql://a/shop?currentSchema=one,two         | false
                    jdbc:postgresql:shop?sslrootcert=file://one,two        | false
                    jdbc:postgresql:///shop?cloudSqlInstance=one,two       | false
                    """)
    void findsSeveralHosts(String url, String several) {
        assertThat(HostList.isIn(url)).hasToString(several);
    }

    @Test
    void theUrlOfTheBackendHasTheOptionsOfThePool() {
        try (HikariDataSource pool = new HikariDataSource()) {
            pool.setJdbcUrl("jdbc:mariadb:sequential://a,b?sslMode=trust");
            pool.setCatalog("shop");
            pool.addDataSourceProperty("sslMode", "disable");
            pool.addDataSourceProperty("password", "a b&c");

            assertThat(HostList.urlLike(pool)).isEqualTo("jdbc:mariadb://a,b/shop?sslMode=trust&password=a%20b%26c");
        }
    }
}
