// SPDX-License-Identifier: Apache-2.0
package io.polylock.command;

import io.polylock.Lease;
import io.polylock.internal.Checks;
import java.io.File;
import java.io.FileInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The program of {@code polylock run}.
 *
 * @param shell the words that {@code -c} puts before the arguments; otherwise empty
 * @param arguments the last arguments of this process
 */
record Program(List<String> shell, List<String> arguments) {

    private static final Pattern INTERPRETER = Pattern.compile("#![ \t]*([^ \t\n]+)[ \t\n]");
    private static final int FIRST_LINE = 256;

    List<String> words() {
        List<String> words = new ArrayList<>(shell);
        words.addAll(arguments);
        return words;
    }

    String name() {
        return words().getFirst();
    }

    /** Fails if the program cannot be started. Afterwards, that cannot be told from a program that exits with 126 or 127. */
    void check() {
        String path = name().contains("/") ? "" : System.getenv().getOrDefault("PATH", "/bin:/usr/bin");
        if (!ArgumentText.isIntact(path) || !ArgumentText.isIntact(name())) {
            return; // Java cannot name the file
        }
        boolean exists = false;
        for (String directory : path.split(":", -1)) {
            File file = directory.isEmpty() ? new File(name()) : new File(directory, name());
            if (file.isFile() && file.canExecute()) {
                checkInterpreter(file);
                return;
            }
            exists |= !name().isEmpty() && file.exists();
        }
        throw exists
                ? failure(ExitCodes.CANNOT_START, "cannot be run: it is not an executable file")
                : failure(ExitCodes.NOT_FOUND, "was not found; check the PATH");
    }

    private void checkInterpreter(File file) {
        try (InputStream content = new FileInputStream(file)) {
            Matcher line = INTERPRETER.matcher(new String(content.readNBytes(FIRST_LINE), ArgumentText.ENCODING));
            if (line.lookingAt() && ArgumentText.isIntact(line.group(1)) && !new File(line.group(1)).exists()) {
                throw failure(
                        ExitCodes.NOT_FOUND, "needs '" + Checks.printable(line.group(1)) + "', which was not found");
            }
        } catch (IOException unreadable) {
            // A binary runs without the right to read it.
        }
    }

    /** Starts the program from this JVM, which is the only way without a {@link ForkedShell}. */
    RunningCommand start(Lease lease) {
        if (!words().stream().allMatch(ArgumentText::isIntact)) {
            throw failure(ExitCodes.RUN_FAILED, "was not started: an argument " + ArgumentText.REMEDY);
        }
        ProcessBuilder builder = new ProcessBuilder(words()).inheritIO();
        CommandEnvironment.prepare(builder.environment(), lease);
        try {
            Process process = builder.start();
            return new RunningCommand(process.toHandle(), process.onExit().thenApply(Process::exitValue));
        } catch (IOException e) {
            throw failure(ExitCodes.CANNOT_START, "cannot be run: " + e.getMessage());
        }
    }

    private CommandFailure failure(int exitCode, String reason) {
        return new CommandFailure(exitCode, "'" + name() + "' " + reason);
    }
}
