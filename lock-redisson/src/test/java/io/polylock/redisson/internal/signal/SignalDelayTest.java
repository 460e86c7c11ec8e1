// SPDX-License-Identifier: Apache-2.0
package io.polylock.redisson.internal.signal;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class SignalDelayTest {

    private final SignalDelay delay = new SignalDelay(0);

    @Test
    void aManagerThatNeverHadTheLockHasNoDelay() {
        assertThat(delay.nextMillis()).isZero();
    }

    @Test
    void theDelayGetsShorterWithEachReleaseByAnotherManager() {
        delay.released(3);

        assertThat(delay.nextMillis()).isEqualTo(10);
        assertThat(delay.nextMillis()).isEqualTo(5);
        assertThat(delay.nextMillis()).isZero();
        assertThat(delay.nextMillis()).isZero();
    }

    @Test
    void twoManagersAlternateWithoutADelay() {
        delay.released(1);
        assertThat(delay.nextMillis()).isZero();
    }

    @Test
    void theDelayIsLimitedAndEndsWithTheLastManagerAhead() {
        delay.released(100);

        assertThat(LongStream.generate(delay::nextMillis).limit(99)).allMatch(millis -> millis > 0 && millis <= 50);
        assertThat(delay.nextMillis()).isZero();
    }

    @Test
    void aManagerRarelyWaitsLongForOthersThatDoNotTakeTheLock() {
        assertThat(LongStream.generate(() -> delay.released(1)).limit(32).filter(millis -> millis > 1))
                .containsExactly(50L, 50L);

        delay.released(1);
        delay.nextMillis();
        assertThat(delay.released(1)).isEqualTo(50);
    }
}
