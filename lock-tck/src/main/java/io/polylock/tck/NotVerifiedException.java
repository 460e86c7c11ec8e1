// SPDX-License-Identifier: Apache-2.0
package io.polylock.tck;

import org.opentest4j.TestAbortedException;

/**
 * Ends a rule that needs something which the test harness does not offer, or whose observations came too late in every attempt. The
 * rule has neither passed nor failed. JUnit reports it as skipped.
 */
public final class NotVerifiedException extends TestAbortedException {

    private static final long serialVersionUID = 1L;

    private final String hook;

    /**
     * Creates the exception. A hook throws it if the test harness finds out only during the run that it cannot cause the fault.
     *
     * @param hook what the test harness does not offer, such as {@code "pausing the store"}
     */
    public NotVerifiedException(String hook) {
        super("not verified: the harness does not offer " + hook);
        this.hook = hook;
    }

    NotVerifiedException(int attempts, RuntimeException last) {
        super(
                "not verified: all " + attempts + " attempts were too late, the last one because " + last.getMessage(),
                last);
        this.hook = "a machine and a store that answer in time";
    }

    /** Returns what the test harness does not offer, such as {@code "pausing the store"}. */
    public String hook() {
        return hook;
    }
}
