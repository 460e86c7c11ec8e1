// SPDX-License-Identifier: Apache-2.0
package io.polylock.spring.internal.call;

import io.polylock.spring.Locked;
import io.polylock.spring.internal.support.OneTimeWarnings;
import io.polylock.spring.internal.support.PolylockProperties.Reaction;

/** Tells the application that a {@link Locked} method may get stale data, or let the next holder get it. Thread-safe. */
public final class StaleData {

    private final Reaction reaction;
    private final OneTimeWarnings warnings = new OneTimeWarnings();

    public StaleData(Reaction reaction) {
        this.reaction = reaction;
    }

    /** Warns or refuses the call. The problem is a sentence without its subject, and the same for all calls of the method. */
    void report(LockedCall call, String problem) {
        if (reaction == Reaction.FAIL) {
            throw new IllegalStateException("@Locked refuses the call of " + call.method() + ". It " + problem);
        }
        warn(call, problem);
    }

    /** For a problem that shows too late for a refusal. */
    void warn(LockedCall call, String problem) {
        warnings.warn(call.method() + problem, subjectOf(call) + " " + problem);
    }

    /** For a limit that a correct method has too. */
    public void inform(LockedCall call, String limit) {
        warnings.inform(call.method() + limit, subjectOf(call) + " " + limit);
    }

    private static String subjectOf(LockedCall call) {
        return call.method().isAnnotated()
                ? "The @Locked method " + call.method()
                : "The work of " + call.method() + " under the lock '"
                        + call.locks().firstKey() + "'";
    }
}
