// SPDX-License-Identifier: Apache-2.0
package io.polylock.servers;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/** Creates temporary directories that are deleted when this JVM ends. */
final class TemporaryDirectory {

    private static final String REMOVE_AT_END = """
            cat >/dev/null
            rm -rf "$1"
            """;

    private TemporaryDirectory() {}

    static Path create(String prefix) throws IOException {
        Path directory = Files.createTempDirectory(prefix);
        CleanupShell.start(REMOVE_AT_END, List.of(directory.toString()));
        return directory;
    }

    /** The path for an entry of an archive that is unpacked into a directory. */
    static Path placeOfEntry(Path directory, String entry) throws IOException {
        Path target = directory.resolve(entry).normalize();
        if (!target.startsWith(directory)) {
            throw new IOException("an entry of the archive is outside its directory: " + entry);
        }
        return target;
    }
}
