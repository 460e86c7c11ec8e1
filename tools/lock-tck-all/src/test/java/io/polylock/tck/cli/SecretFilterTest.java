// SPDX-License-Identifier: Apache-2.0
package io.polylock.tck.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.polylock.spi.BackendUrl;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@Tag("tools")
class SecretFilterTest {

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            redis://:s3cret@host               | wrong s3cret for host                | wrong … for host
            redis://joe:a%40b@host             | a@b or a%40b                         | … or …
            redis://s3cret@host                | denied: s3cret                       | denied: …
            redlock:redis://:one@a,redis://:two@b | one, two                         | …, …
            jdbc:postgresql://joe:s3cret@h/db  | jdbc:postgresql://joe:s3cret@h/db    | …
            jdbc:postgresql://h/db?password=s3cret | no s3cret here                   | no … here
            redis://host                       | see redis://joe:other@there          | see redis://…@there
            mongodb://joe:s3cret@h/db?authSource=admin | s3cret for admin                | … for admin
            mongodb+srv://h/db?authMechanismProperties=KEY:s3cret | no KEY:s3cret here   | no … here
            mongodb://h/db?proxyPassword=s3cret | no s3cret here                      | no … here
            redis://host?pool=16               | expected 16                          | expected 16
            """)
    void aTextIsShownWithoutWhatTheUrlSaysInConfidence(String url, String text, String shown) {
        assertThat(SecretFilter.of(url, BackendUrl.parse(url)).hide(text)).isEqualTo(shown);
    }
}
