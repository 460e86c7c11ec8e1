// SPDX-License-Identifier: Apache-2.0
package io.polylock.engine.internal.lease;

import static org.assertj.core.api.Assertions.assertThat;

import io.polylock.engine.internal.common.EngineSettings;
import io.polylock.memory.VirtualClock;
import io.polylock.spi.LockClock;
import java.time.Duration;
import java.util.function.LongSupplier;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ValidityTest {

    private final VirtualClock clock = new VirtualClock();

    @ParameterizedTest
    @CsvSource({
        "10000000, 2100000",
        "10000001, 2100001", // the drift is rounded up, because a validity that is too long would be unsafe
        "10000999, 2100010",
        "300000000, 5000000",
        "1000000000, 12000000",
        "30000000000, 302000000",
        "31536000000000000, 315360002000000",
    })
    void driftIsOnePercentAndTwoMilliseconds(long ttlNanos, long driftNanos) {
        assertThat(EngineSettings.DEFAULTS.driftNanos(Duration.ofNanos(ttlNanos)))
                .isEqualTo(driftNanos);
    }

    @Test
    void validityIsTheTtlMinusTheDrift() {
        Validity validity = Validity.startingNow(clock, Duration.ofSeconds(30), EngineSettings.DEFAULTS);
        clock.advance(Duration.ofSeconds(1));
        assertThat(validity.remainingNanos(clock.nanoTime()))
                .isEqualTo(Duration.ofMillis(28_698).toNanos());
    }

    @Test
    void worksWithANanoTimeThatOverflows() {
        Validity validity = new Validity(Long.MAX_VALUE - 5, 0, 100, 1);
        assertThat(validity.remainingNanos(Long.MAX_VALUE + 5)).isEqualTo(90);
    }

    @Test
    void aShortSuspensionReducesTheValidity() {
        VirtualClock clock = new VirtualClock();
        Validity validity = Validity.startingNow(clock, Duration.ofSeconds(30), EngineSettings.DEFAULTS);
        clock.moveWallClock(Duration.ofMillis(300));
        assertThat(validity.unseenNanos(clock)).isLessThanOrEqualTo(validity.driftNanos());
        assertThat(Duration.ofNanos(validity.unseenNanos(clock)))
                .isBetween(Duration.ofMillis(300).minusNanos(1_000), Duration.ofMillis(300));
        clock.moveWallClock(Duration.ofHours(-1));
        assertThat(validity.unseenNanos(clock)).isZero();
    }

    @Test
    void aWallClockThatIsAheadByMoreThanTheDriftMeansASuspension() {
        Validity validity = Validity.startingNow(clock, Duration.ofSeconds(30), EngineSettings.DEFAULTS);
        clock.moveWallClock(Duration.ofMillis(302));
        assertThat(validity.unseenNanos(clock)).isLessThanOrEqualTo(validity.driftNanos());
        clock.moveWallClock(Duration.ofNanos(1_000));
        assertThat(validity.unseenNanos(clock)).isGreaterThanOrEqualTo(validity.driftNanos());
    }

    @Test
    void aWallClockThatJumpsByAThousandYearsMeansASuspension() {
        Validity validity = new Validity(0, 0, 100, 1);
        long thousandYears = Duration.ofDays(365_000).toSeconds() * 1_000_000;
        assertThat(validity.unseenNanos(new Readings(() -> 0, () -> thousandYears)))
                .isGreaterThanOrEqualTo(validity.driftNanos());
    }

    @Test
    void aDelayBetweenReadingTheTwoClocksDoesNotMeanASuspension() {
        Validity validity = Validity.startingNow(clock, Duration.ofSeconds(30), EngineSettings.DEFAULTS);
        LockClock readByASlowThread =
                new Readings(() -> thenPause(clock.nanoTime()), () -> thenPause(clock.epochMicros()));
        assertThat(validity.unseenNanos(readByASlowThread)).isLessThanOrEqualTo(validity.driftNanos());
    }

    private long thenPause(long reading) {
        clock.advance(Duration.ofSeconds(1));
        return reading;
    }

    /** A clock with scripted readings. */
    private record Readings(LongSupplier nanos, LongSupplier micros) implements LockClock {

        @Override
        public long nanoTime() {
            return nanos.getAsLong();
        }

        @Override
        public long epochMicros() {
            return micros.getAsLong();
        }

        @Override
        public Pause newPause() {
            throw new UnsupportedOperationException();
        }

        @Override
        public Workers newWorkers(String name) {
            throw new UnsupportedOperationException();
        }
    }
}
