// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.mysql.sql;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.polylock.jdbc.internal.table.NamedParameters;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * A statement with a value for each question mark.
 *
 * @param values numbers, text, and bytes
 */
public record BoundSql(String text, List<?> values) {

    /** Sends names, owners and labels as bytes, so that no character set of the connection changes them. */
    static BoundSql of(String text, Stream<?> values) {
        Stream<?> sent = values.map(value -> value instanceof String string ? string.getBytes(UTF_8) : value);
        return new BoundSql(text, sent.toList());
    }

    static BoundSql of(NamedParameters statement, Map<String, ?> values) {
        return of(statement.text(), statement.names().stream().map(values::get));
    }

    /** Hides the values, which include owner tokens. */
    @Override
    public String toString() {
        return text;
    }
}
