// SPDX-License-Identifier: Apache-2.0
package io.polylock.tck;

import static io.polylock.tck.EngineMutants.betweenEngineAndBackend;
import static io.polylock.tck.Mutant.ofEngine;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;

import io.polylock.LockEvent;
import io.polylock.LockListener;
import io.polylock.LockManager;
import io.polylock.ManagerOptions;
import io.polylock.spi.Acquisition;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockClock;
import io.polylock.spi.LockRequest;
import io.polylock.spi.Ownership;
import io.polylock.tck.internal.probe.RecordingListener;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.stream.Stream;
import org.junit.platform.commons.support.ReflectionSupport;

/** Engines with a defect in futures, events, threads or their close. */
final class LifeCycleMutants {

    private static final Duration MINUTE = Duration.ofMinutes(1);

    private LifeCycleMutants() {}

    static List<Mutant> all() {
        return List.of(
                lanes(
                        "A01",
                        "does not complete futures",
                        "ASY-1",
                        Set.of("completion", "completion-spare"),
                        (lane, store) -> task -> {}),
                betweenEngineAndBackend(
                        "A02",
                        "keeps a lock that is granted after its future was completed",
                        "ASY-2",
                        backend -> new DelegatingBackend(backend) {
                            @Override
                            public Ownership release(LockRequest request) {
                                return Ownership.HELD;
                            }
                        }),
                lanes(
                        "A03",
                        "completes futures on the thread that releases the lock",
                        "ASY-3",
                        Set.of("completion", "request", "step"),
                        (lane, store) -> Runnable::run),
                workers(
                        "F089",
                        "uses one thread for each waiting future",
                        "ASY-4",
                        (workers, store) -> new ThreadPerTimer(workers, store)),
                workers(
                        "A04",
                        "ignores the deadline of a future",
                        "ASY-5",
                        (workers, store) -> new DelegatingClock.DelegatingWorkers(workers) {
                            @Override
                            public LockClock.Scheduled after(Duration delay, Runnable task) {
                                return delay.compareTo(Duration.ofMillis(200)) > 0
                                        ? () -> {}
                                        : super.after(delay, task);
                            }
                        }),
                workers(
                        "A05",
                        "completes all futures on one thread",
                        "ASY-6",
                        (workers, store) -> new DelegatingClock.DelegatingWorkers(workers) {
                            private final Executor thread = new SingleThreadExecutor(store);

                            @Override
                            public Executor lane(String name, int threads) {
                                return name.startsWith("completion") ? thread : super.lane(name, threads);
                            }
                        }),
                workers(
                        "M55",
                        "sends all renewals on one thread",
                        "LOS-13",
                        (workers, store) -> new DelegatingClock.DelegatingWorkers(workers) {
                            @Override
                            public Executor lane(String name, int threads) {
                                Executor lane = super.lane(name, threads);
                                return name.startsWith("renewal") ? new SingleThreadExecutor(store) : lane;
                            }
                        }),
                withEvents("O01", "does not report how long a lease was held", "OBS-1", receiver -> event -> {
                    if (event instanceof LockEvent.Released released) {
                        receiver.record(
                                new LockEvent.Released(released.lockName(), released.outcome(), Duration.ZERO, 1));
                    } else {
                        receiver.record(event);
                    }
                }),
                withEvents("O06", "reports the validity after a renewal as its margin", "OBS-1", receiver -> event -> {
                    if (event instanceof LockEvent.Renewed renewed) {
                        receiver.record(new LockEvent.Renewed(
                                renewed.lockName(), renewed.ttl().minusMillis(20), Duration.ZERO, 1));
                    } else {
                        receiver.record(event);
                    }
                }),
                withEvents("O02", "reports contended more than once for each call", "OBS-2", receiver -> event -> {
                    receiver.record(event);
                    if (event instanceof LockEvent.Contended) {
                        receiver.record(event);
                    }
                }),
                withEvents("O03", "reports a loss only after the release", "OBS-3", receiver -> {
                    Queue<LockEvent> losses = new ConcurrentLinkedQueue<>();
                    return event -> {
                        if (event instanceof LockEvent.Lost) {
                            losses.add(event);
                        } else {
                            receiver.record(event);
                            losses.forEach(receiver::record);
                            losses.clear();
                        }
                    };
                }),
                lanes(
                        "O04",
                        "calls listeners on the thread that causes the event",
                        "OBS-4",
                        Set.of("listener-0", "listener-1", "listener-2"),
                        (lane, store) -> Runnable::run),
                withEvents("O05", "reports a failed call as a timeout", "OBS-5", receiver -> event -> {
                    if (event instanceof LockEvent.Failed failed) {
                        receiver.record(new LockEvent.TimedOut(failed.lockName(), failed.waited()));
                    } else {
                        receiver.record(event);
                    }
                }),
                lanes(
                        "F094",
                        "leaves threads of waiting futures running",
                        "LIF-6",
                        Set.of("request", "step"),
                        (lane, store) -> task -> {
                            lane.execute(task);
                            leaveThreadRunning();
                        }),
                ofEngine(
                        "L03",
                        "does not wait for holders when it is closed",
                        "LIF-3",
                        (backend, options, store) -> LockManager.of(backend, options.withCloseGrace(Duration.ZERO))),
                ofEngine(
                        "M75",
                        "renews leases after close",
                        "LIF-4",
                        (backend, options, store) ->
                                LockManager.of(new EndlesslyRenewingBackend(backend, store, RenewFrom.CLOSE), options)),
                ofEngine(
                        "L08",
                        "renews a lease after its maximum hold",
                        "LOS-8",
                        (backend, options, store) -> LockManager.of(
                                new EndlesslyRenewingBackend(backend, store, RenewFrom.FIRST_RENEWAL), options)),
                ofEngine(
                        "F065",
                        "renews a lease that no code can release",
                        "LOS-14",
                        (backend, options, store) -> LockManager.of(
                                new EndlesslyRenewingBackend(backend, store, RenewFrom.FIRST_RENEWAL), options)),
                betweenEngineAndBackend(
                        "M78", "keeps all names in memory", "LIF-7", backend -> new DelegatingBackend(backend) {
                            private final Map<String, LockRequest> seen = new ConcurrentHashMap<>();

                            @Override
                            public Acquisition tryAcquire(LockRequest request) {
                                seen.put(request.name().value(), request);
                                return super.tryAcquire(request);
                            }
                        }),
                workers(
                        "L07",
                        "does not report the end of a lease without renewal",
                        "LOS-7",
                        (workers, store) -> new DelegatingClock.DelegatingWorkers(workers) {
                            @Override
                            public LockClock.Scheduled after(Duration delay, Runnable task) {
                                return () -> {};
                            }
                        }),
                lanes("L10", "runs each loss action twice", "LOS-10", Set.of("callback"), (lane, store) -> task -> {
                    lane.execute(task);
                    lane.execute(actionOf(task));
                }),
                ofEngine(
                        "M69",
                        "clears the interrupt flag during a release",
                        "REL-6",
                        (backend, options, store) ->
                                LockManager.of(backend, options.withClock(new DelegatingClock(options.clock()) {
                                    @Override
                                    public long nanoTime() {
                                        EngineMutants.swallowInterrupt();
                                        return correct.nanoTime();
                                    }
                                }))));
    }

    private static Mutant workers(
            String id,
            String defect,
            String rule,
            BiFunction<LockClock.Workers, SimulatedStore, LockClock.Workers> wrong) {
        return ofEngine(
                id,
                defect,
                rule,
                (backend, options, store) ->
                        LockManager.of(backend, options.withClock(new DelegatingClock(options.clock()) {
                            @Override
                            public Workers newWorkers(String name) {
                                return wrong.apply(correct.newWorkers(name), store);
                            }
                        })));
    }

    private static void leaveThreadRunning() {
        Thread left = new Thread(() -> LockSupport.parkNanos(MINUTE.toNanos()), "left-over");
        left.setDaemon(true);
        left.start();
    }

    private static Mutant lanes(
            String id,
            String defect,
            String rule,
            Set<String> names,
            BiFunction<Executor, SimulatedStore, Executor> wrong) {
        return workers(id, defect, rule, (workers, store) -> new DelegatingClock.DelegatingWorkers(workers) {
            @Override
            public Executor lane(String name, int threads) {
                Executor lane = super.lane(name, threads);
                return names.contains(name) ? wrong.apply(lane, store) : lane;
            }
        });
    }

    /** Receives the events for a listener. */
    private interface EventReceiver {
        void record(LockEvent event);
    }

    private static Mutant withEvents(
            String id, String defect, String rule, Function<EventReceiver, EventReceiver> wrong) {
        return ofEngine(id, defect, rule, (backend, options, store) -> {
            List<LockListener> listeners = new ArrayList<>();
            for (LockListener listener : options.listeners()) {
                EventReceiver receiver = wrong.apply(event -> deliver(listener, event));
                listeners.add(new RecordingListener(receiver::record));
            }
            return LockManager.of(
                    backend,
                    new ManagerOptions(
                            options.label(),
                            options.answerWithin(),
                            options.closeGrace(),
                            options.clock(),
                            listeners,
                            ManagerOptions.DEFAULTS.connectWithin(),
                            ManagerOptions.DEFAULTS.maxWaitingCalls()));
        });
    }

    private static void deliver(LockListener listener, LockEvent event) {
        if (listener instanceof RecordingListener recordingListener) {
            recordingListener.record(event);
        }
    }

    /** Workers that use one thread for each scheduled task. */
    private static final class ThreadPerTimer extends DelegatingClock.DelegatingWorkers {

        private final SimulatedStore store;

        ThreadPerTimer(LockClock.Workers correct, SimulatedStore store) {
            super(correct);
            this.store = store;
        }

        @Override
        @SuppressWarnings("FutureReturnValueIgnored") // timers have no result
        public LockClock.Scheduled after(Duration delay, Runnable task) {
            LockClock.Pause pause = store.clock.newPause();
            long start = store.clock.nanoTime();
            store.clock.fork(() -> {
                pause.await(delay);
                if (store.clock.nanoTime() - start >= delay.toNanos()) {
                    task.run();
                }
                return delay;
            });
            return pause::wake;
        }
    }

    /** An executor with one thread. Waiting tasks do not stop the virtual clock. */
    private static final class SingleThreadExecutor implements Executor {

        private final SimulatedStore store;
        private final Queue<Runnable> tasks = new ArrayDeque<>();
        private boolean running;

        SingleThreadExecutor(SimulatedStore store) {
            this.store = store;
        }

        @Override
        @SuppressWarnings("FutureReturnValueIgnored") // tasks have no result
        public synchronized void execute(Runnable task) {
            tasks.add(task);
            if (!running) {
                running = true;
                store.clock.fork(() -> {
                    for (Runnable next = next(); next != null; next = next()) {
                        next.run();
                    }
                    return true;
                });
            }
        }

        private synchronized Runnable next() {
            Runnable next = tasks.poll();
            running = next != null;
            return next;
        }
    }

    private enum RenewFrom {
        FIRST_RENEWAL,
        CLOSE
    }

    /** A backend that renews leases for ever: from their first renewal on, or from its close on. */
    private static final class EndlesslyRenewingBackend extends DelegatingBackend {

        private final SimulatedStore store;
        private final RenewFrom from;
        private final Map<LockRequest, Boolean> held = new ConcurrentHashMap<>();

        EndlesslyRenewingBackend(LockBackend correct, SimulatedStore store, RenewFrom from) {
            super(correct);
            this.store = store;
            this.from = from;
        }

        @Override
        public Acquisition tryAcquire(LockRequest request) {
            Acquisition answer = super.tryAcquire(request);
            if (answer instanceof Acquisition.Granted) {
                held.put(request, true);
            }
            return answer;
        }

        @Override
        public Ownership renew(LockRequest request) {
            if (from == RenewFrom.FIRST_RENEWAL) {
                renewForEver(store.client(), request);
            }
            return super.renew(request);
        }

        @Override
        public void close() {
            super.close();
            if (from == RenewFrom.CLOSE) {
                held.keySet().forEach(request -> renewForEver(store.client(), request));
            }
        }

        private void renewForEver(LockBackend client, LockRequest request) {
            store.clock.newWorkers("left").after(request.ttl().dividedBy(3), () -> {
                if (client.renew(request) == Ownership.HELD) {
                    renewForEver(client, request);
                }
            });
        }
    }

    /** A task of the pool runs its action only once, so the mutant takes that from the entry of the queue inside the task. */
    private static Runnable actionOf(Runnable task) {
        Class<?> entry =
                assertDoesNotThrow(() -> Class.forName("io.polylock.engine.internal.concurrent.CompletionPool$Task"));
        return (Runnable) fieldOf(fieldOf(fieldOf(task, Runnable.class), entry), Runnable.class);
    }

    private static Object fieldOf(Object owner, Class<?> type) {
        return Stream.of(owner.getClass().getDeclaredFields())
                .filter(field -> type.isAssignableFrom(field.getType()))
                .flatMap(field -> ReflectionSupport.tryToReadFieldValue(field, owner).toOptional().stream())
                .findFirst()
                .orElseThrow();
    }
}
