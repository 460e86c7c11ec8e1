// SPDX-License-Identifier: Apache-2.0
package io.polylock.redisson.internal.config;

import static org.assertj.core.api.Assertions.assertThatIllegalStateException;
import static org.assertj.core.api.Assertions.assertThatNoException;

import java.io.ByteArrayInputStream;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class RedissonVersionTest {

    @Test
    void aMissingRedissonIsRefusedWithTheVersionToUse() {
        assertThatIllegalStateException()
                .isThrownBy(() -> RedissonVersion.require(ClassLoader.getPlatformClassLoader()))
                .withMessageEndingWith("or there is none; upgrade org.redisson:redisson to 4.7 or later");
    }

    @ParameterizedTest
    @ValueSource(strings = {"3.52.0", "4.0.0", "4.6.1"})
    void anOldRedissonIsRefusedWithTheVersionToUse(String version) {
        assertThatIllegalStateException()
                .isThrownBy(() -> RedissonVersion.require(reporting(version)))
                .withMessage("Redisson " + version
                        + " is too old for lock-redisson; upgrade org.redisson:redisson to 4.7 or later");
    }

    @ParameterizedTest
    @ValueSource(strings = {"4.7.0", "4.10.0", "5.0.0"})
    void aLaterRedissonIsAccepted(String version) {
        assertThatNoException().isThrownBy(() -> RedissonVersion.require(reporting(version)));
    }

    /** Has the classes of this test, and another version in Redisson's {@code pom.properties}. */
    private static ClassLoader reporting(String version) {
        return new ClassLoader(RedissonVersionTest.class.getClassLoader()) {
            @Override
            public InputStream getResourceAsStream(String name) {
                return name.equals("META-INF/maven/org.redisson/redisson/pom.properties")
                        ? new ByteArrayInputStream(("version=" + version).getBytes(StandardCharsets.UTF_8))
                        : super.getResourceAsStream(name);
            }
        };
    }
}
