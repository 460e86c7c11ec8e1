// SPDX-License-Identifier: Apache-2.0
package io.polylock.command;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.math.BigDecimal;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.stream.Collectors;

/**
 * A shell that ends the command if this process is killed, which closes the pipe that the shell reads, or if it is stopped
 * and misses a deadline. Used by one thread.
 */
final class GuardShell implements AutoCloseable {

    /** The number of times that the shell looks whether the command has ended. */
    private static final int STEPS = 10;

    private static final long SAME_DEADLINE_NANOS = Duration.ofMillis(10).toNanos();

    private Process shell = start();
    private String order = "";
    private long deadlineNanos;

    private static Process start() {
        try (InputStream script = Objects.requireNonNull(GuardShell.class.getResourceAsStream("guard.sh"))) {
            return HelperShell.startDetached(
                    new String(script.readAllBytes(), UTF_8),
                    CommandEnvironment.MARK,
                    ProcFiles.session(ProcessHandle.current()));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /**
     * Makes the shell end processes unless the next call comes in time. Replaces a shell that was killed.
     *
     * @param grace the time between SIGTERM and SIGKILL
     */
    void endAfter(Duration delay, Duration grace, List<ProcessHandle> processes) {
        if (isOverdue()) {
            return;
        }
        long nextNanos = System.nanoTime() + delay.toNanos();
        String next = seconds(grace.dividedBy(STEPS))
                + processes.stream().map(each -> " " + ProcFiles.identity(each)).collect(Collectors.joining());
        if (!shell.isAlive()) {
            shell = start();
            order = "";
        }
        if (!next.equals(order) || Math.abs(nextNanos - deadlineNanos) > SAME_DEADLINE_NANOS) {
            HelperShell.write(shell, seconds(delay) + " " + next);
            order = next;
            deadlineNanos = nextNanos;
        }
    }

    /** Returns whether a deadline was missed, so that the shell ends the command. */
    boolean isOverdue() {
        return !order.isEmpty() && System.nanoTime() - deadlineNanos >= 0;
    }

    /** Ends the shell, and leaves the processes alone. */
    @Override
    public void close() {
        HelperShell.write(shell, "end");
    }

    private static String seconds(Duration duration) {
        return BigDecimal.valueOf(Math.max(0, duration.toMillis()), 3).toPlainString();
    }
}
