// SPDX-License-Identifier: Apache-2.0
package io.polylock.tck;

import org.opentest4j.TestAbortedException;

/**
 * Ends a rule that does not apply, because it is about a feature that the backend does not declare. JUnit reports it as skipped.
 */
public final class FeatureAbsentException extends TestAbortedException {

    private static final long serialVersionUID = 1L;

    private final String feature;

    FeatureAbsentException(String feature) {
        super("feature absent: " + feature);
        this.feature = feature;
    }

    /** Returns the simple name of the feature's type. */
    public String feature() {
        return feature;
    }
}
