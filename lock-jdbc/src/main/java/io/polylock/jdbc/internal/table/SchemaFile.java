// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.table;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.Objects;

/**
 * A file in the package {@code io.polylock.jdbc} that creates a table if there is none.
 *
 * @param table the name of the table in the file
 */
public record SchemaFile(String file, String table) {

    /** The statement of the file for another table. */
    public String statement(String quotedTable) {
        return statement().replace("EXISTS " + table, "EXISTS " + quotedTable);
    }

    /** The statement of the file. */
    private String statement() {
        try (InputStream content = SchemaFile.class.getResourceAsStream("/io/polylock/jdbc/" + file)) {
            return new String(Objects.requireNonNull(content, file).readAllBytes(), UTF_8);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
