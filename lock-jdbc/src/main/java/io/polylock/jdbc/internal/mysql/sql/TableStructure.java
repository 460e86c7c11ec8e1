// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.mysql.sql;

import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** The columns, keys, engine and triggers of a lock table, and what is wrong with them. Immutable. */
public record TableStructure(List<String> parts) {

    private static final String READ = """
            SELECT 'column', CAST(COLUMN_NAME AS BINARY), CAST(COLUMN_TYPE AS BINARY), CAST(EXTRA AS BINARY)
            FROM information_schema.COLUMNS WHERE TABLE_SCHEMA = ? AND TABLE_NAME = ?
            UNION ALL SELECT 'engine', CAST(ENGINE AS BINARY), NULL, NULL
            FROM information_schema.TABLES WHERE TABLE_SCHEMA = ? AND TABLE_NAME = ?
            UNION ALL SELECT 'unique key on', CAST(COLUMN_NAME AS BINARY), CAST(SUB_PART AS BINARY), NULL
            FROM information_schema.STATISTICS WHERE TABLE_SCHEMA = ? AND TABLE_NAME = ? AND NON_UNIQUE = 0
            UNION ALL SELECT 'trigger', CAST(TRIGGER_NAME AS BINARY), NULL, NULL
            FROM information_schema.TRIGGERS WHERE EVENT_OBJECT_SCHEMA = ? AND EVENT_OBJECT_TABLE = ?""";

    /** Binary columns, because each collation treats some different names as equal. */
    private static final List<String> REQUIRED = List.of(
            "column name varbinary(1020)",
            "column owner varbinary(32)",
            "column label varbinary(1020)",
            "column token bigint",
            "column expires bigint",
            "column has_waiters tinyint",
            "engine InnoDB",
            "unique key on name");

    /** A trigger or a generated key would replace the answer of a statement, and another key would let it change another row. */
    private static final Pattern FORBIDDEN = Pattern.compile("(?s)trigger .*|unique key on .*|.* auto_increment.*");

    /** Reads one row for each part. A user sees only the parts on which it has privileges. */
    public static BoundSql query(String database, String table) {
        return new BoundSql(
                READ,
                Collections.nCopies(4, List.of(database, table)).stream()
                        .flatMap(List::stream)
                        .toList());
    }

    /** Describes a part, without the display widths of MariaDB's integers. */
    public static String part(ResultSet row) throws SQLException {
        return String.join(" ", row.getString(1), LockRow.text(row, 2), LockRow.text(row, 3), LockRow.text(row, 4))
                .replaceFirst("int\\([0-9]+\\)", "int")
                .strip();
    }

    public boolean exists() {
        return !parts.isEmpty();
    }

    /** The clause of ALTER TABLE that readers need. Empty if there is none. A shorter column could cut off entries without an error. */
    public Optional<String> changeForReaders() {
        if (parts.contains("column readers mediumblob") || parts.contains("column readers longblob")) {
            return Optional.empty();
        }
        boolean exists = parts.stream().anyMatch(part -> part.startsWith("column readers "));
        return Optional.of((exists ? "MODIFY" : "ADD") + " COLUMN readers MEDIUMBLOB");
    }

    /** Empty if the table can keep locks. Further columns and indexes do no harm. */
    public Optional<String> faults() {
        Stream<String> missing =
                REQUIRED.stream().filter(part -> !parts.contains(part)).map(part -> "lacks the " + part);
        Stream<String> forbidden = parts.stream()
                .filter(part ->
                        !REQUIRED.contains(part) && FORBIDDEN.matcher(part).matches())
                .map(part -> "has the " + part);
        return Stream.concat(missing, forbidden).reduce((first, second) -> first + ", and " + second);
    }
}
