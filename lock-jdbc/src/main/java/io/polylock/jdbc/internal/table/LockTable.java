// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.table;

import java.util.Objects;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The name of a lock table. Always includes the schema, because two clients with different {@code search_path}s must use the same table.
 * Immutable.
 */
public record LockTable(String schema, String name) {

    private static final Pattern NAME = Pattern.compile("(?:([a-z_][a-z0-9_]{0,62})\\.)?([a-z_][a-z0-9_]{0,62})");
    private static final String DEFAULT_SCHEMA = "public";

    /**
     * Parses a name.
     *
     * @throws IllegalArgumentException if it does not consist of one or two lower-case identifiers
     */
    public static LockTable of(String text) {
        Matcher matcher = NAME.matcher(Objects.requireNonNull(text, "table"));
        if (!matcher.matches()) {
            throw new IllegalArgumentException(
                    "the name of a lock table must have the form schema.table, each part with at most 63 characters of a to z, 0 to 9 and '_', but was '"
                            + text + "'");
        }
        return new LockTable(matcher.group(1) == null ? DEFAULT_SCHEMA : matcher.group(1), matcher.group(2));
    }

    /** The name for a statement in standard SQL. Quoted, because an identifier may be a reserved word. */
    public String quoted() {
        return '"' + schema + "\".\"" + name + '"';
    }

    /** The schema for a statement. */
    public String quotedSchema() {
        return '"' + schema + '"';
    }

    /** The schema, unless it is the default one. MySQL then uses the database of the connection. */
    public Optional<String> otherSchema() {
        return Optional.of(schema).filter(named -> !named.equals(DEFAULT_SCHEMA));
    }

    /** The name without quotes, for messages. */
    @Override
    public String toString() {
        return schema + "." + name;
    }
}
