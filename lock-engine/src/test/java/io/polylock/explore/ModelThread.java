// SPDX-License-Identifier: Apache-2.0
package io.polylock.explore;

import java.util.List;
import java.util.concurrent.locks.LockSupport;

/**
 * A thread whose steps a {@link Schedule} controls. Except for {@code mayRun}, its fields need no lock, because only the thread that
 * the schedule lets run uses them.
 */
final class ModelThread {

    private static final List<Choice> START = List.of(Choice.normal("starts"));

    final String name;

    /** Whether this thread may start late or never. Time can then pass without counting as a delay. */
    final boolean optional;

    private final Runnable body;

    private WorkerThreads.Kind kind = WorkerThreads.Kind.PLATFORM;
    private List<Choice> choices = START;
    private boolean ready = true;
    private boolean started;
    private boolean done;
    private boolean interruptible;
    private boolean interruptPending;
    private int chosen;
    private int children;
    private WorkerThreads.Worker worker;
    private volatile boolean mayRun;

    ModelThread(String name, boolean optional, Runnable body) {
        this.name = name;
        this.optional = optional;
        this.body = body;
    }

    /** Must be called before the start. Only {@link #interrupt} can interrupt such a thread. */
    void makeVirtual() {
        kind = WorkerThreads.Kind.VIRTUAL;
    }

    /** The steps that this thread can take next. */
    List<Choice> choices() {
        return choices;
    }

    /** Whether the schedule can let this thread continue now. */
    boolean ready() {
        return ready;
    }

    boolean started() {
        return started;
    }

    boolean done() {
        return done;
    }

    /** The index of the step that the schedule has chosen. */
    int chosen() {
        return chosen;
    }

    /** A new number for the name of a thread that this thread starts. */
    int nextChild() {
        return ++children;
    }

    Thread thread() {
        return worker.thread();
    }

    void readyFor(List<Choice> next) {
        choices = next;
        ready = true;
    }

    void blocked(List<Choice> next) {
        choices = next;
        ready = false;
        interruptible = false;
    }

    void blockedUntilInterrupted(List<Choice> next) {
        choices = next;
        ready = interruptPending;
        interruptible = true;
    }

    void unblock() {
        ready = true;
    }

    void choose(int index) {
        chosen = index;
        ready = false;
        interruptible = false;
    }

    void interrupt() {
        interruptPending = true;
        ready |= interruptible && !done;
    }

    /** Lets this thread run. The caller must then wait or end, because only one thread may run at a time. */
    void resume(WorkerThreads workerThreads) {
        if (!started) {
            started = true;
            worker = workerThreads.take(kind);
            WorkerThreads.run(worker, body, this::interrupt);
        } else {
            mayRun = true;
            LockSupport.unpark(worker.thread());
        }
    }

    /** Waits until {@link #resume} is called. Must be called on this thread. */
    void awaitTurn() {
        boolean interrupted = Thread.interrupted();
        while (!mayRun) {
            LockSupport.park(this);
            interrupted |= Thread.interrupted();
        }
        mayRun = false;
        if (interrupted) {
            Thread.currentThread().interrupt();
        }
    }

    /** Sets the interrupt flag if another thread has called {@link #interrupt}. Must be called on this thread. */
    void deliverInterrupt() {
        if (interruptPending) {
            interruptPending = false;
            Thread.currentThread().interrupt();
        }
    }

    void finish() {
        done = true;
        ready = false;
        worker.returnToPool();
    }

    /** Ends this thread before it has started. */
    void drop() {
        done = true;
        ready = false;
    }

    @Override
    public String toString() {
        return name;
    }
}
