// SPDX-License-Identifier: Apache-2.0
package io.polylock.command;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.lang.ProcessBuilder.Redirect;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.stream.Collectors;

/**
 * A shell that ends the command if this process is killed: the kernel then closes the pipe that the shell reads. It also
 * sends signals, because Java can only send SIGTERM and SIGKILL. Thread-safe.
 */
final class GuardShell implements AutoCloseable {

    /** The number of times that the shell looks whether the command has ended. */
    private static final int STEPS = 20;

    private final Process shell;
    private final OutputStream input;

    private GuardShell(Process shell) {
        this.shell = shell;
        this.input = shell.getOutputStream();
    }

    /**
     * Starts the shell.
     *
     * @param grace the time between SIGTERM and SIGKILL if this process is killed
     * @param variables identify the command if this process is killed before {@link #watch}; see {@link CommandEnvironment#identifying}
     */
    static GuardShell start(Duration grace, List<String> variables) throws IOException {
        String seconds = String.format(Locale.ROOT, "%.3f", grace.toMillis() / 1e3 / STEPS);
        List<String> command =
                new ArrayList<>(List.of("sh", "-c", script(), "polylock-guard", Integer.toString(STEPS), seconds));
        command.addAll(variables);
        return new GuardShell(new ProcessBuilder(command)
                .redirectOutput(Redirect.DISCARD)
                .redirectError(Redirect.DISCARD)
                .start());
    }

    private static String script() throws IOException {
        try (InputStream script = Objects.requireNonNull(GuardShell.class.getResourceAsStream("guard.sh"))) {
            return new String(script.readAllBytes(), UTF_8);
        }
    }

    /** Sets the process that the shell ends if this process is killed. */
    void watch(long pid) {
        write("watch " + pid);
    }

    /** Sends a signal to processes. */
    void send(String signal, List<Long> pids) {
        write(signal + " " + pids.stream().map(String::valueOf).collect(Collectors.joining(" ")));
    }

    /** Makes the shell end the command without a grace period, because the lease ends soon. */
    void leaseEnds() {
        write("hurry");
    }

    /** Ends the shell, and leaves the processes alone. */
    @Override
    public void close() {
        write("end");
    }

    private synchronized void write(String line) {
        try {
            input.write((line + "\n").getBytes(US_ASCII));
            input.flush();
        } catch (IOException e) {
            if (shell.isAlive()) {
                throw new UncheckedIOException(e);
            }
            // An operator killed the shell. The command runs on without it.
        }
    }
}
