// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.mysql.sql;

import io.polylock.jdbc.internal.table.NamedParameters;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.function.Function;

/** An INSERT of any number of rows, which changes existing rows instead. Only its rows have parameters. */
record RowsInsert(String head, NamedParameters row, String tail) {

    /** @param parser replaces the placeholders of {@link MySqlStatements} */
    static RowsInsert of(Function<String, NamedParameters> parser, String columns, String row, String assignments) {
        return new RowsInsert(
                parser.apply("INSERT INTO $TABLE (" + columns + ") VALUES ").text(),
                parser.apply(row),
                parser.apply(" ON DUPLICATE KEY UPDATE " + assignments).text());
    }

    BoundSql bind(List<Map<String, Object>> rows) {
        return BoundSql.of(
                head + String.join(",", Collections.nCopies(rows.size(), row.text())) + tail,
                rows.stream().flatMap(values -> row.names().stream().map(values::get)));
    }
}
