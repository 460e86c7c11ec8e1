// SPDX-License-Identifier: Apache-2.0
package io.polylock.spring.internal.support;

/** Ends the start of an application that uses Polylock in a way that cannot work. */
public final class InvalidSetupException extends IllegalStateException {

    private static final long serialVersionUID = 1L;

    private final String problem;
    private final String remedy;

    /** Creates the exception from two parts of one sentence. */
    public InvalidSetupException(String problem, String remedy) {
        super(problem + ": " + remedy);
        this.problem = problem;
        this.remedy = remedy;
    }

    public String problem() {
        return problem;
    }

    public String remedy() {
        return remedy;
    }
}
