// SPDX-License-Identifier: Apache-2.0
package io.polylock.servers;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("mongodb")
@Tag("tools")
class MongoClockIT {

    @Test
    void aServerWhoseClockHasJumpedKeepsItsTimeLimitsAndAcceptsWrites() {
        try (MongoServer server = MongoServer.startWithMovableClock("--setParameter=enableTestCommands=1")) {
            assertThat(server.hasMovableClock())
                    .as("the library for the clock is loaded")
                    .isTrue();
            Duration total = Duration.ZERO;
            for (Duration jump : List.of(Duration.ofHours(1), Duration.ofHours(-2))) {
                server.lifecycle().jumpClock(jump);
                total = total.plus(jump);

                Instant earliest = Instant.now().plus(total).minusSeconds(1);
                Instant shown =
                        server.admin().run("{hello: 1}").getDate("localTime").toInstant();
                assertThat(shown).isBetween(earliest, Instant.now().plus(total));
                // without moved deadlines, this takes an hour
                server.admin("{sleep: 1, millis: 20, lock: 'none'}");
                server.admin("{appendOplogNote: 1, data: {}, writeConcern: {w: 'majority', j: true}}");
            }
        }
    }
}
