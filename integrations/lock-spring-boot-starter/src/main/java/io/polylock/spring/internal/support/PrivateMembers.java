// SPDX-License-Identifier: Apache-2.0
package io.polylock.spring.internal.support;

import java.util.Optional;
import org.springframework.beans.DirectFieldAccessor;

/** Reads private fields of other libraries, and warns if a version lacks them. */
public final class PrivateMembers {

    private static final OneTimeWarnings WARNINGS = new OneTimeWarnings();

    private PrivateMembers() {}

    /**
     * Returns the value of a field, or empty if it is null or missing.
     *
     * @param consequence what happens without the field, and the remedy
     */
    public static Optional<Object> read(Object owner, String field, String consequence) {
        try {
            return Optional.ofNullable(new DirectFieldAccessor(owner).getPropertyValue(field));
        } catch (RuntimeException missing) {
            warnOfMissing(owner.getClass().getName() + "." + field, consequence);
            return Optional.empty();
        }
    }

    public static void warnOfMissing(String member, String consequence) {
        WARNINGS.warn("Polylock cannot use " + member + " in this version of its library, so " + consequence
                + ", or upgrade Polylock");
    }
}
