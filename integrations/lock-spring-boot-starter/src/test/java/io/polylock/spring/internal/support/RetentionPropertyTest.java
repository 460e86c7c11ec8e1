// SPDX-License-Identifier: Apache-2.0
package io.polylock.spring.internal.support;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.context.properties.source.MapConfigurationPropertySource;

class RetentionPropertyTest {

    private final PolylockProperties properties = new Binder(
                    new MapConfigurationPropertySource(Map.of("polylock.retention", "1m")))
            .bindOrCreate("polylock", PolylockProperties.class);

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
        assertThat(properties.applyTo(url).rest()).endsWith(option + "=60000");
    }

    @Test
    void isRefusedWithAListOfUrls() {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> properties.applyTo("redlock:memory:a;memory:b;memory:c"))
                .withMessageContaining("the URL of each node");
    }
}
