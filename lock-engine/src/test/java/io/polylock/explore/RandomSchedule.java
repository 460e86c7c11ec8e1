// SPDX-License-Identifier: Apache-2.0
package io.polylock.explore;

import io.polylock.spi.LockClock;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Random;

/** Runs threads one at a time in virtual time, in a random order. Time passes only when all threads wait. */
public final class RandomSchedule {

    private static final ThreadLocal<WorkerThreads> POOL = ThreadLocal.withInitial(WorkerThreads::new);

    private final RandomSearch search;
    private final Schedule schedule;

    public RandomSchedule(Random random) {
        this.search = new RandomSearch(random);
        this.schedule = new Schedule(search, Bounds.ALL_ORDERS, Integer.MAX_VALUE, POOL.get());
    }

    /** Creates a clock. The names of its threads begin with the owner. */
    public LockClock newClock(String owner) {
        return new ScheduleClock(schedule, owner, AccessSet.ALL);
    }

    public void startVirtualThread(String name, Runnable task) {
        schedule.start(name, task).makeVirtual();
    }

    /** Returns an action that interrupts the calling thread. */
    public Runnable interruptOfCaller() {
        return schedule.current()::interrupt;
    }

    /** Runs an action between two steps. It must not wait or call the engine. */
    public LockClock.Scheduled after(Duration delay, Runnable action) {
        Schedule.TimedEvent event = schedule.after(delay.toNanos(), action);
        return () -> schedule.cancel(event);
    }

    /** Ends the run after the current step. */
    public void fail(String violation) {
        schedule.fail(violation);
    }

    public int timers() {
        return schedule.pendingEvents();
    }

    public int threads() {
        return schedule.threads();
    }

    /** A hash of the threads of all steps so far. */
    public long fingerprint() {
        return search.fingerprint;
    }

    /** Runs until no thread and no timer is left. Returns the first violation. */
    public Optional<String> run(Runnable afterEachStep) {
        schedule.setInvariant(() -> {
            afterEachStep.run();
            return "";
        });
        return schedule.run(() -> "") == Schedule.End.VIOLATED
                ? Optional.of(schedule.violation().message())
                : Optional.empty();
    }

    private static final class RandomSearch implements Search {

        private final Random random;

        /** How often the first option is taken without a draw. It is the running thread, if that can continue. */
        private final double inertia;

        private long fingerprint;

        RandomSearch(Random random) {
            this.random = random;
            this.inertia = random.nextDouble(0.9);
        }

        @Override
        public int maxSteps() {
            return 500_000;
        }

        @Override
        public int choose(List<String> options) {
            int chosen = random.nextDouble() < inertia ? 0 : random.nextInt(options.size());
            fingerprint = 31 * fingerprint + options.get(chosen).hashCode();
            return chosen;
        }
    }
}
