// SPDX-License-Identifier: Apache-2.0
package io.polylock.engine.internal.queue;

import io.polylock.engine.internal.support.RecentValues;
import io.polylock.spi.LockName;
import java.time.Duration;
import java.util.Optional;

/**
 * What a queue knows about the other managers that wait for its lock: whether there are any, and whether they use their turns.
 * {@link WaitQueues} guards it.
 *
 * <p>After its turn a manager pauses until the store signals a release. If it finds the lock free at the end of such a long pause, the
 * notified manager is assumed dead, and the next pauses are short. They become long again after some time, or when other managers
 * have used several of them in a row.
 */
final class Turns {

    /** If a notified manager has not asked for the lock after this time, it is assumed dead. */
    private static final long NOTIFIED_MANAGER_DEAD_NANOS =
            Duration.ofMillis(50).toNanos();

    /**
     * The manager assumes that it is alone after this many releases without a sign of others. One is not enough, because a store
     * without signals sees a waiting manager only when that polls.
     */
    private static final int RELEASES_UNTIL_ALONE = 4;

    private static final int USED_PAUSES_UNTIL_ALIVE = 3;

    enum Pause {
        NONE,
        SHORT,
        LONG
    }

    private final LockName name;
    private final RecentValues<Boolean> silentManagers;
    private int releasesWithoutOthers = RELEASES_UNTIL_ALONE;
    private Pause pause = Pause.NONE;
    private long pauseStart;
    private int usedShortPauses;

    Turns(LockName name, RecentValues<Boolean> silentManagers) {
        this.name = name;
        this.silentManagers = silentManagers;
    }

    /** Returns whether another manager has held the lock or waited for it during the last few turns. */
    boolean isShared() {
        return releasesWithoutOthers < RELEASES_UNTIL_ALONE;
    }

    void otherManagerSeen() {
        releasesWithoutOthers = 0;
    }

    void releasedWithoutOthers() {
        releasesWithoutOthers = Math.min(releasesWithoutOthers + 1, RELEASES_UNTIL_ALONE);
        pause = Pause.NONE;
    }

    boolean assumesDeadManager() {
        return silentManagers.get(name).isPresent();
    }

    void pauseStarted(Pause started, long now) {
        pause = started;
        pauseStart = now;
    }

    /** The pause has ended without telling anything about other managers. */
    void pauseEnded() {
        pause = Pause.NONE;
    }

    /** Another manager holds the lock or has released it. */
    void pauseUsed() {
        if (pause == Pause.SHORT && ++usedShortPauses >= USED_PAUSES_UNTIL_ALIVE) {
            silentManagers.set(name, Optional.empty());
        }
        pause = Pause.NONE;
    }

    /** This manager has acquired the lock. */
    void acquired(long now) {
        if (pause == Pause.LONG && now - pauseStart >= NOTIFIED_MANAGER_DEAD_NANOS) {
            silentManagers.set(name, Optional.of(true));
        }
        if (pause != Pause.NONE) {
            usedShortPauses = 0;
        }
        pause = Pause.NONE;
    }
}
