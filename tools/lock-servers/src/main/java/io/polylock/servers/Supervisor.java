// SPDX-License-Identifier: Apache-2.0
package io.polylock.servers;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * The shell that is the parent of a server and sends all signals to it. The kernel reuses a pid only after the parent
 * has waited for the process, so a signal cannot reach another process after a crash of the server.
 */
final class Supervisor {

    private static final String PRELUDE = """
            directory=$1
            shift
            start() {
              "$@" </dev/null >"$directory/log" 2>&1 &
              pid=$!
              echo "$pid"
            }
            """;

    private final Path directory;
    private final CleanupShell shell;
    private long pid;

    private Supervisor(Path directory, CleanupShell shell) {
        this.directory = directory;
        this.shell = shell;
        this.pid = Long.parseLong(shell.readLine());
    }

    /**
     * Starts a server.
     *
     * @param script calls {@code start "$@"} at first and for the order START, and answers each other order with one
     *     line. At the end of its input it kills {@code $pid} and deletes {@code $directory}.
     * @param command the program of the server with its arguments
     */
    static Supervisor start(String script, Path directory, List<String> command) {
        List<String> arguments = new ArrayList<>(List.of(directory.toString()));
        arguments.addAll(command);
        return new Supervisor(directory, CleanupShell.start(PRELUDE + script, arguments));
    }

    /** The file with the offset of the clock of the server in a directory. */
    static Path clockFile(Path directory) {
        return directory.resolve("clock");
    }

    long pid() {
        return pid;
    }

    Path directory() {
        return directory;
    }

    ProcessState state() {
        return ProcessState.of(pid);
    }

    /** The output of the server. */
    String log() {
        try {
            return new String(Files.readAllBytes(directory.resolve("log")), StandardCharsets.UTF_8);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Sends an order to the script, and waits for its answer. */
    void order(String line) {
        shell.writeLine(line);
        var _ = shell.readLine();
    }

    /** Starts a killed server again, in its directory. */
    void startAgain() {
        shell.writeLine("START");
        pid = Long.parseLong(shell.readLine());
    }

    /** Kills the server if it runs, deletes its directory, and returns when that is done. */
    void end() {
        shell.end();
    }
}
