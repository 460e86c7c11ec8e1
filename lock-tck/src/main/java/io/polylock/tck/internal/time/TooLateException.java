// SPDX-License-Identifier: Apache-2.0
package io.polylock.tck.internal.time;

/**
 * Ends an attempt of a rule whose observation came too late to prove anything. This is the only reason for which {@code
 * RuleAttempts} repeats a rule, so a rule checks everything that it has seen before it throws this exception.
 */
public final class TooLateException extends RuntimeException {

    private static final long serialVersionUID = 1L;

    /** The reason says what was late, for the report. It must not quote the backend, whose messages may contain secrets. */
    public TooLateException(String reason) {
        super(reason);
    }
}
