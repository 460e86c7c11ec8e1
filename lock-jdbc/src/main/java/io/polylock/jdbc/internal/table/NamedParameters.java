// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.table;

import java.util.List;
import java.util.regex.Pattern;

/**
 * A statement whose parameters, such as {@code :name}, were replaced by question marks.
 *
 * @param names the name for each question mark
 */
public record NamedParameters(String text, List<String> names) {

    private static final Pattern PARAMETER = Pattern.compile("(?<!:):([a-zA-Z]+)");

    public static NamedParameters of(String sql) {
        return new NamedParameters(
                PARAMETER.matcher(sql).replaceAll("?"),
                PARAMETER.matcher(sql).results().map(found -> found.group(1)).toList());
    }
}
