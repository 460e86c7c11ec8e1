// SPDX-License-Identifier: Apache-2.0
package io.polylock.servers;

import java.nio.file.Path;
import java.time.Duration;
import java.util.function.Consumer;
import java.util.function.IntSupplier;

/** Pauses, kills and restarts one server, moves its clock, and ends these faults. Thread-safe. */
final class ServerLifecycle<P extends ServerProcess> {

    /** Starts a process in a new directory. */
    interface Launcher<P> {
        P launch(int port, Duration clockOffset);
    }

    private enum Phase {
        STARTED,
        KILLED,
        CLOSED
    }

    private final String program;
    private final Launcher<P> launcher;
    private final int port;
    private P process;
    private Phase phase = Phase.STARTED;
    private Duration clockOffset = Duration.ZERO;

    /**
     * Starts a server on the first of these ports that is free.
     *
     * @param program the name of the server in messages
     */
    ServerLifecycle(String program, IntSupplier ports, Launcher<P> launcher) {
        StartedServer<P> started = StartedServer.start(ports, at -> launcher.launch(at, Duration.ZERO));
        this.program = program;
        this.launcher = launcher;
        this.port = started.port();
        this.process = started.process();
    }

    int port() {
        return port;
    }

    synchronized long pid() {
        return started().supervisor().pid();
    }

    synchronized Path directory() {
        return started().supervisor().directory();
    }

    /** Returns true if the server is neither killed nor closed nor paused. */
    synchronized boolean isRunning() {
        return phase == Phase.STARTED && process.supervisor().state() == ProcessState.RUNNING;
    }

    /** Runs an action while no other thread uses the process. Fails if the server is killed or closed. */
    synchronized void withProcess(Consumer<P> action) {
        action.accept(started());
    }

    synchronized void kill() {
        if (phase != Phase.KILLED) {
            started().kill();
            phase = Phase.KILLED;
        }
    }

    synchronized void restart() {
        requireKilled();
        StartedServer.restart(process, port);
        phase = Phase.STARTED;
    }

    synchronized void restartEmpty() {
        requireKilled();
        process.supervisor().end();
        process = StartedServer.start(() -> port, at -> launcher.launch(at, clockOffset))
                .process();
        phase = Phase.STARTED;
    }

    /** Moves the wall clock of a server that was started with a movable clock. A restart keeps the offset. */
    synchronized void jumpClock(Duration by) {
        Duration offset = clockOffset.plus(by);
        ClockPreload.set(Supervisor.clockFile(directory()), offset);
        clockOffset = offset;
    }

    /** Restarts a killed server, continues a paused one, and sets its clock right. */
    synchronized void heal() {
        if (phase == Phase.KILLED) {
            restart();
        } else {
            started().resume();
        }
        if (!clockOffset.isZero()) {
            jumpClock(clockOffset.negated());
        }
    }

    synchronized void close() {
        if (phase != Phase.CLOSED) {
            process.supervisor().end();
        }
        phase = Phase.CLOSED;
    }

    private void requireKilled() {
        if (phase != Phase.KILLED) {
            throw new IllegalStateException(this + " is " + phase + ", not KILLED");
        }
    }

    private P started() {
        if (phase != Phase.STARTED) {
            throw new IllegalStateException(this + " is " + phase);
        }
        return process;
    }

    @Override
    public String toString() {
        return program + " on " + LocalPort.HOST + ":" + port;
    }
}
