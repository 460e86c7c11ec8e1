// SPDX-License-Identifier: Apache-2.0
package io.polylock.command;

import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * Receives the signals to this process. Until the command starts, a signal ends the wait for the lock. While the command
 * runs, it gets the signals. After its end, a signal ends this process within a second. Thread-safe.
 */
final class SignalRelay {

    private static final List<String> NAMES = List.of("HUP", "INT", "TERM", "USR1", "USR2");

    /** The time in which the wait for the lock or its release can end in an orderly way. */
    private static final long ORDERLY_SECONDS = 1;

    private Consumer<OsSignal> reaction;
    private boolean hasRelayed;
    private Optional<OsSignal> endedWait = Optional.empty();

    private SignalRelay(Thread waiting) {
        this.reaction = signal -> endWait(signal, waiting);
    }

    /**
     * Receives the signals from now on.
     *
     * @param waiting the thread that waits for the lock, which a signal interrupts
     */
    static SignalRelay install(Thread waiting) {
        SignalRelay relay = new SignalRelay(waiting);
        NAMES.forEach(name -> OsSignal.handle(name, relay::received));
        return relay;
    }

    private synchronized void received(OsSignal signal) {
        reaction.accept(signal);
    }

    private void endWait(OsSignal signal, Thread waiting) {
        if (endedWait.isEmpty()) {
            endedWait = Optional.of(signal);
            waiting.interrupt();
            haltSoon(ExitCodes.ofSignal(signal.number()));
        }
    }

    /**
     * Starts the command, which gets the signals from now on.
     *
     * @throws InterruptedException if a signal has arrived before
     */
    synchronized RunningCommand start(Supplier<RunningCommand> launcher, GroupProbe group) throws InterruptedException {
        if (endedWait.isPresent()) {
            Thread.interrupted(); // the release needs a thread that is not interrupted
            throw new InterruptedException();
        }
        RunningCommand command = launcher.get();
        reaction = signal -> relay(signal, command, group);
        return command;
    }

    /** Passes a signal on to the processes that have not got it from its sender. */
    private void relay(OsSignal signal, RunningCommand command, GroupProbe group) {
        hasRelayed = true;
        // A process that is newer than a signal to the group may be the cleanup after it.
        List<ProcessHandle> earlier = command.known();
        boolean groupGotIt = group.alsoGot(signal);
        String ownGroup = ProcFiles.group(ProcessHandle.current());
        List<ProcessHandle> receivers = command.findAll().stream()
                .filter(each -> !groupGotIt
                        || (earlier.contains(each) && !ProcFiles.group(each).equals(ownGroup)))
                .toList();
        if (!receivers.isEmpty()) {
            // Java can only send SIGTERM and SIGKILL.
            HelperShell.start("kill -s " + signal.name() + HelperShell.ids(receivers));
        }
    }

    /** Returns whether the command has got a signal, even if this JVM has not handled it yet. */
    synchronized boolean wasSignalled(GroupProbe group) {
        return hasRelayed || group.wasSignalled();
    }

    /** Makes SIGINT terminate the processes that a command has left, because the background jobs of a shell ignore it. */
    synchronized void terminateOnInterrupt(RunningCommand command) {
        Consumer<OsSignal> others = reaction;
        reaction = signal -> {
            if (signal.name().equals("INT")) {
                command.terminate();
            } else {
                others.accept(signal);
            }
        };
    }

    /** Ends this process soon after the next signal, because only the release of the lock is left to do. */
    synchronized void commandEnded(int exitCode) {
        reaction = signal -> haltSoon(exitCode);
    }

    /** A store that does not answer must not delay the end. */
    private static void haltSoon(int exitCode) {
        CompletableFuture.delayedExecutor(ORDERLY_SECONDS, TimeUnit.SECONDS)
                .execute(() -> Runtime.getRuntime().halt(exitCode));
    }

    /** The exit code after a signal that ended the wait; empty if there was none. */
    synchronized Optional<Integer> exitCode() {
        return endedWait.map(signal -> ExitCodes.ofSignal(signal.number()));
    }
}
