// SPDX-License-Identifier: Apache-2.0
package io.polylock.command;

import io.polylock.ReleaseOutcome;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/** Runs a command while a lease is held, and ends it before the lease ends. */
final class LockedCommand {

    // The percentages of the TTL that are left when the command gets a signal. The guard acts if this process has not.
    private static final int TERM_AT = 33;
    private static final int GUARD_TERM_AT = 30;
    private static final int GUARD_KILL_AT = 13;
    private static final int KILL_AT = 5;
    private static final int LAST_KILL_AT = 2;

    /** The time that a command has to end itself if its lock is lost already, or if this process was killed. */
    private static final Duration GRACE = Duration.ofSeconds(5);

    private static final Duration LONGEST_PAUSE = Duration.ofSeconds(1);

    /** Waits for an event, and returns whether it has occurred. */
    private interface Wait {
        boolean within(Duration limit) throws InterruptedException;
    }

    private final HeldLock held;
    private final LeaseWatch watch;
    private final SignalRelay signals;
    private final Messages messages;
    private Optional<RunningCommand> started = Optional.empty();

    LockedCommand(HeldLock held, SignalRelay signals, Messages messages) {
        this.held = held;
        this.watch = new LeaseWatch(held.lease());
        this.signals = signals;
        this.messages = messages;
    }

    /**
     * Runs the command and releases the lease.
     *
     * @return the exit code for this process
     * @throws InterruptedException if a signal arrived before the command started
     */
    int run(Program program) throws InterruptedException {
        int exitCode;
        boolean wasSignalled;
        try (GuardShell guard = new GuardShell();
                GroupProbe group = new GroupProbe()) {
            RunningCommand running = start(program, guard, group);
            if (!holdUntil(limit -> watch.endsWithin(running.end(), limit), running, guard)) {
                return endCommand(running, guard);
            }
            exitCode = running.end().join();
            wasSignalled = signals.wasSignalled(group);
            if ((wasSignalled || ExitCodes.isOfSignal(exitCode)) && !holdForOthers(running, guard)) {
                return endCommand(running, guard);
            }
            signals.commandEnded(exitCode);
        } catch (InterruptedException | RuntimeException | Error e) {
            started.ifPresentOrElse(RunningCommand::kill, () -> held.releaseUnused(messages));
            held.lease().release();
            throw e;
        }
        return report(wasSignalled ? held.lease().release() : held.releaseOnTime(), exitCode);
    }

    private RunningCommand start(Program program, GuardShell guard, GroupProbe group) throws InterruptedException {
        program.check();
        Optional<ForkedShell> shell = ForkedShell.find();
        List<ProcessHandle> waiting = shell.isPresent() ? List.of(shell.get().process()) : List.of();
        var _ = renewGuard(guard, waiting);
        RunningCommand running = signals.start(
                () -> {
                    // Once more, because this process may have been stopped before the guard had its first deadline.
                    if (renewGuard(guard, waiting).isZero()) {
                        throw new CommandFailure(
                                ExitCodes.LOCK_LOST,
                                "the lock was not renewed in time, so the command was not started");
                    }
                    return shell.isPresent() ? shell.get().start(program, held.lease()) : program.start(held.lease());
                },
                group);
        started = Optional.of(running);
        // After SIGQUIT, the JVM would print its threads into the output of the command.
        System.out.close();
        return running;
    }

    /** Waits for an event, and returns true, or until the command must end, and returns false. */
    private boolean holdUntil(Wait event, RunningCommand running, GuardShell guard) throws InterruptedException {
        for (Duration left = renewGuard(guard, running.known());
                !left.isZero();
                left = renewGuard(guard, running.known())) {
            if (event.within(shorter(left, shorter(LONGEST_PAUSE, held.ttl().dividedBy(10))))) {
                return !guard.isOverdue();
            }
            running.refresh();
            held.extendIfDue();
        }
        return false;
    }

    /** Moves the deadline of the guard, and returns how long the command may run without another renewal. */
    private Duration renewGuard(GuardShell guard, List<ProcessHandle> processes) {
        // The TTL is read first, because an extension makes the lease longer before it.
        Duration percent = percent(1);
        Duration remaining = watch.remainingAfterClockStep(percent.multipliedBy(TERM_AT));
        Duration left = remaining.minus(percent.multipliedBy(TERM_AT));
        if (left.isNegative() || guard.isOverdue()) {
            return Duration.ZERO;
        }
        guard.endAfter(
                remaining.minus(percent.multipliedBy(GUARD_TERM_AT)),
                shorter(GRACE, percent.multipliedBy(GUARD_TERM_AT - GUARD_KILL_AT)),
                processes);
        return left;
    }

    /** A signal ends a script at once, but its current program may need time to clean up. */
    private boolean holdForOthers(RunningCommand running, GuardShell guard) throws InterruptedException {
        long silentUntilNanos = System.nanoTime() + LONGEST_PAUSE.toNanos();
        if (!holdUntil(
                limit -> running.endsWithin(limit) || System.nanoTime() - silentUntilNanos > 0, running, guard)) {
            return false;
        }
        List<ProcessHandle> others = running.findAll();
        if (!others.isEmpty()) {
            signals.terminateOnInterrupt(running);
            messages.print("keeps the lock until these processes of the command have ended:" + HelperShell.ids(others));
        }
        return holdUntil(running::endsWithin, running, guard);
    }

    private int endCommand(RunningCommand running, GuardShell guard) {
        String lock = "lock '" + held.lease().lockName() + "' ";
        if (guard.isOverdue()) {
            running.kill();
            messages.print(lock + "was not renewed while polylock was stopped; the command does not run any more");
        } else {
            Duration leaseEnd = watch.remaining();
            Duration grace =
                    leaseEnd.isZero() ? shorter(GRACE, held.ttl().dividedBy(4)) : leaseEnd.minus(percent(KILL_AT));
            long startNanos = System.nanoTime();
            guard.endAfter(grace.plus(percent(KILL_AT - LAST_KILL_AT)), Duration.ZERO, running.known());
            String reason = watch.lossCause()
                    .map(cause -> "is lost (" + cause + ")")
                    .orElseGet(() -> "was not renewed and ends in " + Messages.text(leaseEnd));
            messages.print(lock + reason + "; sends SIGTERM to the command");
            running.terminate();
            if (!running.endsWithin(grace.minusNanos(System.nanoTime() - startNanos))) {
                messages.print("the command still runs; sends SIGKILL");
                running.kill();
            }
        }
        List<ProcessHandle> left = running.findAll();
        if (!left.isEmpty()) {
            messages.print("cannot end these processes, which now run without the lock:" + HelperShell.ids(left));
        }
        signals.commandEnded(ExitCodes.LOCK_LOST);
        CommandLog.end();
        return ExitCodes.LOCK_LOST;
    }

    private int report(ReleaseOutcome outcome, int exitCode) {
        CommandLog.end();
        if (outcome == ReleaseOutcome.NOT_HELD) {
            messages.print("the lock was lost before the command ended with exit code " + exitCode);
            return ExitCodes.LOCK_LOST;
        }
        if (outcome == ReleaseOutcome.UNKNOWN) {
            messages.print(
                    "the store did not confirm the release; the lock is free in at most " + Messages.text(held.ttl()));
        }
        return exitCode;
    }

    private Duration percent(int ofTtl) {
        return Duration.ofNanos(held.ttl().toNanos() / 100 * ofTtl);
    }

    private static Duration shorter(Duration one, Duration other) {
        return one.compareTo(other) < 0 ? one : other;
    }
}
