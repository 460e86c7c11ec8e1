// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.mysql;

import static io.polylock.servers.testing.TestRequests.token;
import static org.assertj.core.api.Assertions.assertThat;

import io.polylock.jdbc.Outages;
import java.sql.DriverManager;
import java.sql.SQLException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A URL with which a driver connects also opens a backend. */
@Tag("mysql")
class MySqlUrlFormsIT {

    @RegisterExtension
    static final Database DATABASE = new Database();

    @ParameterizedTest
    @ValueSource(
            strings = {
                "mysql:///polylock?host=127.0.0.1&port=PORT",
                "mysql://?host=127.0.0.1&port=PORT&dbname=polylock",
                "mysql://:PORT/polylock?sessionVariables=sql_mode=''",
                "mysql://(host=127.0.0.1,port=PORT)/polylock?",
                "mysql://(host=127.0.0.1,port=PORT),(host=127.0.0.1, port=PORT)/polylock?",
                "mysql://address=(host=127.0.0.1)(port=PORT)/polylock?",
                "mysql://[127.0.0.1:PORT,127.0.0.1:PORT]/polylock?",
                "mysql://127.0.0.1:PORT, 127.0.0.1:PORT/polylock?",
                "mariadb://address=(host=127.0.0.1)(port=PORT)(type=primary)/polylock?sslMode=disable",
                "mariadb://127.0.0.1:PORT?database=polylock&sslMode=disable"
            })
    void aLockWorks(String form) throws SQLException {
        String url = "jdbc:"
                + form.replace("PORT", Integer.toString(DATABASE.server().port())) + "&user=polylock";
        DriverManager.getConnection(url).close();

        token(DATABASE.open(url).tryAcquire(Outages.unused(Database.PATIENCE)));

        assertThat(DATABASE.number("SELECT COUNT(*) FROM polylock")).isOne();
    }
}
