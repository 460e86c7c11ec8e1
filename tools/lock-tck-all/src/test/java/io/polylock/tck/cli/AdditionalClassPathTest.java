// SPDX-License-Identifier: Apache-2.0
package io.polylock.tck.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.File;
import java.io.IOException;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("tools")
class AdditionalClassPathTest {

    @Test
    void jarsOfADirectoryAndPlacesAreFoundHereAndInOtherJvms(@TempDir Path directory) throws IOException {
        Path lib = Files.createDirectory(directory.resolve("lib"));
        Path first = Files.createFile(lib.resolve("a.jar"));
        Path second = Files.createFile(lib.resolve("b.jar"));
        Files.createFile(lib.resolve("notes.txt"));
        Path classes = Files.createDirectory(directory.resolve("classes"));

        AdditionalClassPath additional =
                AdditionalClassPath.parse(lib + File.separator + "*" + File.pathSeparator + classes);

        assertThat(additional.forChildJvms())
                .isEqualTo(String.join(
                        File.pathSeparator,
                        System.getProperty("java.class.path"),
                        first.toString(),
                        second.toString(),
                        classes.toString()));
        try (URLClassLoader loader = additional.loader(getClass().getClassLoader())) {
            assertThat(loader.getURLs())
                    .containsExactly(
                            first.toUri().toURL(),
                            second.toUri().toURL(),
                            classes.toUri().toURL());
        }
        assertThat(AdditionalClassPath.NONE.forChildJvms()).isEqualTo(System.getProperty("java.class.path"));
    }
}
