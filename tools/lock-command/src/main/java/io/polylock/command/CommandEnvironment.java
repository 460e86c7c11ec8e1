// SPDX-License-Identifier: Apache-2.0
package io.polylock.command;

import io.polylock.Lease;
import java.util.List;
import java.util.Map;

/** The environment variables of a command that runs under a lock. */
final class CommandEnvironment {

    private static final String NAME = "POLYLOCK_NAME";
    private static final String TOKEN = "POLYLOCK_TOKEN";

    /** The launcher script has put the previous value of LC_ALL here if it has set another locale for the JVM. */
    private static final String PREVIOUS_LOCALE = "POLYLOCK_LC_ALL";

    private static final String LOCALE = "LC_ALL";

    private CommandEnvironment() {}

    static void prepare(Map<String, String> environment, Lease lease) {
        environment.put(NAME, lease.lockName());
        if (lease.fencingToken().isPresent()) {
            environment.put(TOKEN, Long.toString(lease.fencingToken().getAsLong()));
        } else {
            environment.remove(TOKEN); // may be that of an outer polylock
        }
        String previous = environment.remove(PREVIOUS_LOCALE);
        if (previous != null) {
            environment.remove(LOCALE);
            if (!previous.isEmpty()) {
                environment.put(LOCALE, previous);
            }
        }
    }

    /** Returns the variables that only the command of this lease has; none without a fencing token, because stores share names. */
    static List<String> identifying(Lease lease) {
        return lease.fencingToken().isPresent()
                ? List.of(
                        NAME + "=" + lease.lockName(),
                        TOKEN + "=" + lease.fencingToken().getAsLong())
                : List.of();
    }
}
