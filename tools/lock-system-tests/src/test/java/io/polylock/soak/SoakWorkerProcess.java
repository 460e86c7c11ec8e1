// SPDX-License-Identifier: Apache-2.0
package io.polylock.soak;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.polylock.servers.ChildJvm;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Optional;

/** A {@link SoakWorker} in its own JVM. Passes its messages to a {@link Recorder}. Thread-safe. */
final class SoakWorkerProcess {

    private static final Duration LIMIT = Duration.ofSeconds(30);
    private static final int MOST_LINES = 200;
    private static final String LOGGING = "java.util.logging.config.file";

    private final ChildJvm jvm;
    private final Recorder recorder;
    private final Deque<String> otherOutput = new ArrayDeque<>();
    private final Thread reader;
    private volatile boolean hasHadLease;

    private SoakWorkerProcess(ChildJvm jvm, Recorder recorder) {
        this.jvm = jvm;
        this.recorder = recorder;
        this.reader = jvm.read(this::receive, () -> {});
    }

    static SoakWorkerProcess start(int number, long seed, String url, List<String> locks, Recorder recorder) {
        List<String> options = new ArrayList<>(ChildJvm.SMALL);
        Optional.ofNullable(System.getProperty(LOGGING)).ifPresent(file -> options.add("-D" + LOGGING + "=" + file));
        List<String> arguments = new ArrayList<>(List.of(Integer.toString(number), Long.toString(seed)));
        arguments.addAll(locks);
        ChildJvm jvm =
                ChildJvm.start(options, SoakWorker.class, arguments, process -> process.redirectErrorStream(true));
        SoakWorkerProcess worker = new SoakWorkerProcess(jvm, recorder);
        jvm.send(url);
        return worker;
    }

    boolean hasHadLease() {
        return hasHadLease;
    }

    void pause() {
        jvm.suspend();
    }

    void resume() {
        jvm.resume();
    }

    /** Kills the process, and returns when all its messages have been received. */
    void kill() {
        jvm.close();
        if (!jvm.endsWithin(LIMIT)) {
            throw new IllegalStateException(name() + " did not end when it was killed");
        }
        try {
            reader.join(LIMIT.toMillis());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    /** Asks the process to end, and returns at once. */
    void askToEnd() {
        jvm.send(SoakWorker.STOP);
    }

    /** Reports an error if the process does not end within a limit, or not with exit code 0. */
    void awaitEnd() {
        if (!jvm.endsWithin(LIMIT)) {
            reportWithOutput("hangs", threadDump());
        } else if (jvm.process().exitValue() != 0) {
            reportWithOutput("ended with " + jvm.process().exitValue(), "");
        }
        kill();
    }

    /** Reports an error if the process has ended. */
    void requireAlive() {
        if (!jvm.process().isAlive()) {
            reportWithOutput("ended unexpectedly", "");
        }
    }

    private String threadDump() {
        try {
            Process jstack = new ProcessBuilder(
                            Path.of(System.getProperty("java.home"), "bin", "jstack")
                                    .toString(),
                            Long.toString(jvm.process().pid()))
                    .redirectErrorStream(true)
                    .start();
            return new String(jstack.getInputStream().readAllBytes(), UTF_8);
        } catch (IOException noTool) {
            return noTool.toString();
        }
    }

    private String name() {
        return "process " + jvm.process().pid();
    }

    private void reportWithOutput(String error, String more) {
        synchronized (otherOutput) {
            recorder.recordError(
                    name() + " " + error + "; its output:\n" + String.join("\n", otherOutput) + "\n" + more);
        }
    }

    private void receive(String line) {
        try {
            if (RecorderConnection.isSent(line)) {
                RecorderConnection.forward(line, recorder).ifPresent(jvm::send);
                if (RecorderConnection.isHold(line)) {
                    hasHadLease = true;
                }
            } else {
                remember(line);
            }
        } catch (RuntimeException e) {
            recorder.recordError("cannot process the line '" + line + "' of " + name() + ": " + e);
        }
    }

    private void remember(String line) {
        synchronized (otherOutput) {
            otherOutput.add(line);
            if (otherOutput.size() > MOST_LINES) {
                otherOutput.remove();
            }
        }
    }
}
