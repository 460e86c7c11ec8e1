// SPDX-License-Identifier: Apache-2.0
package io.polylock.redisson.internal.signal;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.api.Test;

class OwnReleaseFilterTest {

    private final OwnReleaseFilter filter = new OwnReleaseFilter(Duration.ofDays(1));

    @Test
    void eachReleaseMatchesOneMessageBeforeOrAfterItsAnswer() {
        OwnReleaseFilter.OwnRelease first = filter.expect();
        assertThat(filter.matchNext()).isTrue();
        first.answered();
        assertThat(filter.matchNext()).isFalse();

        filter.expect().answered();
        assertThat(filter.matchNext()).isTrue();
        assertThat(filter.matchNext()).isFalse();
    }

    @Test
    void aCancelledReleaseReturnsTheMessageThatWasTakenForIt() {
        OwnReleaseFilter.OwnRelease matched = filter.expect();
        assertThat(filter.matchNext()).isTrue();
        assertThat(matched.cancel()).isTrue();

        OwnReleaseFilter.OwnRelease unmatched = filter.expect();
        assertThat(unmatched.cancel()).isFalse();
        assertThat(filter.matchNext()).as("a later message").isFalse();
    }

    @Test
    void theMessageOfACancelledReleaseIsTakenForTheNextOne() {
        OwnReleaseFilter.OwnRelease withoutMessage = filter.expect();
        OwnReleaseFilter.OwnRelease release = filter.expect();
        assertThat(filter.matchNext()).isTrue();
        release.answered();

        assertThat(withoutMessage.cancel()).isFalse();
        assertThat(filter.matchNext()).as("the message of another client").isFalse();
    }

    @Test
    void aLostMessageDoesNotHideALaterOne() {
        OwnReleaseFilter withoutDelay = new OwnReleaseFilter(Duration.ZERO);
        withoutDelay.expect().answered();
        assertThat(withoutDelay.matchNext()).isFalse();

        filter.expect().answered();
        filter.clear();
        assertThat(filter.matchNext()).isFalse();
    }
}
