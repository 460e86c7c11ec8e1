// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.fence;

import io.polylock.jdbc.internal.table.LockTable;
import java.util.Optional;

/**
 * The name of a fence table. Without a schema, statements find it as they find the tables of the application.
 */
public record FenceName(Optional<String> schema, String table) {

    public static final FenceName DEFAULT = new FenceName(Optional.empty(), "polylock_fence");

    /** Throws {@link IllegalArgumentException} if the text is not one or two lower-case identifiers. */
    public static FenceName of(String text) {
        LockTable parts = LockTable.of(text);
        return new FenceName(Optional.of(parts.schema()).filter(named -> text.contains(".")), parts.name());
    }

    String quoted(char quote) {
        return schema.map(named -> quote + named + quote + ".").orElse("") + quote + table + quote;
    }

    @Override
    public String toString() {
        return schema.map(named -> named + ".").orElse("") + table;
    }
}
