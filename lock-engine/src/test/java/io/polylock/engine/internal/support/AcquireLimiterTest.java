// SPDX-License-Identifier: Apache-2.0
package io.polylock.engine.internal.support;

import static org.assertj.core.api.Assertions.assertThat;

import io.polylock.spi.Deadline;
import java.time.Duration;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class AcquireLimiterTest {

    @ParameterizedTest
    @CsvSource({"1, 1", "2, 1", "3, 2", "4, 3", "8, 6", "16, 12", "100, 96", "-1, 500"})
    void reservesConnectionsForRenewalsAndReleases(int connections, int expected) throws InterruptedException {
        AcquireLimiter limiter = AcquireLimiter.forPool(connections);
        int entered = 0;
        while (entered < 500 && limiter.tryEnter(Deadline.in(Duration.ofMillis(1)))) {
            entered++;
        }
        assertThat(entered).isEqualTo(expected);

        limiter.leave();

        assertThat(limiter.tryEnter(Deadline.in(Duration.ZERO))).isTrue();
    }
}
