// SPDX-License-Identifier: Apache-2.0
package io.polylock.redisson.internal.config;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.api.Test;

class RedissonVersionTest {

    @Test
    void aRedissonWithoutTheNewestTypeIsRefusedWithTheVersionToUse() {
        assertThatThrownBy(() -> RedissonVersion.require(ClassLoader.getPlatformClassLoader()))
                .isInstanceOf(IllegalStateException.class)
                .hasMessageContaining("3.52 or later");
    }
}
