// SPDX-License-Identifier: Apache-2.0
package io.polylock.tck;

/**
 * Ends an attempt of a rule whose observation came too late to prove anything. This is the only reason for which {@link
 * RuleAttempts} repeats a rule, so a rule checks everything that it has seen before it throws this exception.
 */
final class TooLateException extends RuntimeException {

    private static final long serialVersionUID = 1L;

    /** @param reason what was late, for the report; it must not quote the backend, whose messages may contain secrets */
    TooLateException(String reason) {
        super(reason);
    }
}
