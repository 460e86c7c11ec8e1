// SPDX-License-Identifier: Apache-2.0
package io.polylock.explore;

import io.polylock.Lease;
import io.polylock.LockBackendException;
import io.polylock.LockTimeoutException;
import io.polylock.ManagerOptions;
import io.polylock.engine.internal.DelegatingClock;
import io.polylock.engine.internal.DelegatingClock.DelegatingWorkers;
import io.polylock.engine.internal.Engine;
import io.polylock.engine.internal.common.EngineSettings;
import io.polylock.engine.internal.common.LockOptions;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockClock;
import io.polylock.spi.LockName;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;

/** A lock manager in a scenario. It checks that each call ends in time and fails only for a reason. */
final class CheckedManager {

    /** The lock of all scenarios. */
    static final LockName LOCK_NAME = new LockName("orders/42");

    static final Duration ANSWER_WITHIN = Duration.ofSeconds(2);
    static final Duration CLOSE_GRACE = Duration.ofSeconds(10);

    /** The longest time for a call that sends a request and its undo. */
    private static final Duration TWO_TIMEOUTS = ANSWER_WITHIN.multipliedBy(2);

    /** Options for a lease that outlives each scenario without renewal. */
    static final LockOptions NOT_RENEWED =
            LockOptions.DEFAULTS.withTtl(Duration.ofMinutes(10)).withRenewal(LockOptions.Renewal.NONE);

    static final LockOptions RENEWED = NOT_RENEWED.withRenewal(LockOptions.Renewal.AUTOMATIC);

    private final ScenarioRun run;
    private final Schedule schedule;
    private final String name;
    private final long managerState;
    private final Duration longestTry;
    private final Engine engine;
    private final SimulatedNetwork simulatedNetwork;
    private boolean closing;
    private boolean closed;
    private long closingSince;
    private int calls;
    private long lastCallEnded;

    CheckedManager(
            ScenarioRun run,
            Schedule schedule,
            String name,
            long managerState,
            SimulatedNetwork simulatedNetwork,
            Config config) {
        this.run = run;
        this.schedule = schedule;
        this.name = name;
        this.managerState = managerState;
        this.longestTry = Collections.max(List.of(TWO_TIMEOUTS, config.connectWithin));
        this.simulatedNetwork = simulatedNetwork;
        LockClock clock = config.clock.apply(preparingDirectly(new ScheduleClock(schedule, name, managerState)));
        ManagerOptions options = ManagerOptions.DEFAULTS
                .withLabel(name)
                .withAnswerWithin(ANSWER_WITHIN)
                .withConnectWithin(config.connectWithin)
                .withCloseGrace(CLOSE_GRACE)
                .withClock(clock);
        this.engine = new Engine(config.backend.apply(simulatedNetwork), options, config.engineSettings);
    }

    /** The parts of a manager. {@link ExplorerTest} replaces the clock or the backend by a faulty one. */
    record Config(
            UnaryOperator<LockClock> clock,
            UnaryOperator<LockBackend> backend,
            EngineSettings engineSettings,
            Duration connectWithin) {

        static final Config DEFAULT = new Config(
                clock -> clock, backend -> backend, CheckedManager.settings(1_024, Optional.empty()), Duration.ZERO);

        /** By default a manager counts as connected, so that every call must keep its usual bound. */
        Config withFirstConnection(Duration longest) {
            return new Config(clock, backend, engineSettings, longest);
        }

        Config withClock(UnaryOperator<LockClock> wrapper) {
            return new Config(wrapper, backend, engineSettings, connectWithin);
        }

        Config withBackend(UnaryOperator<LockBackend> wrapper) {
            return new Config(clock, wrapper, engineSettings, connectWithin);
        }

        /** Sets the pause between two requests. A long pause leaves fewer schedules to explore. */
        Config withPauses(Duration each) {
            return new Config(clock, backend, CheckedManager.settings(1_024, Optional.of(each)), connectWithin);
        }

        Config withUndoCapacity(int capacity) {
            return new Config(clock, backend, CheckedManager.settings(capacity, Optional.empty()), connectWithin);
        }

        /** Subscribes on the thread of the waiter. That leaves out the schedules in which a subscription overlaps its requests. */
        Config withDirectSubscriptions() {
            return withDirectLane("subscription");
        }

        /** Sends the requests of an asynchronous call on the thread of its step. That leaves out the two switches of each request. */
        Config withDirectRequests() {
            return withDirectLane("request");
        }

        private Config withDirectLane(String direct) {
            return withClock(real -> withLane(real, direct, _ -> Runnable::run));
        }
    }

    /** A manager prepares its threads for callbacks with an empty task. On a thread of its own, that would multiply the schedules. */
    private static LockClock preparingDirectly(LockClock real) {
        AtomicBoolean isPrepared = new AtomicBoolean();
        return withLane(real, "callback", lane -> task -> {
            if (isPrepared.getAndSet(true)) {
                lane.execute(task);
            } else {
                task.run();
            }
        });
    }

    private static LockClock withLane(LockClock real, String changed, UnaryOperator<Executor> change) {
        return new DelegatingClock(real) {
            @Override
            public Workers newWorkers(String prefix) {
                return new DelegatingWorkers(real.newWorkers(prefix)) {
                    @Override
                    public Executor lane(String name, int threads) {
                        Executor lane = super.lane(name, threads);
                        return name.equals(changed) ? change.apply(lane) : lane;
                    }
                };
            }
        };
    }

    /** Returns the default settings without jitter, because each run of a scenario must be the same. */
    private static EngineSettings settings(int undoCapacity, Optional<Duration> pause) {
        EngineSettings usual = EngineSettings.DEFAULTS;
        return new EngineSettings(
                usual.drift(),
                new EngineSettings.Renewal(
                        usual.renewal().perTtl(),
                        0,
                        usual.renewal().retriesPerTtl(),
                        usual.renewal().maxRetryDelay(),
                        usual.renewal().maxBatch()),
                new EngineSettings.Polling(
                        pause.orElse(usual.polling().first()),
                        pause.orElse(usual.polling().max()),
                        usual.polling().safety(),
                        0),
                usual.handovers(),
                new EngineSettings.Undo(
                        pause.orElse(usual.undo().firstRetryDelay()),
                        pause.orElse(usual.undo().maxRetryDelay()),
                        Math.min(undoCapacity, usual.undo().budget()),
                        undoCapacity),
                usual.threads());
    }

    Engine engine() {
        return engine;
    }

    boolean closing() {
        return closing;
    }

    /** Acquires the lock before the schedule begins. */
    CheckedLease acquireBeforeStart(LockOptions options) throws InterruptedException {
        return run.register(new CheckedLease(
                this, engine.calls().tryAcquire(LOCK_NAME, options).orElseThrow()));
    }

    Optional<CheckedLease> tryAcquire(LockOptions options) {
        return callAcquire("tryAcquire", () -> longestTry, () -> engine.calls().tryAcquire(LOCK_NAME, options));
    }

    Optional<CheckedLease> acquire(LockOptions options, Duration wait) {
        return callAcquire(
                "acquire",
                () -> wait.plus(TWO_TIMEOUTS),
                () -> Optional.of(engine.calls().acquire(LOCK_NAME, options, wait)));
    }

    /**
     * Acquires a lock whose holder releases it without letting time pass. Without a fault, the call must not take any time either,
     * because otherwise the manager has missed the release and found the free lock by polling.
     */
    Optional<CheckedLease> acquireWithoutDelay(LockOptions options, Duration wait) {
        return callAcquire(
                "acquire",
                () -> run.faultOccurred() ? wait.plus(TWO_TIMEOUTS) : Duration.ZERO,
                () -> Optional.of(engine.calls().acquire(LOCK_NAME, options, wait)));
    }

    CompletableFuture<Lease> acquireAsync(LockOptions options, Duration wait) {
        return call("acquireAsync", () -> Duration.ZERO, () -> engine.calls().acquireAsync(LOCK_NAME, options, wait));
    }

    /** Waits until a future of {@link #acquireAsync} is done, and checks which thread completes it. */
    Optional<CheckedLease> await(CompletableFuture<Lease> future) {
        ModelThread self = schedule.current();
        if (!future.isDone()) {
            CompletableFuture<Lease> _ = future.whenComplete((lease, _) -> {
                if (lease != null && !schedule.current().name.startsWith(name + " completion")) {
                    schedule.fail("a future was completed on " + schedule.current());
                }
                self.unblock();
            });
        }
        while (!future.isDone()) {
            schedule.block(List.of(Choice.normal("sees the completed future")));
        }
        schedule.access(managerState);
        return future.isCompletedExceptionally()
                ? Optional.empty()
                : Optional.of(run.register(new CheckedLease(this, future.join())));
    }

    /** Closes the manager. The duration of the first call is checked. */
    void close() {
        call("close", () -> CLOSE_GRACE.plus(ANSWER_WITHIN).plusSeconds(3), () -> {
            boolean first = !closing;
            closing = true;
            long start = schedule.now();
            closingSince = first ? start : closingSince;
            engine.close();
            if (first) {
                closed = true;
                checkCloseDuration(start);
            }
            return true;
        });
    }

    /** Fails if closing took longer than the last call and the last release. */
    private void checkCloseDuration(long start) {
        boolean allDone = calls == 1 && run.leases().stream().allMatch(CheckedLease::releaseStarted);
        if (allDone
                && !run.faultOccurred()
                && schedule.delays() == 0
                && schedule.now() > Math.max(start, lastCallEnded)) {
            schedule.fail(name + " was not closed as soon as all leases were released");
        }
    }

    boolean closed() {
        return closed;
    }

    /** The message of a violation, or an empty text. Closing the manager must close its backend. */
    String violation() {
        return simulatedNetwork.closed() ? "" : name + " is closed and its backend is not";
    }

    /**
     * Calls {@code release} or {@code close} of a lease. Without a fault, the call must not take any time, because otherwise one
     * thread has missed the wake-up by another.
     */
    <T> T callRelease(String operation, Callable<T> call) {
        return call(operation, () -> run.faultOccurred() ? TWO_TIMEOUTS : Duration.ZERO, call);
    }

    private Optional<CheckedLease> callAcquire(
            String operation, Supplier<Duration> longest, Callable<Optional<Lease>> acquire) {
        return call(operation, longest, () -> {
            try {
                return acquire.call().map(lease -> run.register(new CheckedLease(this, lease)));
            } catch (LockTimeoutException e) {
                return Optional.empty();
            } catch (LockBackendException e) {
                requireReason(run.faultOccurred() || schedule.delays() > 0, e);
                return Optional.empty();
            } catch (IllegalStateException e) {
                requireReason(closing, e);
                boolean atOnce = schedule.now() == closingSince;
                requireReason(atOnce || run.faultOccurred() || schedule.delays() > 0, e);
                return Optional.empty();
            } catch (InterruptedException e) {
                requireReason(run.interrupted(schedule.current().name), e);
                return Optional.empty();
            }
        });
    }

    private void requireReason(boolean reason, Exception failure) {
        if (!reason) {
            schedule.fail("a call failed without a fault: " + failure);
        }
    }

    /** Calls the manager. Fails the schedule if the call takes too long although no thread was delayed. */
    private <T> T call(String operation, Supplier<Duration> longest, Callable<T> call) {
        schedule.switchPoint(
                Schedule.SwitchPoint.WAITING, List.of(Choice.normal("calls " + operation + " of " + name)));
        schedule.access(managerState);
        long start = schedule.now();
        calls++;
        try {
            T result = call.call();
            lastCallEnded = schedule.now();
            long took = schedule.now() - start;
            if (schedule.delays() == 0 && took > longest.get().toNanos()) {
                schedule.fail(operation + " took " + Duration.ofNanos(took) + " and not at most " + longest.get());
            }
            return result;
        } catch (RuntimeException e) {
            throw e;
        } catch (Exception e) {
            throw new IllegalStateException(operation, e);
        } finally {
            calls--;
        }
    }
}
