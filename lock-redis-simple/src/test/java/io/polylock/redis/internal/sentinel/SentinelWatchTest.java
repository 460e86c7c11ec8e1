// SPDX-License-Identifier: Apache-2.0
package io.polylock.redis.internal.sentinel;

import static io.polylock.redis.internal.sentinel.ScriptedSentinels.FIRST;
import static io.polylock.redis.internal.sentinel.ScriptedSentinels.MASTER;
import static io.polylock.redis.internal.sentinel.ScriptedSentinels.OTHER;
import static io.polylock.redis.internal.sentinel.ScriptedSentinels.SECOND;
import static io.polylock.redis.internal.sentinel.ScriptedSentinels.THIRD;
import static org.assertj.core.api.Assertions.assertThat;

import io.polylock.LockBackendException.Outcome;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The questions to the sentinels in the background, in virtual time. */
class SentinelWatchTest {

    private static final Duration INTERVAL = Duration.ofMillis(200);

    private final ScriptedSentinels sentinels = new ScriptedSentinels();

    @AfterEach
    void close() {
        sentinels.close();
    }

    @BeforeEach
    void connect() {
        sentinels.connect();
        sentinels.showAnswersToTheWatch();
    }

    @Test
    void asksEachSentinelFiveTimesASecondUntilItIsClosed() {
        sentinels.clock.advance(Duration.ofSeconds(1));
        assertThat(sentinels.watched).hasSize(15);

        sentinels.locator.close();
        sentinels.clock.advance(Duration.ofSeconds(10));
        assertThat(sentinels.watched).hasSize(15);
    }

    @Test
    void aNewerConfigurationReplacesTheMasterWithoutARequest() {
        sentinels.name(OTHER, 6, THIRD);

        sentinels.clock.advance(Duration.ofSeconds(1));

        assertThat(sentinels.announced).containsExactly(OTHER);
        assertThat(sentinels.master()).isEqualTo(OTHER);
        assertThat(sentinels.asked).isEmpty();
    }

    @Test
    void silentSentinelsDoNotDelayTheOtherOne() {
        sentinels.silence(FIRST, SECOND);
        sentinels.clock.advance(INTERVAL);
        sentinels.name(OTHER, 6, THIRD);

        sentinels.clock.advance(INTERVAL);

        assertThat(sentinels.announced).containsExactly(OTHER);
    }

    @Test
    void anOlderConfigurationNeedsAQuorumAndNoContradiction() {
        sentinels.name(OTHER, 0, FIRST, SECOND);
        sentinels.clock.advance(Duration.ofSeconds(1));
        assertThat(sentinels.announced).as("while the third one contradicts").isEmpty();

        sentinels.fail(Outcome.NOT_APPLIED, THIRD);
        sentinels.withoutQuorum.addAll(List.of(FIRST, SECOND));
        sentinels.clock.advance(Duration.ofSeconds(1));
        assertThat(sentinels.announced).as("without a quorum").isEmpty();

        sentinels.withoutQuorum.clear();
        sentinels.clock.advance(INTERVAL);
        assertThat(sentinels.announced).containsExactly(OTHER);
    }

    @Test
    void aFailingSentinelIsAskedOnceASecondAndNotByARequestThatHasAnAnswer() {
        sentinels.fail(Outcome.NOT_APPLIED, FIRST);
        sentinels.clock.advance(INTERVAL.plusSeconds(3));
        assertThat(sentinels.watched).filteredOn(FIRST::equals).hasSize(4);

        sentinels.locator.suspect(MASTER);
        assertThat(sentinels.master()).isEqualTo(MASTER);
        assertThat(sentinels.asked).containsExactly(SECOND, THIRD);
    }
}
