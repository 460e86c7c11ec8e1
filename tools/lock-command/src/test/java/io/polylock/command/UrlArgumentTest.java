// SPDX-License-Identifier: Apache-2.0
package io.polylock.command;

import static java.nio.charset.StandardCharsets.UTF_16;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The URL of a store in a file. */
class UrlArgumentTest {

    private static final String URL = "redis://:a#b$$c\\d@localhost";

    @TempDir
    private Path directory;

    @ParameterizedTest
    @ValueSource(strings = {URL, URL + "\n", "\uFEFF" + URL + " \r\n\r\n", "\uFEFF# production\n  " + URL})
    void aFileIsReadAsEditorsSaveIt(String content) throws IOException {
        assertThat(new UrlArgument().convert("@" + Files.writeString(directory.resolve("url"), content)))
                .isEqualTo(URL);
    }

    @Test
    void aWrongFileNamesItsCauseAndNotItsContent() throws IOException {
        Path file = directory.resolve("url");
        assertThatThrownBy(() -> new UrlArgument().convert("@" + file)).hasMessageContaining("is missing");
        Files.writeString(file, URL, UTF_16);
        assertThatThrownBy(() -> new UrlArgument().convert("@" + file)).hasMessageContaining("UTF-8");
        Files.writeString(file, URL + "\n" + URL);
        assertThatThrownBy(() -> new UrlArgument().convert("@" + file)).hasMessageEndingWith("but has 2");
    }

    @ParameterizedTest
    @ValueSource(strings = {"ls -u @", "release a --url=@", "run -u @ a true", "quorum status @", "quorum init @"})
    void eachCommandReadsIt(String command) throws IOException {
        Path file = Files.writeString(directory.resolve("url"), "fromfile://localhost\n");
        StringWriter err = new StringWriter();

        int _ = LockCommands.commandLine()
                .setErr(new PrintWriter(err))
                .execute(command.replace("@", "@" + file).split(" "));

        assertThat(err.toString()).contains("fromfile");
    }
}
