// SPDX-License-Identifier: Apache-2.0
package io.polylock.tck.internal.process;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.polylock.tck.internal.harness.HarnessCapability;
import io.polylock.tck.internal.process.WorkerMain.Command;
import io.polylock.tck.internal.time.TestTime;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.opentest4j.AssertionFailedError;

/**
 * A JVM that runs {@link WorkerMain}, started and controlled by a test. It also ends if the test is killed, because its input then
 * ends. Used by one thread.
 */
public final class WorkerProcess implements AutoCloseable {

    /** The timeout for the start, because up to twenty JVMs start at the same time. */
    private static final Duration START_TIMEOUT = Duration.ofSeconds(60);

    private static final List<String> SMALL_JVM = List.of(
            "-XX:+IgnoreUnrecognizedVMOptions",
            "-XX:TieredStopAtLevel=1",
            "-XX:+UseSerialGC",
            "-Xshare:auto",
            "-Xmx64m");

    /**
     * Stops a process and continues it at the end of the input. The process therefore also continues if the test is killed.
     */
    private static final String STOP =
            "trap '' HUP INT QUIT TERM; kill -STOP \"$1\" && echo stopped; read -r line; kill -CONT \"$1\"";

    /** A shifted wall clock does not follow the corrections of the machine's clock. */
    private static final Duration CLOCK_TOLERANCE = Duration.ofSeconds(1);

    private static final int RECENT_LINES = 40;

    private final int number;
    private final Process process;
    private final BlockingQueue<Optional<String>> answers = new LinkedBlockingQueue<>();

    @GuardedBy("otherOutput")
    private final Deque<String> otherOutput = new ArrayDeque<>();

    private @Nullable Process stopper;

    private WorkerProcess(int number, Process process) {
        this.number = number;
        this.process = process;
    }

    /**
     * Starts a process with the Java of this JVM. It receives the URL by its input, because other users can read the arguments of a
     * process, and the URL may contain a password.
     */
    public static WorkerProcess start(int number, List<String> jvmOptions, String classPath, String url) {
        List<String> command = new ArrayList<>();
        command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
        command.addAll(SMALL_JVM);
        command.addAll(Region.ofWorker(number).jvmOptions());
        command.addAll(jvmOptions);
        command.addAll(List.of("-cp", classPath, WorkerMain.class.getName()));
        try {
            Process process =
                    new ProcessBuilder(command).redirectErrorStream(true).start();
            WorkerProcess worker = new WorkerProcess(number, process);
            Thread reader = new Thread(worker::read, "tck-worker-" + number);
            reader.setDaemon(true);
            reader.start();
            worker.write(url);
            return worker;
        } catch (IOException e) {
            throw new UncheckedIOException("cannot start a worker", e);
        }
    }

    private void read() {
        try (BufferedReader in = new BufferedReader(new InputStreamReader(process.getInputStream(), UTF_8))) {
            for (String line = in.readLine(); line != null; line = in.readLine()) {
                if (line.startsWith(WorkerMain.ANSWER)) {
                    answers.add(Optional.of(line.substring(WorkerMain.ANSWER.length())));
                } else {
                    recordOutput(line);
                }
            }
        } catch (IOException ended) {
            // the same as the end of the output
        }
        answers.add(Optional.empty());
    }

    private void recordOutput(String line) {
        synchronized (otherOutput) {
            otherOutput.add(line);
            if (otherOutput.size() > RECENT_LINES) {
                otherOutput.remove();
            }
        }
    }

    private String recentOutput() {
        synchronized (otherOutput) {
            return otherOutput.isEmpty() ? "" : "; its last output:\n" + String.join("\n", otherOutput);
        }
    }

    /** Waits until the process answers, and checks that its monotonic clock can be compared with that of this JVM. */
    public void awaitStart() {
        long before = System.nanoTime();
        send(Command.CLOCK);
        long clock = Long.parseLong(answer(START_TIMEOUT));
        if (before > clock || clock > System.nanoTime()) {
            throw HarnessCapability.SHARED_CLOCK.notOffered();
        }
    }

    /** Ends the rule as not verified unless the wall clock of the process differs by this offset from that of this JVM. */
    public void requireWallClockOffset(Duration offset) {
        long earliest = System.currentTimeMillis() + offset.toMillis() - CLOCK_TOLERANCE.toMillis();
        send(Command.WALL_CLOCK);
        String readings = answer(START_TIMEOUT);
        long latest = System.currentTimeMillis() + offset.toMillis() + CLOCK_TOLERANCE.toMillis();
        if (Stream.of(readings.split(" "))
                .map(Long::valueOf)
                .anyMatch(millis -> millis < earliest || millis > latest)) {
            throw HarnessCapability.SHIFTED_PROCESS.notOffered();
        }
    }

    /** Sends a command. If the process has ended, reading the answer fails. */
    public void send(Command command, Object... parts) {
        StringBuilder line = new StringBuilder(command.name());
        for (Object part : parts) {
            line.append(' ').append(part);
        }
        write(line.toString());
    }

    private void write(String line) {
        try {
            OutputStream input = process.getOutputStream();
            input.write((line + "\n").getBytes(UTF_8));
            input.flush();
        } catch (IOException ended) {
            recordOutput("its input is closed: " + ended);
        }
    }

    public String answer(Duration bound) {
        try {
            Optional<String> next = answers.poll(bound.toNanos(), TimeUnit.NANOSECONDS);
            if (next == null) {
                throw new AssertionFailedError(this + " did not answer within " + bound + recentOutput());
            }
            return next.orElseThrow(() -> new AssertionFailedError(this + " has ended" + recentOutput()));
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new AssertionError("the test was interrupted", e);
        }
    }

    /** Reads the next answer, which is a report of the lease. */
    public LeaseReport report(Duration bound) {
        return LeaseReport.parse(number, answer(bound));
    }

    /** Asks for the current state of the lease. */
    public LeaseReport currentReport(Duration bound) {
        send(Command.REPORT);
        return report(bound);
    }

    /** Reads the answer to {@link Command#TRY}. Returns an empty result if the lock was contended. */
    public Optional<LeaseReport> tryResult(Duration bound) {
        String answer = answer(bound);
        return answer.equals(WorkerMain.CONTENDED) ? Optional.empty() : Optional.of(LeaseReport.parse(number, answer));
    }

    /** Sends SIGKILL. */
    public void kill() {
        process.destroyForcibly();
    }

    /** Waits until the process ends by itself, and returns its exit code. */
    public int exitCode(Duration bound) {
        try {
            if (!process.waitFor(bound.toNanos(), TimeUnit.NANOSECONDS)) {
                throw new AssertionFailedError(this + " did not end within " + bound + recentOutput());
            }
            return process.exitValue();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new AssertionError("the test was interrupted", e);
        }
    }

    /** Sends SIGSTOP. Ends the rule as not verified if this machine has no shell that can do it. */
    public void stop() {
        try {
            Process shell = new ProcessBuilder("sh", "-c", STOP, "tck-stopper", Long.toString(process.pid()))
                    .redirectError(ProcessBuilder.Redirect.DISCARD)
                    .start();
            stopper = shell;
            if (new BufferedReader(new InputStreamReader(shell.getInputStream(), UTF_8)).readLine() == null) {
                throw HarnessCapability.STOP.notOffered();
            }
        } catch (IOException noShell) {
            throw HarnessCapability.STOP.notOffered();
        }
    }

    /** Sends SIGCONT. */
    public void resume() {
        try {
            if (stopper != null) {
                stopper.getOutputStream().close();
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Override
    public void close() {
        kill();
        if (stopper != null) {
            stopper.destroyForcibly();
        }
        exitCode(TestTime.TIMEOUT);
    }

    @Override
    public String toString() {
        return "worker " + number + " (" + Region.ofWorker(number) + ")";
    }
}
