// SPDX-License-Identifier: Apache-2.0
package io.polylock.internal;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class DurationTextTest {

    @ParameterizedTest
    @CsvSource({
        "PT1.001163108S, 1.0 s, 1.001163108 s",
        "PT4.99S, 5.0 s, 4.99 s",
        "PT0.25S, 250 ms, 250 ms",
        "PT0S, 0 ms, 0 ms",
        "PT-0.000000001S, 0 ms, -0.000001 ms",
        "P365D, 31536000.0 s, 365 days",
        "PT2562047788015215H30M7S, 9223372036854775807.0 s, 9223372036854775807 s"
    })
    void writesBothForms(Duration time, String rounded, String exact) {
        assertThat(DurationText.rounded(time)).isEqualTo(rounded);
        assertThat(DurationText.exact(time)).isEqualTo(exact);
    }
}
