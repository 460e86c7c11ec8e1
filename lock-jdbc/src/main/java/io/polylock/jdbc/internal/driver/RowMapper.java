// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.driver;

import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;

/** Converts a row of a result. */
public interface RowMapper<T> {

    T read(ResultSet row) throws SQLException;

    /** Converts all rows, and closes the result. */
    default List<T> readAll(ResultSet result) throws SQLException {
        try (result) {
            List<T> rows = new ArrayList<>(1);
            while (result.next()) {
                rows.add(read(result));
            }
            return rows;
        }
    }
}
