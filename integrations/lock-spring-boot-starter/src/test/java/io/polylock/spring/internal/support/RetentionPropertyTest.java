// SPDX-License-Identifier: Apache-2.0
package io.polylock.spring.internal.support;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.core.env.MapPropertySource;
import org.springframework.core.env.StandardEnvironment;

class RetentionPropertyTest {

    private static String with(String retention, String url) {
        StandardEnvironment environment = new StandardEnvironment();
        environment
                .getPropertySources()
                .addFirst(new MapPropertySource("test", Map.of("polylock.retention", retention)));
        return RetentionProperty.in(environment).addTo(url);
    }

    @Test
    void leavesTheDefaultToTheStoreIfItIsNotSet() {
        assertThat(RetentionProperty.in(new StandardEnvironment()).addTo("redis://a"))
                .isEqualTo("redis://a");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {"redis://a", "rediss+cluster://a", "valkey://a", "redlock://a", "redisson://a", "redisson:a.yaml"
            })
    void oneHourReachesRedis(String url) {
        assertThat(with("1h", url)).isEqualTo(url + "?retention=3600000");
    }

    @ParameterizedTest
    @ValueSource(strings = {"redis://a?retention=5000", "file:///locks"})
    void oneHourIsAcceptedWithEverySingleUrl(String url) {
        assertThat(with("1h", url)).isEqualTo(url);
    }

    @ParameterizedTest
    @CsvSource({
        "memory:a, ?retention",
        "redis://a?pool=2, &retention",
        "redlock://a, ?retention",
        "redisson:a.yaml, ?retention",
        "mongodb+srv://a/b, ?retention",
        "jdbc:postgresql://a/b, ?polylock.retention"
    })
    void becomesAnOptionOfTheUrl(String url, String option) {
        assertThat(with("1m", url)).endsWith(option + "=60000");
    }

    @ParameterizedTest
    @ValueSource(strings = {"1m", "1h"})
    void isRefusedWithAListOfUrls(String retention) {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> with(retention, "redlock:memory:a;memory:b;memory:c"))
                .withMessageContaining("the URL of each node");
    }
}
