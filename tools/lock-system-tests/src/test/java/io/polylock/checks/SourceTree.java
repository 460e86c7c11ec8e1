// SPDX-License-Identifier: Apache-2.0
package io.polylock.checks;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;

/** Lists the files of the checkout. It enters no build directory, because other modules delete files there while a test runs. */
final class SourceTree {

    private SourceTree() {}

    static Stream<Path> files() {
        return below(Path.of(System.getProperty("polylock.root")));
    }

    private static Stream<Path> below(Path directory) {
        return entries(directory).stream()
                .filter(entry -> !entry.endsWith("target") && !entry.endsWith(".git"))
                .flatMap(entry -> Files.isDirectory(entry) ? below(entry) : Stream.of(entry));
    }

    private static List<Path> entries(Path directory) {
        try (Stream<Path> entries = Files.list(directory)) {
            return entries.toList();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
