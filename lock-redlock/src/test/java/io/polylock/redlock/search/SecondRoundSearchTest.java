// SPDX-License-Identifier: Apache-2.0
package io.polylock.redlock.search;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Searches the fencing tokens of an attempt that confirms a second token from other votes. The package documentation describes the search.
 */
@Tag("long")
class SecondRoundSearchTest {

    @Test
    void tokensIncreaseWhenTheFirstAttemptHasTwoRounds() {
        TokenSearchTest.holds(TokenSearchTest.WITHOUT_TIME.with(Scenario.Invocation.BESIDE_TWO_ROUNDS));
    }

    @Test
    void tokensIncreaseWhenTheSecondAttemptHasTwoRounds() {
        TokenSearchTest.holds(TokenSearchTest.WITHOUT_TIME.with(Scenario.Invocation.WITH_TWO_ROUNDS));
    }
}
