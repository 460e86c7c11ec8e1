// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.mysql.sql;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.polylock.jdbc.internal.table.NamedParameters;
import java.util.List;
import java.util.Map;

/**
 * A statement with a value for each question mark.
 *
 * @param values numbers, text, and bytes
 */
public record BoundSql(String text, List<?> values) {

    /** Names, owners and labels are sent as bytes, so that no character set of the connection changes them. */
    static byte[] bytes(String text) {
        return text.getBytes(UTF_8);
    }

    static BoundSql of(NamedParameters statement, Map<String, ?> values) {
        return new BoundSql(
                statement.text(), statement.names().stream().map(values::get).toList());
    }

    /** Hides the values, which include owner tokens. */
    @Override
    public String toString() {
        return text;
    }
}
