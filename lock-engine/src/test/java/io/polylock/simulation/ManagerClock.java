// SPDX-License-Identifier: Apache-2.0
package io.polylock.simulation;

import io.polylock.engine.internal.DelegatingClock;
import io.polylock.engine.internal.support.FullHeap;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.concurrent.Executor;

/** The clock of one manager. Its random numbers are those of the seed, and its threads often start and wake a little late. */
final class ManagerClock extends DelegatingClock {

    private static final Duration LONGEST_START = Duration.ofMillis(2);

    /** The time after which the engine tries again to start a thread. */
    private static final Duration NEXT_START = Duration.ofMillis(100);

    private final World world;
    private final String manager;
    private final Link link;
    private boolean timerFails;
    private boolean isChecked;

    /** The readings of the clock that each thread may still make before one fails. They stand for its allocations. */
    private final Map<Thread, Integer> readingsLeft = new HashMap<>();

    ManagerClock(World world, String manager, Link link) {
        super(world.schedule.newClock(manager));
        this.world = world;
        this.manager = manager;
        this.link = link;
    }

    void failTimerInThisStep() {
        timerFails = true;
    }

    void stepEnded() {
        timerFails = false;
        isChecked = true;
    }

    void checksEnded() {
        isChecked = false;
    }

    @Override
    public long nanoTime() {
        if (!isChecked
                && Objects.equals(readingsLeft.computeIfPresent(Thread.currentThread(), (_, left) -> left - 1), 0)) {
            var _ = cause(Fault.FULL_HEAP);
            world.note("", "the allocation fails in " + engineFrames());
            throw new OutOfMemoryError("Java heap space");
        }
        return delegate.nanoTime();
    }

    private static List<String> engineFrames() {
        return StackWalker.getInstance()
                .walk(frames -> frames.filter(frame -> frame.getClassName().startsWith("io.polylock.engine.internal."))
                        .map(frame -> frame.getFileName() + ":" + frame.getLineNumber())
                        .toList());
    }

    private void runOnFullHeap(Runnable task) {
        if (world.happens(Fault.FULL_HEAP)) {
            readingsLeft.put(Thread.currentThread(), world.dice.between(1, 12));
        }
        try {
            task.run();
        } finally {
            readingsLeft.remove(Thread.currentThread());
        }
    }

    @Override
    public Random random() {
        return world.dice.random();
    }

    @Override
    public Pause newPause() {
        Pause pause = delegate.newPause();
        return new Pause() {
            @Override
            public void await(Duration longest) throws InterruptedException {
                try {
                    pause.await(longest);
                } finally {
                    delayNowAndThen();
                }
            }

            @Override
            public void wake() {
                pause.wake();
            }
        };
    }

    @Override
    public Workers newWorkers(String name) {
        return new DelegatingWorkers(delegate.newWorkers(name)) {
            private boolean closed;

            @Override
            public void close() {
                closed = true;
                delegate.close();
            }

            @Override
            public Scheduled after(Duration delay, Runnable task) {
                if (timerFails) {
                    timerFails = false;
                    throw cause(Fault.NO_TIMER);
                }
                return delegate.after(delay, () -> runOnFullHeap(FullHeap.repeating(task)));
            }

            @Override
            public Executor lane(String laneName, int threads) {
                Executor lane = delegate.lane(laneName, threads);
                return task -> {
                    timerFails = false; // The new lease has its timers by now.
                    if (!closed && world.happens(Fault.NO_THREAD) && world.dice.oneIn(3)) {
                        throw cause(Fault.NO_THREAD);
                    }
                    lane.execute(() -> runLate(laneName.startsWith("renewal") ? () -> runOnFullHeap(task) : task));
                };
            }
        };
    }

    private Error cause(Fault fault) {
        world.note("", manager + ": " + fault);
        world.disturbances.add(manager, Disturbances.ALL_SERVERS, world.now() + NEXT_START.toNanos());
        return new Fault.InjectedError();
    }

    /** The delays of the tasks of a crowd would add up. */
    private void delayNowAndThen() {
        if (world.setup.load() == Crowd.Load.NONE && world.dice.oneIn(4)) {
            world.sleep(world.dice.upTo(LONGEST_START));
        }
    }

    private void runLate(Runnable task) {
        delayNowAndThen();
        link.pauseNowAndThen();
        task.run();
    }
}
