// SPDX-License-Identifier: Apache-2.0
package io.polylock.tck.cli;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("tools")
class WrongPasswordTest {

    @ParameterizedTest
    @ValueSource(
            strings = {
                "redis://:hush@host",
                "rediss://joe:hush@host:1/2?prefix=a",
                "redis+sentinel://joe:hush@a:1,b:2/main",
                "jdbc:postgresql://host:5432/db?user=joe@example&password=hush&sslpassword=key",
                "mongodb://joe:hush@a:1,b:2/db?authSource=admin&proxyPassword=key",
                "mongodb+srv://joe:hush@a.example/db",
                "jdbc:sqlserver://host:1433;user=joe@example;Password=hush;a=b"
            })
    void changesThePasswordAndNothingElse(String url) {
        assertThat(WrongPassword.in(url)).isEqualTo(url.replace("hush", "polylock-tck-wrong-password"));
    }
}
