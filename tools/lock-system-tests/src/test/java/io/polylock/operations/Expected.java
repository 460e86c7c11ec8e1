// SPDX-License-Identifier: Apache-2.0
package io.polylock.operations;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * The worst result that is right for a row. In every row, no leases overlap, no update is lost, the fencing tokens of writers are in order,
 * no undo is dropped, no reader or writer starves, and all leases survive, except those of a client that is cut off.
 *
 * @param lostReleases for how long after the start of the procedure the store may forget releases. A reader may then join a group that has
 *     ended, and get its token
 * @param longestWait the longest time for which a free lock is not granted
 * @param connectionsLeft the most connections that stay after all managers are closed
 * @param tries whether a call that tries a free lock may fail
 */
record Expected(Duration lostReleases, Duration longestWait, int connectionsLeft, Tries tries) {

    /** The release of a lease from just before the procedure falls into it. */
    private static final Duration LAG = Duration.ofSeconds(1);

    /** A little less than the three quarters of the default timeout that a quorum gives to its first step. */
    private static final Duration TIME_LIMIT = Duration.ofMillis(1_400);

    enum Tries {
        MAY_FAIL,
        /** A busy machine may make a call run into its timeout. The longest wait bounds that. */
        MAY_TIME_OUT
    }

    /** Nothing goes wrong, and a free lock is granted within this time. */
    static Expected noHarm(int longestWaitSeconds) {
        return new Expected(Duration.ZERO, Duration.ofSeconds(longestWaitSeconds), 0, Tries.MAY_FAIL);
    }

    /** The same, but with this result of the calls that try a free lock. */
    Expected with(Tries newTries) {
        return new Expected(lostReleases, longestWait, connectionsLeft, newTries);
    }

    /** The same, but the store may lose releases in the first seconds. */
    Expected losingReleases(int seconds) {
        return new Expected(Duration.ofSeconds(seconds), longestWait, connectionsLeft, tries);
    }

    /** The same, but sessions may stay on a server whose commits never end. */
    Expected leavingConnections(int most) {
        return new Expected(lostReleases, longestWait, most, tries);
    }

    /** Describes for the manual what can go wrong. */
    String harm() {
        return lostReleases.isZero() ? "nothing" : "releases of the first " + lostReleases.toSeconds() + " s";
    }

    /** Returns one sentence for each measure in which the result is worse than expected. */
    List<String> violations(Result result) {
        Predicate<Call> releaseMayBeLost = call -> !lostReleases.isZero()
                && call.sentNanos() - result.startNanos() <= lostReleases.toNanos()
                && result.startNanos() - call.answeredNanos() <= LAG.toNanos();

        List<String> found = new ArrayList<>();
        report(found, "overlaps", result.overlaps().stream().map(result::describe));
        report(
                found,
                "outdated readers",
                result.outdatedReaders().stream()
                        .filter(conflict -> !releaseMayBeLost.test(conflict.first()))
                        .map(result::describe));
        report(found, "tokens out of order", result.wrongTokens().stream());
        report(found, "grants while cut off", result.forbiddenGrants().stream().map(result::describe));
        report(found, "starved", result.starved().stream());
        report(found, "leases lost", result.lost().stream().map(result::describe));
        report(
                found,
                "free locks refused",
                result.refused().stream().filter(releaseMayBeLost.negate()).map(result::describe));
        if (tries != Tries.MAY_FAIL) {
            report(
                    found,
                    "tries failed",
                    result.failures().stream()
                            .filter(failure -> failure.call().length().compareTo(TIME_LIMIT) < 0)
                            .map(failure -> result.describe(failure.call()) + ": " + failure.message()));
        }
        if (result.longestWait().length().compareTo(longestWait) > 0) {
            found.add("no grant for " + result.describe(result.longestWait()));
        }
        if (result.lostUpdates() > 0) {
            found.add("updates lost: " + result.lostUpdates());
        }
        result.harmToApplication().ifPresent(error -> found.add("the application cannot write: " + error));
        if (result.droppedUndos() > 0) {
            found.add("undos dropped: " + result.droppedUndos());
        }
        if (result.connectionsLeft() > connectionsLeft) {
            found.add("connections left: " + result.connectionsLeft());
        }
        return found;
    }

    private static void report(List<String> found, String measure, Stream<String> cases) {
        List<String> all = cases.toList();
        if (!all.isEmpty()) {
            found.add(measure + ": " + all.size() + ", such as " + all.get(all.size() - 1));
        }
    }
}
