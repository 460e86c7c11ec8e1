// SPDX-License-Identifier: Apache-2.0
package io.polylock.servers;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/**
 * A process that runs a main class on the Java and the class path of this JVM. The main class should end when its standard input
 * ends, because that also happens when this JVM is killed. Thread-safe.
 */
public final class ChildJvm implements AutoCloseable {

    /** JVM options for a process that starts fast and needs little memory. */
    public static final List<String> SMALL = List.of("-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-Xmx64m");

    /** Continues the process when its input ends, so that a killed JVM leaves no suspended child. */
    private static final String SUSPEND =
            "trap '' HUP INT QUIT TERM; kill -STOP \"$1\" || exit; echo stopped; read -r line; kill -CONT \"$1\"";

    private static final long SIGNAL_SECONDS = 10;

    private final Process process;
    private Optional<Process> suspension = Optional.empty();

    private ChildJvm(Process process) {
        this.process = process;
    }

    /**
     * Starts a process.
     *
     * @param settings changes the process before it starts: its environment, or where its output goes
     */
    public static ChildJvm start(
            List<String> jvmOptions, Class<?> main, List<String> arguments, Consumer<ProcessBuilder> settings) {
        List<String> command = new ArrayList<>();
        command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
        command.addAll(jvmOptions);
        command.addAll(List.of("-cp", System.getProperty("java.class.path"), main.getName()));
        command.addAll(arguments);
        ProcessBuilder builder = new ProcessBuilder(command);
        settings.accept(builder);
        try {
            return new ChildJvm(builder.start());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** The process, for its streams, pid and exit code. */
    public Process process() {
        return process;
    }

    /** Writes a line to the standard input. Does nothing if the process has ended. */
    public synchronized void send(String line) {
        try {
            OutputStream input = process.getOutputStream();
            input.write((line + "\n").getBytes(UTF_8));
            input.flush();
        } catch (IOException ended) {
            // the reader of the output notices the end
        }
    }

    /**
     * Reads the standard output on a new thread.
     *
     * @param lines gets each line
     * @param end runs when the output has ended
     * @return the thread, which ends after that
     */
    public Thread read(Consumer<String> lines, Runnable end) {
        Thread reader = new Thread(
                () -> {
                    try (BufferedReader output = process.inputReader(UTF_8)) {
                        for (String line = output.readLine(); line != null; line = output.readLine()) {
                            lines.accept(line);
                        }
                    } catch (IOException ended) {
                        // the same as the end of the output
                    }
                    end.run();
                },
                "polylock-child-" + process.pid());
        reader.setDaemon(true);
        reader.start();
        return reader;
    }

    /** Suspends the process (SIGSTOP) until {@link #resume()} or the end of this JVM. Returns when the signal is sent. */
    public synchronized void suspend() {
        try {
            Process helper = new ProcessBuilder("sh", "-c", SUSPEND, "polylock-suspend", Long.toString(process.pid()))
                    .redirectError(ProcessBuilder.Redirect.DISCARD)
                    .start();
            suspension = Optional.of(helper);
            // returns null if the process has ended
            var _ = helper.inputReader(UTF_8).readLine();
        } catch (IOException e) {
            throw new UncheckedIOException("cannot suspend process " + process.pid(), e);
        }
    }

    /** Continues a suspended process (SIGCONT). Does nothing if it is not suspended. */
    public synchronized void resume() {
        suspension.ifPresent(ChildJvm::endSuspension);
        suspension = Optional.empty();
    }

    private static void endSuspension(Process helper) {
        try {
            helper.getOutputStream().close();
            if (!helper.waitFor(SIGNAL_SECONDS, TimeUnit.SECONDS)) {
                helper.destroyForcibly();
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    /** Closes the standard input, which asks the process to end. */
    public void closeInput() {
        try {
            process.getOutputStream().close();
        } catch (IOException ended) {
            // nothing is left to ask
        }
    }

    /** Waits for the end of the process. Returns false if it still runs after this time, or the thread is interrupted. */
    public boolean endsWithin(Duration limit) {
        try {
            return process.waitFor(limit.toNanos(), TimeUnit.NANOSECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return false;
        }
    }

    /** Kills the process (SIGKILL), also a suspended one. What it has printed can still be read. */
    public void kill() {
        // not by Process, which would close the pipe of the output
        var _ = process.toHandle().destroyForcibly();
    }

    /** Kills the process, and ends its suspension. */
    @Override
    public void close() {
        kill();
        resume();
    }
}
