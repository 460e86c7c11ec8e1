// SPDX-License-Identifier: Apache-2.0
package io.polylock.tck;

/** A circumstance of a failed rule. It is added to the failure as a suppressed exception, so that the failure keeps its type. */
final class RuleContext extends Exception {

    private static final long serialVersionUID = 1L;

    RuleContext(String circumstance) {
        super(circumstance);
        setStackTrace(new StackTraceElement[0]);
    }
}
