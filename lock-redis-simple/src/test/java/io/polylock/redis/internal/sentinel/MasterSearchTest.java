// SPDX-License-Identifier: Apache-2.0
package io.polylock.redis.internal.sentinel;

import static io.polylock.redis.internal.sentinel.ScriptedSentinels.FIRST;
import static io.polylock.redis.internal.sentinel.ScriptedSentinels.LIMIT;
import static io.polylock.redis.internal.sentinel.ScriptedSentinels.MASTER;
import static io.polylock.redis.internal.sentinel.ScriptedSentinels.OTHER;
import static io.polylock.redis.internal.sentinel.ScriptedSentinels.SECOND;
import static io.polylock.redis.internal.sentinel.ScriptedSentinels.THIRD;
import static io.polylock.servers.testing.TestRequests.failure;
import static org.assertj.core.api.Assertions.assertThat;

import io.polylock.LockBackendException.Outcome;
import io.polylock.engine.internal.support.Futures;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** The questions of a request to the sentinels, in virtual time. */
class MasterSearchTest {

    private final ScriptedSentinels sentinels = new ScriptedSentinels();

    @AfterEach
    void close() {
        sentinels.close();
    }

    @Test
    void theFirstRequestAsksAMajorityAndLaterOnesAskNobody() {
        assertThat(sentinels.master()).isEqualTo(MASTER);
        assertThat(sentinels.master()).isEqualTo(MASTER);

        assertThat(sentinels.asked).containsExactly(FIRST, SECOND);
    }

    @Test
    void theNewestConfigurationWinsOverAnEarlierAnswer() {
        sentinels.name(OTHER, 4, FIRST);

        assertThat(sentinels.master()).isEqualTo(MASTER);
    }

    @Test
    void theNewestConfigurationWinsOverALaterAnswer() {
        sentinels.name(OTHER, 4, SECOND);

        assertThat(sentinels.master()).isEqualTo(MASTER);
    }

    @Test
    void aSilentSentinelGetsAShareOfTheTimeAndIsAskedLastAfterwards() {
        sentinels.silence(FIRST);

        sentinels.connect();
        assertThat(sentinels.millis()).isEqualTo(500);

        sentinels.locator.suspect(MASTER);
        assertThat(sentinels.master()).isEqualTo(MASTER);
        assertThat(sentinels.asked).containsExactly(SECOND, THIRD, FIRST);
    }

    @Test
    void oneAnswerIsEnoughIfTheOthersFail() {
        sentinels.fail(Outcome.NOT_APPLIED, FIRST, THIRD);

        assertThat(sentinels.master()).isEqualTo(MASTER);
    }

    @Test
    void aRequestIsRefusedOnlyIfAllSentinelsRefuse() {
        sentinels.fail(Outcome.REFUSED, FIRST, SECOND, THIRD);
        assertThat(failure(sentinels::master).outcome()).isEqualTo(Outcome.REFUSED);

        sentinels.fail(Outcome.UNKNOWN, SECOND);
        assertThat(failure(sentinels::master).outcome()).isEqualTo(Outcome.NOT_APPLIED);
    }

    @Test
    void aSuspectedMasterIsUsedAgainAfterAPauseAndTheAnswersOfAll() {
        sentinels.connect();
        sentinels.locator.suspect(MASTER);

        assertThat(sentinels.master()).isEqualTo(MASTER);
        assertThat(sentinels.master()).isEqualTo(MASTER);

        assertThat(sentinels.millis()).isEqualTo(200);
        assertThat(sentinels.asked).containsExactly(FIRST, SECOND, THIRD);
        assertThat(sentinels.announced).isEmpty();
    }

    @Test
    void theFirstSentinelThatNamesAnotherServerDecides() {
        sentinels.connect();
        sentinels.name(OTHER, 6, SECOND);
        sentinels.locator.suspect(MASTER);

        assertThat(sentinels.master()).isEqualTo(OTHER);

        assertThat(sentinels.asked).containsExactly(FIRST, SECOND);
        assertThat(sentinels.announced).containsExactly(OTHER);
    }

    @Test
    void theFailureOfAFormerMasterCausesNoQuestion() {
        sentinels.connect();
        sentinels.locator.suspect(OTHER);

        assertThat(sentinels.master()).isEqualTo(MASTER);
        assertThat(sentinels.asked).isEmpty();
    }

    @Test
    void anOlderConfigurationLosesAgainstTheKnownOne() {
        sentinels.connect();
        sentinels.name(OTHER, 4, FIRST, SECOND);
        sentinels.locator.suspect(MASTER);

        assertThat(sentinels.master()).isEqualTo(MASTER);
    }

    @Test
    void sentinelsThatWereSetUpAnewCountOnlyWithAQuorum() {
        sentinels.connect();
        sentinels.name(OTHER, 0, FIRST, SECOND, THIRD);
        sentinels.withoutQuorum.addAll(List.of(FIRST, SECOND, THIRD));
        sentinels.locator.suspect(MASTER);
        assertThat(sentinels.master()).isEqualTo(MASTER);

        sentinels.withoutQuorum.remove(THIRD);
        sentinels.locator.suspect(MASTER);
        assertThat(sentinels.master()).isEqualTo(OTHER);
    }

    @Test
    void aRequestThatEndsInThePauseIsNotAppliedAndLeavesTheMasterSuspected() {
        sentinels.connect();
        sentinels.locator.suspect(MASTER);

        assertThat(failure(() -> Futures.resultOf(sentinels.request(Duration.ofMillis(120))))
                        .outcome())
                .isEqualTo(Outcome.NOT_APPLIED);
        assertThat(sentinels.millis()).isEqualTo(60);
        assertThat(sentinels.asked).isEmpty();

        assertThat(sentinels.master()).isEqualTo(MASTER);
        assertThat(sentinels.asked).hasSize(3);
    }

    @Test
    void aRequestWithoutTimeForAllSentinelsIsNotApplied() {
        sentinels.connect();
        sentinels.clock.advance(Duration.ofSeconds(1));
        sentinels.silence(SECOND);
        sentinels.locator.suspect(MASTER);

        assertThat(failure(() -> Futures.resultOf(sentinels.request(Duration.ofMillis(100))))
                        .outcome())
                .isEqualTo(Outcome.NOT_APPLIED);

        assertThat(sentinels.asked).containsExactly(FIRST, SECOND);
    }

    @Test
    void withoutAnyAnswerTheKnownMasterGetsHalfOfTheTimeAndTheSentinelsASecondOfRest() {
        sentinels.connect();
        sentinels.silence(FIRST, SECOND, THIRD);
        sentinels.locator.suspect(MASTER);

        assertThat(sentinels.master()).isEqualTo(MASTER);
        assertThat(sentinels.millis()).isLessThanOrEqualTo(LIMIT.toMillis() / 2);

        sentinels.name(OTHER, 6, FIRST, SECOND, THIRD);
        sentinels.clock.advance(Duration.ofMillis(999));
        assertThat(sentinels.master()).isEqualTo(MASTER);
        sentinels.clock.advance(Duration.ofMillis(1));
        assertThat(sentinels.master()).isEqualTo(OTHER);
    }
}
