// SPDX-License-Identifier: Apache-2.0
package io.polylock.tck;

import static io.polylock.tck.EngineMutants.betweenEngineAndBackend;
import static io.polylock.tck.Mutant.ofEngine;

import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.LockEvent;
import io.polylock.LockManager;
import io.polylock.ManagerAccess;
import io.polylock.ManagerOptions;
import io.polylock.engine.internal.common.EngineSettings;
import io.polylock.spi.Acquisition;
import io.polylock.spi.BackendFeature;
import io.polylock.spi.Handover;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockClock;
import io.polylock.spi.LockName;
import io.polylock.spi.LockRequest;
import io.polylock.spi.OwnerToken;
import io.polylock.spi.Ownership;
import io.polylock.spi.ReleaseSignals;
import io.polylock.tck.internal.time.TestTime;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import java.util.function.Supplier;

/** Engines with a defect in waits or hand-overs. */
final class WaitMutants {

    private static final Duration LONG = Duration.ofHours(1);

    private WaitMutants() {}

    static List<Mutant> all() {
        return List.of(
                betweenEngineAndBackend(
                        "M60",
                        "ends a wait when another client is faster",
                        "WAI-5",
                        backend -> new SignalChangingBackend(backend) {
                            private final Set<LockName> signalled = ConcurrentHashMap.newKeySet();

                            @Override
                            void released(LockName name, Runnable waiter) {
                                signalled.add(name);
                                waiter.run();
                            }

                            @Override
                            public Acquisition tryAcquire(LockRequest request) {
                                Acquisition answer = super.tryAcquire(request);
                                if (answer instanceof Acquisition.Contended && signalled.remove(request.name())) {
                                    throw new LockBackendException(Outcome.REFUSED, "somebody else was faster");
                                }
                                return answer;
                            }
                        }),
                betweenEngineAndBackend(
                        "M58",
                        "does not ask the store after it has subscribed",
                        "WAI-10",
                        backend -> new SignalChangingBackend(backend) {
                            private final Set<LockName> watched = ConcurrentHashMap.newKeySet();

                            @Override
                            Subscription watch(LockName name, Supplier<Subscription> correct) {
                                Subscription subscription = correct.get();
                                watched.add(name);
                                return subscription;
                            }

                            @Override
                            public Acquisition tryAcquire(LockRequest request) {
                                return watched.remove(request.name())
                                        ? new Acquisition.Contended(Optional.of(TestTime.LONG_TTL))
                                        : super.tryAcquire(request);
                            }
                        }),
                betweenEngineAndBackend(
                        "W02", "drops all release signals", "WAI-2", backend -> new SignalChangingBackend(backend) {
                            @Override
                            void released(LockName name, Runnable waiter) {}
                        }),
                betweenEngineAndBackend(
                        "W16",
                        "sends no request while it subscribes",
                        "WAI-16",
                        backend -> new SignalChangingBackend(backend) {
                            private volatile boolean subscribing;

                            @Override
                            Subscription watch(LockName name, Supplier<Subscription> correct) {
                                subscribing = true;
                                try {
                                    return correct.get();
                                } finally {
                                    subscribing = false;
                                }
                            }

                            @Override
                            public Acquisition tryAcquire(LockRequest request) {
                                return subscribing
                                        ? new Acquisition.Contended(Optional.empty())
                                        : super.tryAcquire(request);
                            }
                        }),
                withSettings("M59", "sends no safety polls", "WAI-3", () -> WrongSettings.safetyPolls(LONG)),
                betweenEngineAndBackend(
                        "F075",
                        "ignores the remaining TTL of the holder",
                        "WAI-4",
                        backend -> new DelegatingBackend(backend) {
                            @Override
                            public Acquisition tryAcquire(LockRequest request) {
                                return super.tryAcquire(request) instanceof Acquisition.Granted granted
                                        ? granted
                                        : new Acquisition.Contended(Optional.of(TestTime.LONG_TTL));
                            }
                        }),
                ofEngine(
                        "W01",
                        "serves the last waiting call first",
                        "WAI-1",
                        (backend, options, store) ->
                                LockManager.of(backend, options.withClock(new ReversingClock(options, store)))),
                withPause(
                        "F078",
                        "ignores the deadlines of the calls behind the first one",
                        "WAI-6",
                        WaitMutants::withoutTimeout),
                withPause("E03", "ignores the deadline of a call in the queue", "EXC-3", WaitMutants::withoutTimeout),
                withPause(
                        "F085",
                        "does not wake the next call in the queue",
                        "WAI-7",
                        pause -> new DelegatingClock.DelegatingPause(pause) {
                            @Override
                            public void wake() {}
                        }),
                betweenEngineAndBackend(
                        "M71",
                        "sends a request for each waiting call",
                        "WAI-8",
                        backend -> new DelegatingBackend(backend) {
                            @Override
                            public Acquisition tryAcquire(LockRequest request) {
                                Acquisition answer = super.tryAcquire(request);
                                for (int i = 0; i < 29 && answer instanceof Acquisition.Contended; i++) {
                                    LockRequest other = withOwner(request, OwnerToken.random());
                                    if (super.tryAcquire(other) instanceof Acquisition.Granted) {
                                        super.release(other);
                                    }
                                }
                                return answer;
                            }
                        }),
                Mutant.ofBackend(
                        "W8c",
                        "signals a held lock so often that a wait sends 21 requests",
                        "ACQ-11",
                        (correct, store) -> signallingContention(correct, 18)),
                withSettings(
                        "W8a",
                        "polls although it has a subscription",
                        "WAI-8",
                        () -> WrongSettings.safetyPolls(Duration.ofMillis(150))),
                Mutant.ofBackend(
                        "W8b",
                        "signals after each contended request, so that the manager asks without a pause",
                        "WAI-8",
                        (correct, store) -> signallingContention(correct, 100)),
                betweenEngineAndBackend(
                        "M62",
                        "answers a wait of zero from the knowledge of the queue",
                        "WAI-9",
                        backend -> new DelegatingBackend(backend) {
                            private final Set<LockName> refused = ConcurrentHashMap.newKeySet();

                            @Override
                            public Acquisition tryAcquire(LockRequest request) {
                                if (refused.contains(request.name())) {
                                    return new Acquisition.Contended(Optional.empty());
                                }
                                Acquisition answer = super.tryAcquire(request);
                                if (answer instanceof Acquisition.Contended) {
                                    refused.add(request.name());
                                }
                                return answer;
                            }
                        }),
                ofEngine(
                        "M63",
                        "asks twice, with a pause, when the wait is zero",
                        "ACQ-6",
                        (backend, options, store) -> LockManager.of(
                                new DelegatingBackend(backend) {
                                    @Override
                                    public Acquisition tryAcquire(LockRequest request) {
                                        Acquisition answer = super.tryAcquire(request);
                                        if (answer instanceof Acquisition.Contended) {
                                            store.pass(Duration.ofMillis(10));
                                            return super.tryAcquire(request);
                                        }
                                        return answer;
                                    }
                                },
                                options)),
                betweenEngineAndBackend(
                        "M72",
                        "keeps a subscription after the last waiting call",
                        "WAI-11",
                        backend -> new SignalChangingBackend(backend) {
                            private final Set<Subscription> kept = ConcurrentHashMap.newKeySet();

                            @Override
                            Subscription watch(LockName name, Supplier<Subscription> correct) {
                                kept.add(correct.get());
                                return () -> {};
                            }
                        }),
                ofEngine("M66", "starts the wait again after each signal", "WAI-12", (backend, options, store) -> {
                    RestartingClock clock = new RestartingClock(options.clock());
                    return LockManager.of(backend, options.withClock(clock));
                }),
                withSettings(
                        "W13",
                        "polls the store for a lock that the manager itself holds",
                        "WAI-13",
                        () -> WrongSettings.safetyPolls(Duration.ofMillis(100))),
                withSettings(
                        "M73",
                        "polls at the same times as other managers",
                        "WAI-14",
                        () -> WrongSettings.pollJitter(0)),
                ofEngine(
                        "M61",
                        "ignores the deadline of a wait",
                        "FLT-11",
                        (backend, options, store) ->
                                LockManager.of(backend, options.withClock(new DelegatingClock(options.clock()) {
                                    @Override
                                    public long nanoTime() {
                                        return 0;
                                    }
                                }))),
                ofEngine(
                        "M64",
                        "calculates the end of a long wait with an overflow",
                        "ACQ-9",
                        // the first manager is that of the holder, and has no defect
                        (backend, options, store) -> store.shared.putIfAbsent("holder", true) == null
                                ? LockManager.of(backend, options)
                                : LockManager.of(backend, options.withClock(new DelegatingClock(options.clock()) {
                                    private final long start = correct.nanoTime();

                                    @Override
                                    public long nanoTime() {
                                        long now = correct.nanoTime();
                                        return now - start
                                                        < Duration.ofMillis(50).toNanos()
                                                ? now
                                                : now + Long.MAX_VALUE;
                                    }
                                }))),
                ofEngine(
                        "W08",
                        "ends a wait after half of its time",
                        "ACQ-8",
                        (backend, options, store) ->
                                LockManager.of(backend, options.withClock(new DelegatingClock(options.clock()) {
                                    @Override
                                    public long nanoTime() {
                                        return 2 * correct.nanoTime();
                                    }
                                }))),
                ofEngine(
                        "M67",
                        "limits the wait by the TTL",
                        "ACQ-10",
                        (backend, options, store) -> LockManager.of(
                                new DelegatingBackend(backend) {
                                    private final AtomicLong first = new AtomicLong(Long.MAX_VALUE);

                                    @Override
                                    public Acquisition tryAcquire(LockRequest request) {
                                        first.accumulateAndGet(store.clock.nanoTime(), Math::min);
                                        if (store.clock.nanoTime() - first.get()
                                                > request.ttl().toNanos()) {
                                            throw new LockBackendException(Outcome.REFUSED, "the TTL is over");
                                        }
                                        return super.tryAcquire(request);
                                    }
                                },
                                options)),
                ofEngine(
                        "W04",
                        "does not hand over to a waiting call of the same manager",
                        "HND-4",
                        (backend, options, store) ->
                                LockManager.of(DelegatingBackend.without(backend, List.of(Handover.class)), options)),
                withSettings(
                        "F084",
                        "hands a lock over without a limit",
                        "HND-5",
                        () -> WrongSettings.runs(1_000_000, LONG)),
                notReleasing(
                        "W06",
                        "keeps a lock that was handed over to a call that gave up",
                        "HND-6",
                        MissingRelease.AFTER_HANDOVER),
                notReleasing(
                        "W07",
                        "does not undo a hand-over with an unknown outcome",
                        "HND-7",
                        MissingRelease.UNANSWERED));
    }

    /** Signals after contended requests, as a quorum does while the holder lacks a node that the requests take and give back. */
    static LockBackend signallingContention(LockBackend correct, int mostSignals) {
        List<ReleaseSignals.SignalListener> listeners = new CopyOnWriteArrayList<>();
        AtomicInteger signals = new AtomicInteger();
        LockBackend subscribing = FaultMutants.withSignalListener(correct, listener -> {
            listeners.add(listener);
            return listener;
        });
        return new DelegatingBackend(subscribing) {
            @Override
            public Acquisition tryAcquire(LockRequest request) {
                Acquisition answer = super.tryAcquire(request);
                if (answer instanceof Acquisition.Contended
                        && !listeners.isEmpty()
                        && signals.incrementAndGet() <= mostSignals) {
                    listeners.forEach(ReleaseSignals.SignalListener::released);
                }
                return answer;
            }
        };
    }

    private static Mutant withSettings(String id, String defect, String rule, Supplier<EngineSettings> settings) {
        return ofEngine(
                id, defect, rule, (backend, options, store) -> ManagerAccess.with(backend, options, settings.get()));
    }

    private static Mutant withPause(
            String id, String defect, String rule, Function<LockClock.Pause, LockClock.Pause> wrong) {
        return ofEngine(
                id,
                defect,
                rule,
                (backend, options, store) ->
                        LockManager.of(backend, options.withClock(new DelegatingClock(options.clock()) {
                            @Override
                            public Pause newPause() {
                                return wrong.apply(correct.newPause());
                            }
                        })));
    }

    /** Returns a pause that ignores its timeout. */
    private static LockClock.Pause withoutTimeout(LockClock.Pause pause) {
        return new DelegatingClock.DelegatingPause(pause) {
            @Override
            public void await(Duration longest) throws InterruptedException {
                super.await(LONG);
            }
        };
    }

    /** A clock that delays each waiting thread, the first one for the longest time, so that the queue has the reverse order. */
    private static final class ReversingClock extends DelegatingClock {

        private final ManagerOptions options;
        private final SimulatedStore store;
        private final AtomicInteger threads = new AtomicInteger();

        ReversingClock(ManagerOptions options, SimulatedStore store) {
            super(options.clock());
            this.options = options;
            this.store = store;
        }

        @Override
        public Pause newPause() {
            LockEvent.Contended event = new LockEvent.Contended("taken", Optional.empty());
            options.listeners().forEach(listener -> listener.contended(event));
            store.pass(Duration.ofSeconds(10).dividedBy(threads.incrementAndGet()));
            return super.newPause();
        }
    }

    /** A clock that each wake-up sets back to the beginning of the wait. */
    private static final class RestartingClock extends DelegatingClock {

        private final AtomicLong hidden = new AtomicLong();
        private final AtomicLong last = new AtomicLong();

        RestartingClock(LockClock correct) {
            super(correct);
            last.set(correct.nanoTime());
        }

        @Override
        public long nanoTime() {
            return correct.nanoTime() - hidden.get();
        }

        @Override
        public Pause newPause() {
            return new DelegatingPause(correct.newPause()) {
                @Override
                public void wake() {
                    long now = RestartingClock.this.correct.nanoTime();
                    hidden.addAndGet(now - last.getAndSet(now));
                    super.wake();
                }
            };
        }
    }

    /** A backend that can change subscriptions and release signals. */
    abstract static class SignalChangingBackend extends DelegatingBackend {

        /** A subscription. */
        interface Subscription extends ReleaseSignals.Subscription {}

        SignalChangingBackend(LockBackend correct) {
            super(correct);
        }

        Subscription watch(LockName name, Supplier<Subscription> correct) {
            return correct.get();
        }

        void released(LockName name, Runnable waiter) {
            waiter.run();
        }

        @Override
        public <F extends BackendFeature> Optional<F> feature(Class<F> type) {
            return super.feature(type)
                    .map(feature ->
                            type == ReleaseSignals.class ? type.cast(wrong((ReleaseSignals) feature)) : feature);
        }

        private ReleaseSignals wrong(ReleaseSignals signals) {
            return new ReleaseSignals() {
                @Override
                public ReleaseSignals.Subscription watch(
                        LockName name, SignalListener listener, Duration answerWithin) {
                    SignalListener wrongListener = new SignalListener() {
                        @Override
                        public void released() {
                            SignalChangingBackend.this.released(name, listener::released);
                        }

                        @Override
                        public void gap() {
                            listener.gap();
                        }
                    };
                    return SignalChangingBackend.this.watch(
                            name, () -> signals.watch(name, wrongListener, answerWithin)::close);
                }
            };
        }
    }

    /** The owners whose locks are not released. */
    private enum MissingRelease {
        AFTER_HANDOVER,
        UNANSWERED
    }

    private static Mutant notReleasing(String id, String defect, String rule, MissingRelease missing) {
        return ofEngine(
                id,
                defect,
                rule,
                (backend, options, store) -> LockManager.of(new NotReleasingBackend(backend, missing), options));
    }

    /** A backend that does not release some locks after a hand-over. */
    private static final class NotReleasingBackend extends DelegatingBackend {

        private final MissingRelease missing;
        private final Map<OwnerToken, Boolean> unreleased = new ConcurrentHashMap<>();

        NotReleasingBackend(LockBackend correct, MissingRelease missing) {
            super(correct);
            this.missing = missing;
        }

        @Override
        public Ownership release(LockRequest request) {
            return unreleased.containsKey(request.owner()) ? Ownership.HELD : super.release(request);
        }

        @Override
        public <F extends BackendFeature> Optional<F> feature(Class<F> type) {
            return super.feature(type)
                    .map(feature -> type == Handover.class ? type.cast(wrong((Handover) feature)) : feature);
        }

        private Handover wrong(Handover correct) {
            return new Handover() {
                @Override
                public Acquisition handOver(OwnerToken giver, LockRequest heir) {
                    if (missing == MissingRelease.AFTER_HANDOVER) {
                        unreleased.put(heir.owner(), true);
                    }
                    try {
                        return correct.handOver(giver, heir);
                    } catch (LockBackendException e) {
                        unreleased.put(giver, true);
                        unreleased.put(heir.owner(), true);
                        throw e;
                    }
                }
            };
        }
    }
}
