// SPDX-License-Identifier: Apache-2.0
package io.polylock.command;

import io.polylock.Lease;
import io.polylock.ReleaseOutcome;
import java.io.IOException;
import java.time.Duration;
import java.util.List;

/** Runs a command while a lease is held, and ends it before the lease ends. */
final class LockedCommand {

    /** The part of the TTL that is left when the command gets SIGKILL. */
    private static final int MARGIN = 20;

    /** The time that a command has to end itself if its lock is lost already, or if this process was killed. */
    private static final Duration GRACE = Duration.ofSeconds(5);

    private static final Duration KILL_LIMIT = Duration.ofSeconds(5);

    private final List<String> command;
    private final Duration ttl;
    private final SignalRelay signals;
    private final Messages messages;

    LockedCommand(List<String> command, Duration ttl, SignalRelay signals, Messages messages) {
        this.command = command;
        this.ttl = ttl;
        this.signals = signals;
        this.messages = messages;
    }

    /**
     * Runs the command and releases the lease.
     *
     * @return the exit code for this process
     * @throws InterruptedException if a signal arrived before the command started
     */
    int run(Lease lease) throws InterruptedException {
        try (GuardShell guard = startGuard(lease);
                RunningCommand running = signals.start(() -> RunningCommand.start(builder(lease), guard))) {
            LeaseWatch watch = new LeaseWatch(lease, ttl);
            if (!watch.awaitEnd(running.end())) {
                guard.leaseEnds();
                endCommand(lease.lockName(), watch, running);
                CommandLog.end();
                return ExitCodes.LOCK_LOST;
            }
            // Others that got the same signal may need a moment longer than the command, but must not outlive the lock.
            if (!running.endsWithin(shorter(GRACE, watch.remaining()))) {
                running.kill();
                running.endsWithin(KILL_LIMIT);
            }
            signals.commandEnded(running.exitCode());
            return release(lease, running.exitCode());
        } catch (IOException e) {
            lease.release();
            throw startFailure(e);
        } catch (InterruptedException | RuntimeException e) {
            lease.release();
            throw e;
        }
    }

    private GuardShell startGuard(Lease lease) {
        try {
            return GuardShell.start(shorter(GRACE, ttl.dividedBy(4)), CommandEnvironment.identifying(lease));
        } catch (IOException e) {
            throw new CommandFailure(ExitCodes.RUN_FAILED, "needs the program sh: " + e.getMessage(), e);
        }
    }

    private ProcessBuilder builder(Lease lease) {
        ProcessBuilder builder = new ProcessBuilder(command);
        CommandEnvironment.prepare(builder.environment(), lease);
        return builder;
    }

    private CommandFailure startFailure(IOException e) {
        String program = "'" + command.get(0) + "'";
        // The message of Java contains the error number of the operating system, and 2 is ENOENT.
        return String.valueOf(e.getMessage()).contains("error=2,")
                ? new CommandFailure(ExitCodes.NOT_FOUND, program + " was not found; check the PATH", e)
                : new CommandFailure(ExitCodes.CANNOT_START, program + " cannot be run: " + e.getMessage(), e);
    }

    private void endCommand(String lock, LeaseWatch watch, RunningCommand running) {
        Duration leaseEnd = watch.remaining();
        String reason = watch.lossCause()
                .map(cause -> "is lost (" + cause + ")")
                .orElseGet(() -> "was not renewed and ends in " + Messages.text(leaseEnd));
        messages.print("lock '" + lock + "' " + reason + "; sends SIGTERM to the command");
        running.terminate();
        Duration grace = leaseEnd.isZero() ? shorter(GRACE, ttl.dividedBy(4)) : leaseEnd.minus(ttl.dividedBy(MARGIN));
        if (!running.endsWithin(grace)) {
            messages.print("the command still runs; sends SIGKILL");
            running.kill();
            running.endsWithin(KILL_LIMIT);
        }
    }

    private int release(Lease lease, int exitCode) {
        ReleaseOutcome outcome = lease.release();
        CommandLog.end();
        if (outcome == ReleaseOutcome.NOT_HELD) {
            messages.print("the lock was lost before the command ended with exit code " + exitCode);
            return ExitCodes.LOCK_LOST;
        }
        if (outcome == ReleaseOutcome.UNKNOWN) {
            messages.print("the store did not confirm the release; the lock is free in at most " + Messages.text(ttl));
        }
        return exitCode;
    }

    private static Duration shorter(Duration one, Duration other) {
        return one.compareTo(other) < 0 ? one : other;
    }
}
