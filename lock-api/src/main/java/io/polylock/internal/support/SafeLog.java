// SPDX-License-Identifier: Apache-2.0
package io.polylock.internal.support;

import io.polylock.LockException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;

/** The logger of the library, {@code io.polylock}. Ignores exceptions of log handlers, because they must not end a renewal. */
public final class SafeLog {

    private static final Logger LOG = System.getLogger("io.polylock");

    private SafeLog() {}

    public static void log(Level level, String message) {
        BestEffort.quietly(() -> LOG.log(level, message));
    }

    public static void log(Level level, String message, Throwable cause) {
        BestEffort.quietly(() -> LOG.log(level, message, cause));
    }

    /** Logs one line with the reason of a failure, and its stack trace at DEBUG. */
    public static void logFailure(Level level, String message, Throwable failure) {
        BestEffort.quietly(() -> LOG.log(level, withReason(message, failure)));
        log(Level.DEBUG, message, failure);
    }

    static String withReason(String message, Throwable failure) {
        String reason = failure instanceof LockException ? String.valueOf(failure.getMessage()) : failure.toString();
        return message + ": " + reason.lines().findFirst().orElse("");
    }
}
