// SPDX-License-Identifier: Apache-2.0
package io.polylock.explore;

import io.polylock.Lease;
import io.polylock.LeaseLostException;
import io.polylock.LossCause;
import io.polylock.ReleaseOutcome;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** A lease whose losses and releases are recorded for the checks of {@link ScenarioRun}. */
final class CheckedLease {

    private final CheckedManager manager;
    private final Lease lease;
    private final List<LossCause> reportedLosses = new ArrayList<>();
    private boolean releaseStarted;

    CheckedLease(CheckedManager manager, Lease lease) {
        this.manager = manager;
        this.lease = lease;
        lease.onLost(reportedLosses::add);
    }

    ReleaseOutcome release() {
        return manager.callRelease("release", () -> {
            releaseStarted = true;
            return lease.release();
        });
    }

    /** Closes the lease and returns the cause if it was lost. */
    Optional<LossCause> close() {
        return manager.callRelease("close of the lease", () -> {
            releaseStarted = true;
            try {
                lease.close();
                return Optional.empty();
            } catch (LeaseLostException e) {
                return Optional.of(e.lossCause());
            }
        });
    }

    CheckedManager manager() {
        return manager;
    }

    boolean isHeld() {
        return lease.isHeld();
    }

    boolean releaseStarted() {
        return releaseStarted;
    }

    long token() {
        return lease.fencingToken().orElseThrow();
    }

    private boolean lost() {
        return lease.toString().endsWith(" LOST");
    }

    /** Whether the lock may stay in the store until its TTL ends, because the manager must not release it. */
    boolean mayStayInStore() {
        return isHeld()
                || (lost()
                        && (!releaseStarted
                                || reportedLosses.contains(LossCause.CLOSED)
                                || reportedLosses.contains(LossCause.MAX_HOLD)));
    }

    /** The message of a violation, or an empty text. A lost lease must call its loss action exactly once. */
    String violation() {
        int expected = lost() ? 1 : 0;
        return reportedLosses.size() == expected
                ? ""
                : lease + " reported its loss " + reportedLosses.size() + " times: " + reportedLosses;
    }

    @Override
    public String toString() {
        return lease.toString();
    }
}
