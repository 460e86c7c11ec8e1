// SPDX-License-Identifier: Apache-2.0
package io.polylock.redissupport.internal;

import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;

/** The failures of a request that do not depend on the client. The {@code serverName} is the address of the server. */
public final class RequestFailures {

    private RequestFailures() {}

    public static LockBackendException noTimeLeft(String serverName) {
        return new LockBackendException(
                Outcome.NOT_APPLIED, "the time for the answer was over before anything was sent to " + serverName);
    }

    /** Sets the interrupt flag again, because the engine throws the {@link InterruptedException}. */
    public static LockBackendException interrupted(String serverName, Throwable cause) {
        Thread.currentThread().interrupt();
        return new LockBackendException(
                Outcome.NOT_APPLIED, "interrupted while waiting for a connection to " + serverName, cause);
    }

    /** A reply that no lock script sends. */
    public static LockBackendException unexpected(String serverName, Object reply) {
        return answeredWith(serverName, ReplyValues.kind(reply));
    }

    static LockBackendException answeredWith(String serverName, String what) {
        return new LockBackendException(
                Outcome.UNKNOWN,
                serverName + " answered a lock script with " + what + "; whether the request was applied is unknown");
    }
}
