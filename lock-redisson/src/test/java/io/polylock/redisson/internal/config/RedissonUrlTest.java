// SPDX-License-Identifier: Apache-2.0
package io.polylock.redisson.internal.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import io.polylock.spi.BackendUrl;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class RedissonUrlTest {

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "redisson://h?pol=1 | unknown option 'pol' in a redisson URL; known options: clientName, connectTimeout, evictable, pool, restoreWithin, retention",
                "redisson://h?trustStore=x | unknown option 'trustStore' in a redisson URL; known options: clientName, connectTimeout, evictable, pool, restoreWithin, retention",
                "redisson://h?pool=0 | option 'pool' must be 1 to 1024",
                "redisson://h?pool=many | option 'pool' must be 1 to 1024",
                "redisson://h?connectTimeout=0 | option 'connectTimeout', in ms, must be 1 to 600000",
                "redisson://h?clientName=a%20b | option 'clientName' must be 1 to 255 visible ASCII characters without blanks",
                "redisson://h/x | the database in a redisson URL must be 0 to 65535",
                "redisson://user@h | a redisson URL that names a user must give a password: redisson://…@h",
                "redisson://a,b | a redisson URL must name one host, because several need Redisson's configuration in a file (redisson:file.yaml): redisson://a,b",
                "redissons://h?trustStore= | option 'trustStore' must name a file",
                "redissons://h?keyStorePassword=x | option 'keyStore' must name a file",
                "redissons://h?keyStore=/none | option 'keyStore' must name a file of PKCS12 or JKS that its password opens, and /none is none",
                "redissons:file.yaml | a redissons URL must be redissons://host:port/database",
                "redisson: | a redisson URL must be redisson://host:port/database or redisson:file.yaml",
                "redisson:h:1,password=x,ssl=True | a redisson URL must name a file of Redisson's configuration, and there is none",
                "redisson:file.yaml?pool=3 | unknown option 'pool' in a redisson URL; known options: evictable, restoreWithin, retention"
            })
    void theMessageNamesTheMistake(String url, String message) {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> RedissonUrl.parse(BackendUrl.parse(url)))
                .withMessage(message);
    }

    @ParameterizedTest
    @CsvSource({
        "redisson://h, redisson://h:6379/0",
        "redisson://user:secret@h:7/3?pool=4&clientName=me, redisson://h:7/3",
        "redissons://[::1]:7, redissons://[::1]:7/0"
    })
    void messagesShowTheUrlWithoutPasswords(String url, String shown) {
        assertThat(RedissonUrl.parse(BackendUrl.parse(url)).withoutPasswords()).isEqualTo(shown);
    }

    @Test
    void theMessageNamesAMissingFile(@TempDir Path directory) {
        Path file = directory.resolve("none.yaml");
        assertThatIllegalArgumentException()
                .isThrownBy(() -> RedissonUrl.parse(BackendUrl.parse("redisson:" + file)))
                .withMessage(
                        "a redisson URL must name a file of Redisson's configuration, and there is none at " + file);
    }

    @Test
    void theMessageNamesAnInvalidFileAndDoesNotQuoteIt(@TempDir Path directory) throws IOException {
        Path file = Files.writeString(
                directory.resolve("bad.yaml"), "singleServerConfig:\n  pasword: \"s3cret\"\n  address: [");
        assertThatIllegalArgumentException()
                .isThrownBy(() -> RedissonUrl.parse(BackendUrl.parse("redisson:" + file)))
                .withMessageStartingWith("Redisson cannot read its configuration at " + file)
                .satisfies(failure -> {
                    StringWriter text = new StringWriter();
                    failure.printStackTrace(new PrintWriter(text, true));
                    assertThat(text.toString()).doesNotContain("s3cret");
                });
    }
}
