// SPDX-License-Identifier: Apache-2.0
package io.polylock.simulation;

import io.polylock.engine.internal.support.Futures;
import io.polylock.explore.RandomSchedule;
import io.polylock.spi.LockClock;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.function.Function;

/** What all parts of one run share. It needs no lock, because one thread runs at a time. */
final class World {

    final Dice dice;
    final Setup setup;
    final RandomSchedule schedule;
    private final boolean hasVirtualCallers;
    final Trace trace = new Trace();
    final Ledger ledger = new Ledger(this);
    final Disturbances disturbances = new Disturbances();
    final CompletableFuture<Boolean> callsEnded = new CompletableFuture<>();

    /** The clock of the application and the store. */
    final LockClock clock;

    private boolean faultsEnded;

    World(long seed) {
        this(seed, dice -> Setup.of(dice, Crowd.loadOf(seed)));
    }

    World(long seed, Function<Dice, Setup> selection) {
        this.dice = new Dice(seed);
        this.setup = selection.apply(dice);
        this.schedule = new RandomSchedule(dice.random());
        this.hasVirtualCallers = seed % 11 == 5 || Boolean.getBoolean("polylock.simulation.virtualCallers");
        this.clock = schedule.newClock("application");
    }

    long now() {
        return clock.nanoTime();
    }

    void endFaults() {
        faultsEnded = true;
    }

    boolean has(Fault fault) {
        return !faultsEnded && setup.faults().contains(fault);
    }

    /** Decides whether a fault happens now. */
    boolean happens(Fault fault) {
        return has(fault) && dice.oneIn(setup.requestsPerFault());
    }

    void note(String lock, String text) {
        trace.add(now(), lock, text);
    }

    /** Ends the run, and shows what happened to a lock around a point in time. An empty name stands for all locks. */
    void fail(String lock, long time, String violation) {
        schedule.fail(violation + "\n" + String.join("\n", trace.around(lock, time)));
    }

    CompletableFuture<Boolean> start(String thread, Runnable task) {
        return start(clock::startThread, thread, task);
    }

    /** Starts a thread of the application. With every eleventh seed, these are virtual threads, which are slow to simulate. */
    CompletableFuture<Boolean> startCaller(String thread, Runnable task) {
        return start(hasVirtualCallers ? schedule::startVirtualThread : clock::startThread, thread, task);
    }

    private CompletableFuture<Boolean> start(BiConsumer<String, Runnable> starter, String thread, Runnable task) {
        CompletableFuture<Boolean> ended = new CompletableFuture<>();
        starter.accept(thread, () -> {
            task.run();
            ended.complete(true);
        });
        return ended;
    }

    LockClock.Scheduled startAfter(Duration delay, String thread, Runnable task) {
        return schedule.after(delay, () -> clock.startThread(thread, task));
    }

    /** An interrupt does not end the time, and stays set. */
    void sleep(Duration time) {
        Futures.awaitAll(List.of(new CompletableFuture<>()), clock, time);
    }

    /** Waits for a future as {@link #sleep} does, and returns its value or throws its exception. */
    <T> T await(CompletableFuture<T> future) {
        return Futures.await(future, clock, Duration.ofHours(1))
                .orElseThrow(() -> new AssertionError("a future did not complete within an hour"));
    }

    static String millis(long nanos) {
        return nanos / 1e6 + " ms";
    }
}
