// SPDX-License-Identifier: Apache-2.0
package io.polylock.tck.internal.harness;

import java.util.Comparator;

/** Reads the id of a rule, such as {@code REL-2}, from the name of its test. */
public final class RuleId {

    /** Orders ids by their group, and then by their number. */
    public static final Comparator<String> ORDER = Comparator.<String, String>comparing(
                    id -> id.replaceFirst("-.*", ""))
            .thenComparingInt(String::length)
            .thenComparing(Comparator.naturalOrder());

    private RuleId() {}

    public static String in(String displayName) {
        return displayName.split(" ", 2)[0];
    }
}
