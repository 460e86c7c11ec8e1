// SPDX-License-Identifier: Apache-2.0
package io.polylock.command;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.polylock.servers.testing.Eventually;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.stream.Stream;

/** Runs the installed command as a user does: by its launcher script, in a process of its own. Kills what is left at the end. */
final class InstalledCommand implements AutoCloseable {

    static final Path DIRECTORY = Path.of("target", "polylock").toAbsolutePath();
    static final Duration LIMIT = Duration.ofSeconds(30);

    private final Path outputs;
    private final Map<String, String> environment = new ConcurrentHashMap<>();
    private final List<Running> started = new CopyOnWriteArrayList<>();

    /** What a process printed, and its exit code. */
    record Result(int code, String out, String err) {}

    /** @param outputs a directory for the output of the processes */
    InstalledCommand(Path outputs, String url) {
        this.outputs = outputs;
        environment.put("JAVA_HOME", System.getProperty("java.home"));
        environment.put("POLYLOCK_URL", url);
    }

    /** Runs the command to its end, without input. */
    Result run(String... arguments) {
        return start(arguments).result();
    }

    /** Starts the command, without input. */
    Running start(String... arguments) {
        Running running = start(builder -> {}, arguments);
        running.closeInput();
        return running;
    }

    /** Starts the command. The input can be written later. */
    Running start(Consumer<ProcessBuilder> settings, String... arguments) {
        try {
            Path out = Files.createTempFile(outputs, "out", ".txt");
            Path err = Files.createTempFile(outputs, "err", ".txt");
            ProcessBuilder builder = new ProcessBuilder(Stream.concat(
                                    Stream.of(DIRECTORY.resolve("polylock").toString()), Stream.of(arguments))
                            .toList())
                    .redirectOutput(out.toFile())
                    .redirectError(err.toFile());
            builder.environment().putAll(environment);
            settings.accept(builder);
            Running running = new Running(builder.start(), out, err);
            started.add(running);
            return running;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Starts a script of bash in the directory of the outputs, with the command in $polylock. */
    Running script(String code) {
        return start(builder -> {
            builder.command("bash", "-c", code).directory(outputs.toFile());
            builder.environment().put("polylock", DIRECTORY.resolve("polylock").toString());
        });
    }

    @Override
    public void close() {
        started.forEach(Running::kill);
    }

    /** A process of the command. */
    static final class Running {

        private final Process process;
        private final Path out;
        private final Path err;

        private Running(Process process, Path out, Path err) {
            this.process = process;
            this.out = out;
            this.err = err;
        }

        long pid() {
            return process.pid();
        }

        void write(String input) {
            try (OutputStream stream = process.getOutputStream()) {
                stream.write(input.getBytes(UTF_8));
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }

        void closeInput() {
            write("");
        }

        String out() {
            return read(out);
        }

        String err() {
            return read(err);
        }

        /** Waits until the program that runs under the lock has printed a text. */
        Running awaitOut(String text) {
            Eventually.until(LIMIT, () -> out().contains(text));
            return this;
        }

        Running awaitErr(String text) {
            Eventually.until(LIMIT, () -> err().contains(text));
            return this;
        }

        /** Sends a signal to this process alone. */
        void signal(String name) {
            signal(name, pid());
        }

        /** Sends a signal to the process group, which this process must lead. */
        void signalGroup(String name) {
            signal(name, -pid());
        }

        private void signal(String name, long receiver) {
            try {
                Process kill = new ProcessBuilder("sh", "-c", "kill -s " + name + " -- " + receiver).start();
                if (!kill.waitFor(LIMIT.toSeconds(), TimeUnit.SECONDS) || kill.exitValue() != 0) {
                    throw new AssertionError("cannot send " + name + " to process " + pid());
                }
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            } catch (InterruptedException e) {
                throw new AssertionError(e);
            }
        }

        Result result() {
            try {
                if (!process.waitFor(LIMIT.toSeconds(), TimeUnit.SECONDS)) {
                    throw new AssertionError("polylock did not end within " + LIMIT + "; it printed: " + out() + err());
                }
                return new Result(process.exitValue(), out(), err());
            } catch (InterruptedException e) {
                throw new AssertionError(e);
            }
        }

        private void kill() {
            process.descendants().forEach(ProcessHandle::destroyForcibly);
            process.destroyForcibly();
        }

        private static String read(Path file) {
            try {
                return Files.readString(file);
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
    }
}
