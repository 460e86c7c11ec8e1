// SPDX-License-Identifier: Apache-2.0
package io.polylock.command;

import java.io.IOException;
import java.nio.charset.CharacterCodingException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.TypeConversionException;

/**
 * Reads the URL of a store from the file of an argument {@code @FILE}, in the format of picocli's simplified argument files. Picocli cannot
 * expand it here, because it would also expand the names of locks and the arguments of the program that runs.
 */
public final class UrlArgument implements ITypeConverter<String> {

    /** The end of the description of each such argument. */
    public static final String HELP =
            "@FILE reads it from a file, and the default is the environment variable POLYLOCK_URL."
                    + " Both keep a password out of the list of processes.";

    /** For picocli. */
    public UrlArgument() {}

    /** Returns the argument, or else the variable. A default value of picocli would change a password with a dollar sign. */
    public static Optional<String> orVariable(Optional<String> argument) {
        return argument.or(() -> Optional.ofNullable(System.getenv("POLYLOCK_URL")))
                .filter(url -> !url.isBlank());
    }

    @Override
    public String convert(String argument) {
        if (!argument.startsWith("@")) {
            return argument;
        }
        String file = "the file " + argument.substring(1);
        List<String> lines;
        try {
            lines = Files.readString(Path.of(argument.substring(1)))
                    .replace("\uFEFF", "")
                    .lines()
                    .map(String::strip)
                    .filter(line -> !line.isEmpty() && !line.startsWith("#"))
                    .toList();
        } catch (CharacterCodingException e) {
            throw new TypeConversionException(file + " is not text in UTF-8; save it in that encoding");
        } catch (IOException e) {
            throw new TypeConversionException(file + " is missing or cannot be read");
        }
        if (lines.size() != 1) {
            throw new TypeConversionException(file + " must have one line with a URL, but has " + lines.size());
        }
        return lines.getFirst();
    }
}
