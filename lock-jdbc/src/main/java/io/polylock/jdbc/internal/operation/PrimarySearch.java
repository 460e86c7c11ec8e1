// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.operation;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.polylock.engine.internal.support.ExpiringFlag;
import io.polylock.spi.Deadline;
import io.polylock.spi.LockClock;
import java.time.Duration;
import java.util.Optional;

/**
 * Decides when an operation may close the connections of an application's pool to a read-only server, so that a new one can reach the
 * primary. The application may still read through that pool, so the pause between searches doubles while they find nothing.
 * Thread-safe.
 */
final class PrimarySearch {

    private static final Duration LENGTH = Duration.ofMillis(400);
    private static final Duration FIRST_PAUSE = Duration.ofMillis(800);
    private static final Duration LONGEST_PAUSE = FIRST_PAUSE.multipliedBy(4);

    @GuardedBy("this")
    private Duration pause = FIRST_PAUSE;

    private final ExpiringFlag isPaused;
    private final ExpiringFlag hasSearchedRecently;

    PrimarySearch(LockClock clock) {
        this.isPaused = new ExpiringFlag(clock);
        this.hasSearchedRecently = new ExpiringFlag(clock);
    }

    /** Returns the end of a new search, or empty during the pause. */
    synchronized Optional<Deadline> start(Deadline ofOperation) {
        if (isPaused.isSet()) {
            return Optional.empty();
        }
        if (!hasSearchedRecently.isSet()) {
            pause = FIRST_PAUSE; // the last search belonged to an earlier outage
        }
        isPaused.setFor(pause);
        hasSearchedRecently.setFor(pause.plus(LONGEST_PAUSE));
        pause = pause.compareTo(LONGEST_PAUSE) < 0 ? pause.multipliedBy(2) : pause;
        return Optional.of(ofOperation.share(2, Duration.ZERO).within(LENGTH));
    }

    /**
     * A search has found the primary. The next one may start at once, because the pool's other connections to the former primary are
     * useless.
     */
    synchronized void found() {
        pause = FIRST_PAUSE;
        isPaused.setFor(Duration.ZERO);
    }
}
