// SPDX-License-Identifier: Apache-2.0
package com.example.recipes;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.ByteArrayOutputStream;
import java.io.File;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jetbrains.kotlin.cli.common.ExitCode;
import org.jetbrains.kotlin.cli.jvm.K2JVMCompiler;

/** Compiles Kotlin sources against the classes of the tests and their dependencies. */
final class KotlinCompiler {

    private KotlinCompiler() {}

    /**
     * Compiles a file, or all files of a directory.
     *
     * @throws AssertionError if the compiler reports a warning or an error, with its messages
     */
    static void compile(Path classes, Path source, String... options) {
        List<String> arguments = new ArrayList<>(List.of(
                "-no-stdlib",
                "-no-reflect",
                "-Werror",
                "-jvm-target",
                "25",
                "-classpath",
                classPath(),
                "-d",
                classes.toString()));
        arguments.addAll(List.of(options));
        arguments.add(source.toString());
        ByteArrayOutputStream messages = new ByteArrayOutputStream();
        ExitCode exitCode =
                new K2JVMCompiler().exec(new PrintStream(messages, true, UTF_8), arguments.toArray(String[]::new));
        if (exitCode != ExitCode.OK) {
            throw new AssertionError(exitCode + "\n" + messages.toString(UTF_8));
        }
    }

    /** The class path of the tests without missing directories, about which the compiler would warn. */
    private static String classPath() {
        return Stream.of(System.getProperty("java.class.path").split(File.pathSeparator, -1))
                .filter(entry -> Files.exists(Path.of(entry)))
                .collect(Collectors.joining(File.pathSeparator));
    }
}
