// SPDX-License-Identifier: Apache-2.0
package io.polylock.command;

import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.locks.LockSupport;

/**
 * A command that runs, with the processes that it has started. Signals reach all of them, because a shell that gets a
 * signal ends, and would leave its current program running without a lock. Thread-safe.
 */
final class RunningCommand {

    private static final long POLL_NANOS = Duration.ofMillis(10).toNanos();
    private static final Duration KILL_LIMIT = Duration.ofSeconds(5);

    private final ProcessHandle process;
    private final CompletableFuture<Integer> end;
    private final String session = ProcFiles.session(ProcessHandle.current());

    /** Parents come first, so that a shell does not start its next program between two signals. */
    private final Set<ProcessHandle> known = new LinkedHashSet<>();

    /** The processes at the time of the last signal. They count even if they have their own session. */
    private List<ProcessHandle> signalled = List.of();

    RunningCommand(ProcessHandle process, CompletableFuture<Integer> end) {
        this.process = process;
        this.end = end;
        known.add(process);
    }

    /** Completes with the exit code, which is 128 + N after signal N. The processes that the command has started may still run. */
    CompletableFuture<Integer> end() {
        return end;
    }

    synchronized List<ProcessHandle> known() {
        return List.copyOf(known);
    }

    /** Records the descendants, so that they are known after the end of their parents. Forgets daemons, which have their own session. */
    synchronized void refresh() {
        known.removeIf(
                each -> !isRunning(each) || !(signalled.contains(each) || each.equals(process) || isInSession(each)));
        Set<ProcessHandle> descendants = new LinkedHashSet<>();
        for (ProcessHandle each : known) {
            if (!descendants.contains(each)) {
                each.descendants().filter(RunningCommand::isRunning).forEach(descendants::add);
            }
        }
        known.addAll(descendants);
    }

    /** Returns the processes that still run, also those that lost their parent before they were recorded. */
    synchronized List<ProcessHandle> findAll() {
        refresh();
        signalled = known();
        ProcessHandle.allProcesses()
                .filter(each -> isInSession(each)
                        && ProcFiles.environment(each).orElse(List.of()).contains(CommandEnvironment.MARK))
                .forEach(known::add);
        return known();
    }

    private boolean isInSession(ProcessHandle other) {
        return ProcFiles.session(other).equals(session);
    }

    void terminate() {
        findAll().forEach(ProcessHandle::destroy);
    }

    /** Kills all processes, and those that they start in the meantime. */
    void kill() {
        long startNanos = System.nanoTime();
        do {
            refresh();
            known().forEach(ProcessHandle::destroyForcibly);
        } while (!endsWithin(Duration.ofNanos(POLL_NANOS))
                && !findAll().isEmpty()
                && System.nanoTime() - startNanos < KILL_LIMIT.toNanos());
    }

    /** Waits until all processes have ended. Returns false if some still run then. */
    boolean endsWithin(Duration limit) {
        long startNanos = System.nanoTime();
        while (known().stream().anyMatch(RunningCommand::isRunning)
                || !findAll().isEmpty()) {
            if (System.nanoTime() - startNanos >= limit.toNanos()) {
                return false;
            }
            LockSupport.parkNanos(POLL_NANOS);
        }
        return true;
    }

    /** Returns whether a process runs. One that has ended can stay alive for Java until its parent reads its exit code. */
    static boolean isRunning(ProcessHandle handle) {
        return handle.isAlive() && !ProcFiles.isZombie(handle);
    }
}
