// SPDX-License-Identifier: Apache-2.0
package io.polylock.engine.internal.queue;

import static org.assertj.core.api.Assertions.assertThat;

import io.polylock.engine.internal.common.EngineSettings;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class PollIntervalTest {

    private final PollInterval polls = new PollInterval(EngineSettings.DEFAULTS.polling());

    @ParameterizedTest
    @EnumSource(names = {"MILLIS", "SECONDS"})
    void itShrinksOnlyIfTheExpiryMovesByMoreThanTheStoreRounds(ChronoUnit unit) {
        Duration expiry = Duration.ofMillis(30_500);
        Duration now = Duration.ZERO;
        Duration interval = Duration.ZERO;
        for (int i = 0; i < 15; i++) {
            polls.holderSeen(expiry.minus(now).truncatedTo(unit), now.toNanos(), now.toNanos());
            Duration next = polls.next();
            assertThat(next).isGreaterThanOrEqualTo(interval);
            interval = next;
            now = now.plus(interval).plusMillis(7);
        }

        polls.holderSeen(expiry.minus(now).plusSeconds(3).truncatedTo(unit), now.toNanos(), now.toNanos());

        assertThat(polls.next()).isLessThan(interval);
    }
}
