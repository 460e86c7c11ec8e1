// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.table;

import io.polylock.spi.LockRequest;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;

/**
 * A statement whose parameters, such as {@code :name}, were replaced by question marks.
 *
 * @param names the name for each question mark
 */
public record NamedParameters(String text, List<String> names) {

    private static final Pattern PARAMETER = Pattern.compile("(?<!:):([a-zA-Z]+)");

    /** The values of the parameters name, owner, label and ttl. The map can take further ones. */
    public static Map<String, Object> valuesOf(LockRequest request) {
        Map<String, Object> values = new HashMap<>();
        values.put("name", request.name().value());
        values.put("owner", request.owner().value());
        values.put("label", request.label());
        values.put("ttl", request.ttlMicros());
        return values;
    }

    public static NamedParameters of(String sql) {
        return new NamedParameters(
                PARAMETER.matcher(sql).replaceAll("?"),
                PARAMETER.matcher(sql).results().map(found -> found.group(1)).toList());
    }
}
