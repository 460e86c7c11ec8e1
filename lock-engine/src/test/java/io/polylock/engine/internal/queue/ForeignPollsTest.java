// SPDX-License-Identifier: Apache-2.0
package io.polylock.engine.internal.queue;

import static org.assertj.core.api.Assertions.assertThat;

import io.polylock.ReleaseOutcome;
import io.polylock.engine.internal.common.EngineSettings;
import io.polylock.engine.internal.lease.HandoverSeries;
import io.polylock.engine.internal.support.RecentValues;
import io.polylock.memory.VirtualClock;
import io.polylock.spi.LockName;
import java.time.Duration;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** The pause that leaves a busy lock to the old instances of a rolling deployment. */
class ForeignPollsTest {

    private final VirtualClock clock = new VirtualClock();
    private final SubscriptionState subscription = new SubscriptionState();
    private final HeadSchedule schedule = new HeadSchedule(EngineSettings.DEFAULTS.polling(), subscription, clock);
    private final TurnPauses pauses = new TurnPauses(
            EngineSettings.DEFAULTS, new Turns(new LockName("stock"), new RecentValues<>()), subscription, schedule);

    @Test
    void aManagerPausesAfterEachTurnUntilTheOtherProgramIsGone() {
        subscription.confirmed();
        assertThat(pauseAfterATurn()).isZero();

        contended(new AttemptResult.Contended(Optional.empty(), AttemptResult.Obstacle.FOREIGN_OWNER));
        assertThat(pauseAfterATurn()).isEqualTo(Duration.ofMillis(20));

        clock.advance(Duration.ofSeconds(15));
        assertThat(pauseAfterATurn()).isZero();
    }

    @Test
    void aManagerThatHasLostTheLockByItsPauseAsksAtTheNextSignal() {
        subscription.confirmed();
        contended(new AttemptResult.Contended(Optional.empty(), AttemptResult.Obstacle.FOREIGN_OWNER));
        clock.advance(pauseAfterATurn());
        schedule.startRequest(clock.nanoTime());
        contended(AttemptResult.Contended.TAKEN);

        pauses.signalled(clock.nanoTime());

        assertThat(schedule.nanosUntilNextRequest(clock.nanoTime())).isZero();
    }

    private void contended(AttemptResult answer) {
        pauses.notGranted(answer, clock.nanoTime());
        schedule.notGranted(answer, clock.nanoTime());
    }

    /** The store signals the release to the same manager, because no other one waits. */
    private Duration pauseAfterATurn() {
        schedule.startRequest(clock.nanoTime());
        pauses.heldByThisManager(clock.nanoTime());
        schedule.heldByThisManager(clock.nanoTime());
        clock.advance(Duration.ofMillis(100));
        long now = clock.nanoTime();
        pauses.releaseStarts(now);
        pauses.leaseEnded(HandoverSeries.NONE.ended(now), Optional.of(ReleaseOutcome.RELEASED), now);
        pauses.signalled(now);
        return Duration.ofNanos(schedule.nanosUntilNextRequest(now));
    }
}
