// SPDX-License-Identifier: Apache-2.0
package io.polylock.operations;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * The worst result that is right for a row. In every row, the fencing tokens of writers are in order, no undo is dropped, no reader or
 * writer starves, and the leases from before the procedure survive, except those of a client that is cut off. A reader may get a
 * smaller token than a grant that the store has forgotten.
 *
 * @param forgotten what the store may forget
 * @param window for how long after the start of the procedure the store may forget it
 * @param longestWait the longest time for which a free lock is not granted
 * @param connectionsLeft the most connections that stay after all managers are closed
 * @param tries whether a call that tries a free lock may fail
 */
record Expected(Forgotten forgotten, Duration window, Duration longestWait, int connectionsLeft, Tries tries) {

    /** An asynchronous replica can also lack what was written just before the procedure. */
    private static final Duration LAG = Duration.ofSeconds(1);

    /** A little less than the three quarters of the default timeout that a quorum gives to its first step. */
    private static final Duration TIME_LIMIT = Duration.ofMillis(1_400);

    enum Tries {
        MAY_FAIL,
        /** A busy machine may make a call run into its timeout. The longest wait bounds that. */
        MAY_TIME_OUT
    }

    /** The writes that the store may lose although it has confirmed them. Each value includes those before it. */
    enum Forgotten {
        NOTHING,
        RELEASES,
        GRANTS,
        /** Also everything that a client writes while it is cut off with the primary. */
        GRANTS_AND_CUT_OFF_CLIENT
    }

    /** Nothing goes wrong, and a free lock is granted within this time. */
    static Expected noHarm(int longestWaitSeconds) {
        return new Expected(
                Forgotten.NOTHING, Duration.ZERO, Duration.ofSeconds(longestWaitSeconds), 0, Tries.MAY_FAIL);
    }

    /** The same, but with this result of the calls that try a free lock. */
    Expected with(Tries newTries) {
        return new Expected(forgotten, window, longestWait, connectionsLeft, newTries);
    }

    /** The same, but the store may lose releases in the first seconds. */
    Expected losingReleases(int seconds) {
        return new Expected(Forgotten.RELEASES, Duration.ofSeconds(seconds), longestWait, connectionsLeft, tries);
    }

    /** The same, but the store may lose grants and releases in the first seconds. */
    Expected losingGrants(int seconds) {
        return new Expected(Forgotten.GRANTS, Duration.ofSeconds(seconds), longestWait, connectionsLeft, tries);
    }

    /** The same, but the store may also lose all that the client which is cut off writes. */
    Expected andAllOfTheCutOffClient() {
        return new Expected(Forgotten.GRANTS_AND_CUT_OFF_CLIENT, window, longestWait, connectionsLeft, tries);
    }

    /** The same, but sessions may stay on a server whose commits never end. */
    Expected leavingConnections(int most) {
        return new Expected(forgotten, window, longestWait, most, tries);
    }

    /** Describes for the manual what can go wrong. */
    String harm() {
        String first = " of the first " + window.toSeconds() + " s";
        return switch (forgotten) {
            case NOTHING -> "nothing";
            case RELEASES -> "releases" + first;
            case GRANTS -> "**grants**" + first;
            case GRANTS_AND_CUT_OFF_CLIENT -> "**grants**" + first + ", and all of that client";
        };
    }

    /** Returns one sentence for each measure in which the result is worse than expected. */
    List<String> violations(Result result) {
        Predicate<Call> inWindow = call -> call.sentNanos() - result.startNanos() <= window.toNanos()
                && result.startNanos() - call.answeredNanos() <= LAG.toNanos();
        Predicate<Call> unprotected = call -> call.isCutOff() && forgotten == Forgotten.GRANTS_AND_CUT_OFF_CLIENT;
        Predicate<Call> grantMayBeLost =
                inWindow.and(call -> forgotten.compareTo(Forgotten.GRANTS) >= 0).or(unprotected);
        Predicate<Call> releaseMayBeLost = inWindow.and(call -> forgotten != Forgotten.NOTHING);

        Predicate<Result.Conflict> unexplained =
                conflict -> !grantMayBeLost.test(conflict.first()) && !unprotected.test(conflict.second());

        List<String> found = new ArrayList<>();
        report(found, "overlaps", result.overlaps().stream().filter(unexplained).map(result::describe));
        report(
                found,
                "outdated readers",
                result.outdatedReaders().stream().filter(unexplained).map(result::describe));
        report(found, "tokens out of order", result.wrongTokens().stream());
        report(found, "grants while cut off", result.forbiddenGrants().stream().map(result::describe));
        report(found, "starved", result.starved().stream());
        report(
                found,
                "leases lost",
                result.lost().stream().filter(grantMayBeLost.negate()).map(result::describe));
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
