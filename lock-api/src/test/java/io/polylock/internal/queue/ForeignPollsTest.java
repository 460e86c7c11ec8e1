// SPDX-License-Identifier: Apache-2.0
package io.polylock.internal.queue;

import static org.assertj.core.api.Assertions.assertThat;

import io.polylock.ReleaseOutcome;
import io.polylock.internal.common.EngineSettings;
import io.polylock.internal.lease.HandoverSeries;
import io.polylock.internal.support.RecentValues;
import io.polylock.memory.VirtualClock;
import io.polylock.spi.LockName;
import java.time.Duration;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** The pause that leaves a busy lock to the old instances of a rolling deployment. */
class ForeignPollsTest {

    private final VirtualClock clock = new VirtualClock();
    private final HeadSchedule schedule =
            new HeadSchedule(EngineSettings.DEFAULTS, new Turns(new LockName("stock"), new RecentValues<>()), clock);

    @Test
    void aManagerPausesAfterEachTurnUntilTheOtherProgramIsGone() {
        schedule.subscribed(clock.nanoTime());
        assertThat(pauseAfterATurn()).isZero();

        schedule.notGranted(
                new AttemptResult.Contended(Optional.empty(), AttemptResult.Obstacle.FOREIGN_OWNER), clock.nanoTime());
        assertThat(pauseAfterATurn()).isEqualTo(Duration.ofMillis(20));

        clock.advance(Duration.ofSeconds(15));
        assertThat(pauseAfterATurn()).isZero();
    }

    @Test
    void aManagerThatHasLostTheLockByItsPauseAsksAtTheNextSignal() {
        schedule.subscribed(clock.nanoTime());
        schedule.notGranted(
                new AttemptResult.Contended(Optional.empty(), AttemptResult.Obstacle.FOREIGN_OWNER), clock.nanoTime());
        clock.advance(pauseAfterATurn());
        var unused = schedule.startRequest(Recipient.startedAt(0), clock.nanoTime());
        schedule.notGranted(AttemptResult.Contended.TAKEN, clock.nanoTime());

        schedule.signalled(clock.nanoTime());

        assertThat(schedule.nanosUntilNextRequest(clock.nanoTime())).isZero();
    }

    /** The store signals the release to the same manager, because no other one waits. */
    private Duration pauseAfterATurn() {
        var unused = schedule.startRequest(Recipient.startedAt(0), clock.nanoTime());
        schedule.heldByThisManager(clock.nanoTime());
        clock.advance(Duration.ofMillis(100));
        long now = clock.nanoTime();
        schedule.releaseStarts(now);
        schedule.leaseEnded(HandoverSeries.NONE.ended(now), Optional.of(ReleaseOutcome.RELEASED), now);
        schedule.signalled(now);
        return Duration.ofNanos(schedule.nanosUntilNextRequest(now));
    }
}
