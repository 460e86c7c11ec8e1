// SPDX-License-Identifier: Apache-2.0
package io.polylock.servers;

import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;

/** Runs a program until it ends. */
final class Command {

    private static final Duration LIMIT = Duration.ofSeconds(60);

    private Command() {}

    /**
     * Runs a program in a directory, without input, and returns its output.
     *
     * @throws IllegalStateException with the output, if the program cannot be started, fails, or does not end in time
     */
    static String run(List<String> command, Path directory) {
        return run(command, directory, "");
    }

    /** Runs a program with this input. See {@link #run(List, Path)}. */
    static String run(List<String> command, Path directory, String input) {
        try {
            Path scratch = Files.createTempDirectory("polylock-command-");
            try {
                return run(command, directory, Files.writeString(scratch.resolve("in"), input), scratch.resolve("out"));
            } finally {
                Files.deleteIfExists(scratch.resolve("in"));
                Files.deleteIfExists(scratch.resolve("out"));
                Files.delete(scratch);
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    // Uses files, because pipes would need a thread that reads while this one writes.
    private static String run(List<String> command, Path directory, Path in, Path out) throws IOException {
        Process process = start(command, directory.toFile(), in.toFile(), out.toFile());
        boolean ended = Await.within(LIMIT, () -> !process.isAlive());
        process.destroyForcibly();
        String printed = new String(Files.readAllBytes(out), StandardCharsets.UTF_8);
        if (!ended || process.exitValue() != 0) {
            throw new IllegalStateException(String.join(" ", command)
                    + (ended ? " ended with " + process.exitValue() : " did not end within " + LIMIT) + ":\n"
                    + printed);
        }
        return printed;
    }

    private static Process start(List<String> command, File directory, File in, File out) {
        try {
            return new ProcessBuilder(command)
                    .directory(directory)
                    .redirectErrorStream(true)
                    .redirectInput(in)
                    .redirectOutput(out)
                    .start();
        } catch (IOException e) {
            throw new IllegalStateException(command.getFirst() + " cannot be run: " + e.getMessage(), e);
        }
    }
}
