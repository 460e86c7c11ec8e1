// SPDX-License-Identifier: Apache-2.0
package io.polylock.redis;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.polylock.spi.BackendUrl;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockBackendFactory;
import java.util.ServiceLoader;
import javax.net.ssl.SSLSocketFactory;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class RedisLockBackendFactoryTest {

    @ParameterizedTest
    @CsvSource({
        "redis://localhost, redis://localhost:6379/0",
        "redis://localhost:1/7, redis://localhost:1/7",
        "redis://localhost/, redis://localhost:6379/0",
        "valkey://localhost, redis://localhost:6379/0",
        "rediss://localhost?trustStore=none&keyStore=none, rediss://localhost:6379/0",
        "valkeys://localhost, rediss://localhost:6379/0",
        "rediss+cluster://a, rediss+cluster://a:6379",
        "valkey+sentinel://u:secret@a/locks?sentinelPassword=x, redis+sentinel://a:26379/locks/0",
        "rediss+sentinel://a/locks/5?prefix=x, rediss+sentinel://a:26379/locks/5",
        "redis://me:secret@[::1]:2?pool=3&prefix=&clientName=orders, redis://[::1]:2/0"
    })
    void opensWithoutAServer(String url, String shown) {
        try (LockBackend backend = open(url)) {
            assertThat(backend).hasToString(shown);
        }
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "redis://a,b                     | must name one host",
                "redis:local                     | must be redis://host:port/database",
                "redis:///0                      | must be redis://host:port/database",
                "redis://a/x                     | the database in a redis URL must be 0 to 65535",
                "redis://a/-1                    | the database in a redis URL must be",
                "redis://a/99999999999           | the database in a redis URL must be",
                "redis://a?pool=0                | option 'pool' must be 1 to 1024",
                "redis://a?pool=                 | option 'pool' must be 1 to 1024",
                "redis://a?pool=1025             | option 'pool'",
                "redis://a?prefix=%07            | a key prefix",
                "redis://a?prefix=%20            | a key prefix must not be blank",
                "redis://a?clientName=two%20words| option 'clientName'",
                "redis://a?timeout=5             | unknown option 'timeout' in a redis URL; known options: clientName, connectTimeout, evictable, pool, prefix",
                "redis://a?trustStore=x          | unknown option 'trustStore' in a redis URL",
                "rediss://a?trustStore=          | option 'trustStore' must name a file",
                "rediss://a?keyStorePassword=x   | option 'keyStore' must name a file",
                "redis://a?connectTimeout=0      | option 'connectTimeout', in ms, must be 1 to 600000",
                "redis+sentinel://a              | must be redis+sentinel://host:port,host:port/service/database",
                "redis+sentinel://a/locks/x      | the database in a redis+sentinel URL must be 0 to 65535",
                "redis+sentinel://a/l?sentinelUser=x | names a sentinelUser must give a sentinelPassword",
                "redis+cluster://a/1             | the database in a redis+cluster URL must be 0",
                "redis://a?sentinelPassword=x    | unknown option 'sentinelPassword' in a redis URL",
                "redis://me@a                    | names a user must give a password"
            })
    void rejectsAnInvalidUrl(String url, String message) {
        assertThatThrownBy(() -> open(url))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining(message);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "redis://me:secret@a,b",
                "redis://me:secret@a/x",
                "redis://me:secret@a?pool=0",
                "redis+sentinel://a?sentinelPassword=secret",
                "rediss://a?trustStore=&trustStorePassword=secret"
            })
    void neverShowsThePassword(String url) {
        assertThatThrownBy(() -> open(url)).message().doesNotContain("secret");
    }

    @Test
    void isFoundByServiceLoader() {
        assertThat(ServiceLoader.load(LockBackendFactory.class))
                .anyMatch(factory -> factory instanceof RedisLockBackendFactory);
    }

    @Test
    void acceptsEveryPrefixThatIsAValidName() {
        assertThatCode(() -> RedisOptions.DEFAULTS.withPrefix("").withPrefix("a{b}:"))
                .doesNotThrowAnyException();
        assertThatThrownBy(() -> RedisOptions.DEFAULTS.withPrefix("x".repeat(256)))
                .isInstanceOf(IllegalArgumentException.class);
    }

    private static LockBackend open(String url) {
        return new RedisLockBackendFactory().open(BackendUrl.parse(url));
    }

    @Test
    void aSocketFactoryNeedsTlsAndNoStore() {
        SSLSocketFactory sockets = (SSLSocketFactory) SSLSocketFactory.getDefault();

        assertThatIllegalArgumentException()
                .isThrownBy(() -> new RedisLockBackendFactory().open(BackendUrl.parse("redis://host"), sockets))
                .withMessageContaining("needs a URL with TLS");
        assertThatIllegalArgumentException()
                .isThrownBy(() ->
                        new RedisLockBackendFactory().open(BackendUrl.parse("rediss://host?trustStore=a"), sockets))
                .withMessageContaining("trustStore");
    }
}
