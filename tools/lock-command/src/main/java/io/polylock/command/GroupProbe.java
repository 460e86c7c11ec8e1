// SPDX-License-Identifier: Apache-2.0
package io.polylock.command;

import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.locks.LockSupport;

/**
 * Tells whether a signal was sent to the whole process group, as by Ctrl-C and {@code timeout}: it then also ends an idle shell
 * in the group. The command must not get such a signal twice, because many programs abort their cleanup then. Not thread-safe.
 */
final class GroupProbe implements AutoCloseable {

    private static final String ECHO = "trap exit QUIT; while read -r line; do echo; done";

    /** systemd and timeout signal this process first, and the others a moment later. */
    private static final long SENDER_NANOS = Duration.ofMillis(100).toNanos();

    private static final long ANSWER_NANOS = Duration.ofSeconds(1).toNanos();
    private static final long POLL_NANOS = Duration.ofMillis(1).toNanos();

    private volatile Process shell = HelperShell.start(ECHO);
    private int lastSignal;
    private long lastNanos;

    /** Returns whether the group also got a signal that this process has just got. */
    boolean alsoGot(OsSignal signal) {
        // timeout reaches this process twice: directly, and in its group
        boolean isRepeated = signal.number() == lastSignal && System.nanoTime() - lastNanos < SENDER_NANOS;
        LockSupport.parkNanos(SENDER_NANOS);
        if (!wasSignalled()) {
            return isRepeated;
        }
        boolean isSame = shell.exitValue() == ExitCodes.ofSignal(signal.number());
        shell = HelperShell.start(ECHO);
        lastSignal = isSame ? signal.number() : 0;
        lastNanos = System.nanoTime();
        return isSame;
    }

    /** Returns whether a signal has ended the shell. With a pending signal it cannot answer any more. */
    boolean wasSignalled() {
        HelperShell.write(shell, "");
        long startNanos = System.nanoTime();
        while (shell.isAlive() && !hasAnswered() && System.nanoTime() - startNanos < ANSWER_NANOS) {
            LockSupport.parkNanos(POLL_NANOS);
        }
        return !shell.isAlive();
    }

    private boolean hasAnswered() {
        try {
            return shell.getInputStream().available() > 0
                    && shell.getInputStream().read() >= 0;
        } catch (IOException ended) {
            return false;
        }
    }

    @Override
    public void close() {
        shell.destroyForcibly();
    }
}
