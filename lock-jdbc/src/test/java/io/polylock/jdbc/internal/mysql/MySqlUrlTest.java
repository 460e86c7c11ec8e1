// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.mysql;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.polylock.spi.BackendUrl;
import io.polylock.spi.LockBackend;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** URLs of MySQL and MariaDB, on a class path without their drivers. */
class MySqlUrlTest {

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            jdbc:mysql://me:hush@db/shop                        | add com.mysql:mysql-connector-j
            jdbc:mariadb://db:3306/shop?user=me&password=hu@sh  | add org.mariadb.jdbc:mariadb-java-client
            jdbc:mariadb://a,b/shop?password=hush               | add org.mariadb.jdbc:mariadb-java-client
            jdbc:mysql:///shop?cloudSqlTargetPrincipal=hu@sh    | add com.mysql:mysql-connector-j
            jdbc:mysql://address=(host=db)(PASSWORD=hush)/shop  | must be jdbc:mysql://host:port/database
            jdbc:mysql://(host=db,p%61ssword=hush)/shop         | must be jdbc:mysql://host:port/database
            jdbc:mysql://(host=db,autoReconnect=true)/shop      | must be jdbc:mysql://host:port/database
            jdbc:mysql://[me:hush@a,b]/shop                     | must be jdbc:mysql://host:port/database
            jdbc:mysql://me:hush@db                             | must name a database
            jdbc:mysql://me:12?hush=er@db/shop                  | must be jdbc:mysql://host:port/database
            jdbc:mysql://me:hush/er@db/shop                     | must be jdbc:mysql://host:port/database
            jdbc:mysql://(host=db,password=hush)/shop           | must be jdbc:mysql://host:port/database
            jdbc:mysql://db/shop;password=hush                  | must be jdbc:mysql://host:port/database
            jdbc:mysql:loadbalance://a,b/shop?password=hush     | must be jdbc:mysql://host:port/database
            jdbc:mysql://me:hush@db/shop?password=hush          | but not both
            jdbc:mysql://db/shop?polylock.poll=1                | polylock.pollInterval
            jdbc:mysql://db?polylock.pollInterval=1             | 5 ms to 5 s
            jdbc:oracle:thin:me/hush@db                         | needs a backend of its own
            """)
    void theMessageHasTheRemedyAndNoPassword(String url, String remedy) {
        assertThatThrownBy(() -> LockBackend.open(BackendUrl.parse(url)))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining(remedy)
                .hasMessageNotContainingAny("hush", "hu@sh");
    }
}
