// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.table;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.Objects;

/**
 * A file in the package {@code io.polylock.jdbc} that creates the lock table if there is none.
 *
 * @param table the name of the table in the file
 */
public record SchemaFile(String file, String table) {

    /** The statement of the file for another table. */
    public String statement(String quotedTable) {
        try (InputStream content = SchemaFile.class.getResourceAsStream("/io/polylock/jdbc/" + file)) {
            String text = new String(Objects.requireNonNull(content, file).readAllBytes(), UTF_8);
            return text.replace("EXISTS " + table, "EXISTS " + quotedTable);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
