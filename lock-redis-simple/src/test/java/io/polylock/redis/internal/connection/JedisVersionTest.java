// SPDX-License-Identifier: Apache-2.0
package io.polylock.redis.internal.connection;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import org.junit.jupiter.api.Test;

class JedisVersionTest {

    @Test
    void aUrlIsRefusedWithoutJedis7() {
        assertThatIllegalStateException()
                .isThrownBy(() -> JedisVersion.requireForUrl(ClassLoader.getPlatformClassLoader()))
                .withMessageEndingWith("upgrade redis.clients:jedis to 7.0 or later");
    }

    @Test
    void theMessageNamesTheVersionSettingInsteadOfAMissingClass() {
        assertThatIllegalStateException()
                .isThrownBy(() -> JedisVersion.requireForClient(() -> {
                    throw new NoClassDefFoundError("redis/clients/jedis/RedisClient");
                }))
                .withMessageContainingAll("<jedis.version>", "ext['jedis.version']", "Spring Boot")
                .withCauseInstanceOf(NoClassDefFoundError.class);
        assertThat(JedisVersion.requireForClient(() -> "new enough")).isEqualTo("new enough");
    }
}
