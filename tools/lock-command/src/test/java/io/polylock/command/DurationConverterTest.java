// SPDX-License-Identifier: Apache-2.0
package io.polylock.command;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import picocli.CommandLine.TypeConversionException;

@Tag("tools")
class DurationConverterTest {

    private final DurationConverter converter = new DurationConverter();

    @ParameterizedTest
    @CsvSource({
        "0, PT0S",
        "10, PT10S",
        "0.5, PT0.5S",
        "500ms, PT0.5S",
        "10s, PT10S",
        "1.5m, PT1M30S",
        "2h, PT2H",
        "7d, PT168H"
    })
    void aNumberWithoutAUnitIsInSeconds(String text, Duration duration) {
        assertThat(converter.convert(text)).isEqualTo(duration);
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "s", "-1", "10 s", "PT10S", "1w", "1.", "1234567890"})
    void otherTextsAreRefused(String text) {
        assertThatThrownBy(() -> converter.convert(text))
                .isInstanceOf(TypeConversionException.class)
                .hasMessage("'" + text + "' is not a duration such as 10s, 5m or 1h");
    }

    @ParameterizedTest
    @ValueSource(strings = {"999999999d", "999999999h"})
    void veryLongDurationsAreCut(String text) {
        assertThat(converter.convert(text)).isEqualTo(Duration.ofNanos(Long.MAX_VALUE));
    }
}
