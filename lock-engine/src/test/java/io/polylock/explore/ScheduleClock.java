// SPDX-License-Identifier: Apache-2.0
package io.polylock.explore;

import io.polylock.internal.Checks;
import io.polylock.spi.LockClock;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;

/** A clock whose time and threads are controlled by a {@link Schedule}. Each manager has one, and the store has one. */
final class ScheduleClock implements LockClock {

    private static final long EPOCH_MICROS = TimeUnit.DAYS.toMicros(20_454);
    private static final long CLOSE_TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(1);

    private static final List<Choice> WAKES_UP = List.of(Choice.normal("wakes up"));
    private static final List<Choice> CONTINUES_CLOSING = List.of(Choice.normal("continues closing"));

    private final Schedule schedule;
    private final String owner;
    private final long state;

    /**
     * Creates a clock.
     *
     * @param owner the beginning of the names of its threads
     * @param state the {@link AccessSet} of the manager or store that uses this clock
     */
    ScheduleClock(Schedule schedule, String owner, long state) {
        this.schedule = schedule;
        this.owner = owner;
        this.state = state;
    }

    @Override
    public long nanoTime() {
        return schedule.now();
    }

    @Override
    public long epochMicros() {
        return EPOCH_MICROS + schedule.now() / 1_000;
    }

    @Override
    public Pause newPause() {
        return new ScheduledPause();
    }

    @Override
    public Workers newWorkers(String name) {
        return new ScheduledWorkers();
    }

    @Override
    public void startThread(String name, Runnable task) {
        schedule.start(owner + " " + name, () -> {
            schedule.access(state);
            task.run();
        });
    }

    /** Lets another thread continue although the calling thread does not have to wait. */
    private void switchPoint() {
        schedule.switchPoint(Schedule.SwitchPoint.COMPUTING);
        schedule.access(state);
    }

    private final class ScheduledPause implements Pause {

        private boolean wakeUp;
        private ModelThread waiting;

        @Override
        public void await(Duration longest) throws InterruptedException {
            switchPoint();
            failIfInterrupted();
            if (!wakeUp && !longest.isNegative() && !longest.isZero()) {
                ModelThread self = schedule.current();
                waiting = self;
                Schedule.TimedEvent timeout = schedule.after(Checks.saturatedNanos(longest), self::unblock);
                try {
                    schedule.blockUntilInterrupted(WAKES_UP);
                } finally {
                    schedule.access(state);
                    waiting = null;
                    schedule.cancel(timeout);
                }
                failIfInterrupted();
            }
            wakeUp = false;
        }

        @Override
        public void wake() {
            wakeUp = true;
            if (waiting != null) {
                waiting.unblock();
            }
        }

        private void failIfInterrupted() throws InterruptedException {
            if (Thread.interrupted()) {
                throw new InterruptedException("interrupted in a pause");
            }
        }
    }

    private final class ScheduledWorkers implements Workers {

        private final Deque<TimerTask> due = new ArrayDeque<>();
        private final List<TimerTask> planned = new ArrayList<>();
        private final List<LaneExecutor> lanes = new ArrayList<>();
        private TimerTask running;
        private int timerRuns;
        private boolean closed;

        private final class TimerTask implements Scheduled {
            private final Runnable task;
            private Schedule.TimedEvent event;
            private ModelThread modelThread;

            TimerTask(Runnable task) {
                this.task = task;
            }

            @Override
            public void cancel() {
                schedule.cancel(event);
                planned.remove(this);
                due.remove(this);
                if (running == this && schedule.drop(modelThread)) {
                    running = null;
                    runNext();
                }
            }
        }

        @Override
        public Scheduled after(Duration delay, Runnable task) {
            if (closed || schedule.aborting()) {
                return () -> {};
            }
            TimerTask timerTask = new TimerTask(task);
            planned.add(timerTask);
            timerTask.event = schedule.after(Checks.saturatedNanos(delay), () -> {
                planned.remove(timerTask);
                due.add(timerTask);
                runNext();
            });
            return timerTask;
        }

        private void runNext() {
            if (running == null && !due.isEmpty()) {
                TimerTask next = due.remove();
                running = next;
                next.modelThread = schedule.start(owner + " timer#" + ++timerRuns, () -> {
                    schedule.access(state);
                    try {
                        next.task.run();
                    } finally {
                        running = null;
                        runNext();
                    }
                });
            }
        }

        @Override
        public Executor lane(String name, int threads) {
            if (closed) {
                throw new RejectedExecutionException(owner + " is closed");
            }
            LaneExecutor lane = new LaneExecutor(owner + " " + name, threads);
            lanes.add(lane);
            return lane;
        }

        @Override
        public void close() {
            switchPoint();
            closed = true;
            planned.forEach(task -> schedule.cancel(task.event));
            planned.clear();
            due.clear();
            if (running != null && !schedule.drop(running.modelThread)) {
                running.modelThread.interrupt();
            }
            lanes.forEach(lane -> lane.closed = true);
            boolean interrupted = Thread.interrupted();
            for (LaneExecutor lane : lanes) {
                if (interrupted || !lane.awaitIdle()) {
                    break;
                }
                interrupted = Thread.interrupted();
            }
            lanes.forEach(LaneExecutor::stop);
            if (interrupted) {
                Thread.currentThread().interrupt();
            }
        }
    }

    /** An executor that runs its tasks in order, on a limited number of model threads. */
    private final class LaneExecutor implements Executor {

        private final String name;
        private final int threads;
        private final Deque<Runnable> queue = new ArrayDeque<>();
        private final List<ModelThread> running = new ArrayList<>();
        private ModelThread closer;
        private int tasks;
        private boolean closed;

        LaneExecutor(String name, int threads) {
            this.name = name;
            this.threads = threads;
        }

        @Override
        public void execute(Runnable task) {
            if (closed) {
                throw new RejectedExecutionException(name + " is closed");
            }
            if (schedule.aborting()) {
                return;
            }
            queue.add(task);
            runNext();
            switchPoint();
        }

        private void runNext() {
            if (running.size() < threads && !queue.isEmpty()) {
                Runnable task = queue.remove();
                ModelThread[] self = new ModelThread[1];
                self[0] = schedule.start(name + "#" + ++tasks, () -> {
                    schedule.access(state);
                    try {
                        task.run();
                    } finally {
                        running.remove(self[0]);
                        runNext();
                        if (closer != null && idle()) {
                            closer.unblock();
                        }
                    }
                });
                running.add(self[0]);
            }
        }

        private boolean idle() {
            return running.isEmpty() && queue.isEmpty();
        }

        /** Waits until all tasks have finished, and returns false if the time for that is over. */
        private boolean awaitIdle() {
            if (!idle()) {
                closer = schedule.current();
                Schedule.TimedEvent timeout = schedule.after(CLOSE_TIMEOUT_NANOS, closer::unblock);
                try {
                    schedule.blockUntilInterrupted(CONTINUES_CLOSING);
                } finally {
                    schedule.access(state);
                    schedule.cancel(timeout);
                    closer = null;
                }
            }
            return idle();
        }

        private void stop() {
            queue.clear();
            running.forEach(ModelThread::interrupt);
        }
    }
}
