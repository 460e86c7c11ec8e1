// SPDX-License-Identifier: Apache-2.0
package io.polylock.tck.internal.time;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class TimeoutScaleTest {

    @Test
    void changesNothingUnlessAskedTo() {
        assertThat(TimeoutScale.stretch(Duration.ofMillis(500))).isEqualTo(Duration.ofMillis(500));
    }

    @Test
    void isAFactor() {
        assertThat(TimeoutScale.factor("2.5")).isEqualTo(2.5);
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "0.5", "-1", "101", "NaN", "Infinity", "two"})
    void refusesWhatIsNoFactor(String setting) {
        assertThatThrownBy(() -> TimeoutScale.factor(setting))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessage("polylock.tck.patience must be a number from 1 to 100 but was: " + setting);
    }
}
