// SPDX-License-Identifier: Apache-2.0
package io.polylock.tck;

import static io.polylock.tck.Mutant.ofEngine;

import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.LockManager;
import io.polylock.ManagerAccess;
import io.polylock.ManagerOptions;
import io.polylock.spi.Acquisition;
import io.polylock.spi.Handover;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockClock;
import io.polylock.spi.LockName;
import io.polylock.spi.LockRequest;
import io.polylock.spi.OwnerToken;
import io.polylock.spi.Ownership;
import io.polylock.spi.ReleaseSignals;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import java.util.function.Supplier;

/** Engines with a defect in their settings, in their clock, or between the engine and its backend. */
final class EngineMutants {

    private EngineMutants() {}

    static List<Mutant> all() {
        return List.of(
                betweenEngineAndBackend(
                        "M15",
                        "reports a failed request as acquired",
                        "FLT-1",
                        backend -> new FailureMappingBackend(backend) {
                            @Override
                            Acquisition acquireFailed(LockBackendException failure) {
                                return new Acquisition.Granted(OptionalLong.of(1));
                            }
                        }),
                betweenEngineAndBackend(
                        "M16",
                        "reports a failed request as contended",
                        "FLT-1",
                        backend -> new FailureMappingBackend(backend) {
                            @Override
                            Acquisition acquireFailed(LockBackendException failure) {
                                return new Acquisition.Contended(Optional.empty());
                            }
                        }),
                betweenEngineAndBackend(
                        "M16u",
                        "takes an undo without an answer for done",
                        "FLT-16",
                        backend -> new FailureMappingBackend(backend) {
                            @Override
                            Ownership releaseFailed(LockBackendException failure) {
                                return Ownership.HELD;
                            }
                        }),
                betweenEngineAndBackend(
                        "M17",
                        "does not undo requests with an unknown outcome",
                        "FLT-2",
                        backend -> new UndoChangingBackend(backend) {
                            @Override
                            Ownership undo(LockRequest request, int times) {
                                return Ownership.ABSENT;
                            }
                        }),
                betweenEngineAndBackend(
                        "M18",
                        "undoes a request with an unknown outcome only once",
                        "FLT-4",
                        backend -> new UndoChangingBackend(backend) {
                            @Override
                            Ownership undo(LockRequest request, int times) {
                                return times == 1 ? correct.release(request) : Ownership.ABSENT;
                            }
                        }),
                betweenEngineAndBackend(
                        "M19",
                        "undoes requests without comparing the owner token",
                        "FLT-5",
                        backend -> new UndoChangingBackend(backend) {
                            @Override
                            Ownership undo(LockRequest request, int times) {
                                correct.release(request);
                                return deleteByName(request);
                            }
                        }),
                betweenEngineAndBackend(
                        "F022",
                        "reports an unknown outcome as not applied",
                        "FLT-2",
                        backend -> new FailureMappingBackend(backend) {
                            @Override
                            Acquisition acquireFailed(LockBackendException failure) {
                                throw new LockBackendException(Outcome.NOT_APPLIED, "certainly not", failure);
                            }
                        }),
                betweenEngineAndBackend(
                        "F008",
                        "reports a failed release as released",
                        "FLT-6",
                        backend -> new FailureMappingBackend(backend) {
                            @Override
                            Ownership releaseFailed(LockBackendException failure) {
                                return Ownership.HELD;
                            }
                        }),
                betweenEngineAndBackend(
                        "M70",
                        "clears the interrupt flag during a grant",
                        "FLT-8",
                        backend -> new DelegatingBackend(backend) {
                            @Override
                            public Acquisition tryAcquire(LockRequest request) {
                                Acquisition answer = super.tryAcquire(request);
                                swallowInterrupt();
                                return answer;
                            }
                        }),
                betweenEngineAndBackend(
                        "M49",
                        "stops renewing after the first failure",
                        "LOS-3",
                        backend -> new DelegatingBackend(backend) {
                            private final AtomicBoolean dead = new AtomicBoolean();

                            @Override
                            public Ownership renew(LockRequest request) {
                                if (dead.get()) {
                                    return Ownership.HELD;
                                }
                                try {
                                    return super.renew(request);
                                } catch (RuntimeException e) {
                                    dead.set(true);
                                    throw e;
                                }
                            }
                        }),
                betweenEngineAndBackend(
                        "M53",
                        "does not free the lock that a late renewal extended",
                        "LOS-9",
                        backend -> new DelegatingBackend(backend) {
                            private final Map<OwnerToken, Boolean> renewed = new ConcurrentHashMap<>();

                            @Override
                            public Ownership renew(LockRequest request) {
                                renewed.put(request.owner(), true);
                                return super.renew(request);
                            }

                            @Override
                            public Ownership release(LockRequest request) {
                                return renewed.containsKey(request.owner()) ? Ownership.ABSENT : super.release(request);
                            }
                        }),
                betweenEngineAndBackend(
                        "E01",
                        "grants the lock to every caller of the manager that holds it",
                        "EXC-1",
                        backend -> new DelegatingBackend(backend) {
                            private final Map<LockName, Acquisition> held = new ConcurrentHashMap<>();

                            @Override
                            public Acquisition tryAcquire(LockRequest request) {
                                return held.computeIfAbsent(request.name(), free -> super.tryAcquire(request));
                            }
                        }),
                ofEngine(
                        "E02",
                        "grants the lock to two managers that ask at the same time",
                        "EXC-2",
                        (backend, options, store) -> LockManager.of(
                                new DelegatingBackend(backend) {
                                    @Override
                                    public Acquisition tryAcquire(LockRequest request) {
                                        Acquisition answer = super.tryAcquire(request);
                                        Object last =
                                                store.shared.put(request.name().value(), store.clock.nanoTime());
                                        return last != null && last.equals(store.clock.nanoTime())
                                                ? new Acquisition.Granted(OptionalLong.of(1))
                                                : answer;
                                    }
                                },
                                options)),
                betweenEngineAndBackend(
                        "F024",
                        "ends a wait when one answer is lost",
                        "FLT-3",
                        backend -> new DelegatingBackend(backend) {
                            @Override
                            public Acquisition tryAcquire(LockRequest request) {
                                return withOutcomeReplaced(
                                        Outcome.UNKNOWN, Outcome.REFUSED, () -> super.tryAcquire(request));
                            }
                        }),
                betweenEngineAndBackend(
                        "F115",
                        "reports an unreachable store as contended",
                        "FLT-7",
                        backend -> new FailureMappingBackend(backend) {
                            @Override
                            Acquisition acquireFailed(LockBackendException failure) {
                                return new Acquisition.Contended(Optional.empty());
                            }
                        }),
                betweenEngineAndBackend(
                        "F116",
                        "repeats requests that the store refuses",
                        "FLT-10",
                        backend -> new DelegatingBackend(backend) {
                            @Override
                            public Acquisition tryAcquire(LockRequest request) {
                                return withOutcomeReplaced(
                                        Outcome.REFUSED, Outcome.NOT_APPLIED, () -> super.tryAcquire(request));
                            }
                        }),
                betweenEngineAndBackend(
                        "F052",
                        "acquires the lock again after the store has lost its data",
                        "FLT-12",
                        backend -> new DelegatingBackend(backend) {
                            @Override
                            public Ownership renew(LockRequest request) {
                                Ownership found = super.renew(request);
                                return found == Ownership.ABSENT
                                                && super.tryAcquire(request) instanceof Acquisition.Granted
                                        ? Ownership.HELD
                                        : found;
                            }
                        }),
                betweenEngineAndBackend(
                        "L04",
                        "treats a renewal without an answer as successful",
                        "LOS-4",
                        backend -> new FailureMappingBackend(backend) {
                            @Override
                            Ownership renewFailed(LockBackendException failure) {
                                return Ownership.HELD;
                            }
                        }),
                betweenEngineAndBackend(
                        "L05",
                        "ignores that a renewal found another owner",
                        "LOS-5",
                        backend -> new DelegatingBackend(backend) {
                            @Override
                            public Ownership renew(LockRequest request) {
                                Ownership found = super.renew(request);
                                return found == Ownership.OTHER_OWNER ? Ownership.HELD : found;
                            }
                        }),
                betweenEngineAndBackend(
                        "M06",
                        "repeats a release that was answered",
                        "REL-4",
                        backend -> new DelegatingBackend(backend) {
                            @Override
                            public Ownership release(LockRequest request) {
                                throw new LockBackendException(
                                        Outcome.UNKNOWN, "no answer after " + super.release(request));
                            }
                        }),
                betweenEngineAndBackend(
                        "M08", "reports RELEASED to a late holder", "REL-7", backend -> new DelegatingBackend(backend) {
                            @Override
                            public Ownership release(LockRequest request) {
                                super.release(request);
                                return Ownership.HELD;
                            }
                        }),
                betweenEngineAndBackend(
                        "F063",
                        "ignores that a renewal found no lock",
                        "LOS-6",
                        backend -> new DelegatingBackend(backend) {
                            @Override
                            public Ownership renew(LockRequest request) {
                                super.renew(request);
                                return Ownership.HELD;
                            }
                        }),
                ofEngine(
                        "M47",
                        "renews a lease after its release",
                        "LOS-2",
                        (backend, options, store) -> LockManager.of(
                                new DelegatingBackend(backend) {
                                    @Override
                                    public Ownership release(LockRequest request) {
                                        Ownership found = super.release(request);
                                        store.clock
                                                .newWorkers("left")
                                                .after(request.ttl().dividedBy(3), () -> super.renew(request));
                                        return found;
                                    }
                                },
                                options)),
                ofEngine(
                        "M11",
                        "reports a lease as held until its release",
                        "HON-3",
                        (backend, options, store) ->
                                LockManager.of(backend, options.withClock(new DelegatingClock(options.clock()) {
                                    @Override
                                    public long nanoTime() {
                                        return 0;
                                    }

                                    @Override
                                    public long epochMicros() {
                                        return 0;
                                    }
                                }))),
                ofEngine(
                        "M38",
                        "does not subtract the drift from the validity",
                        "HON-2",
                        (backend, options, store) ->
                                ManagerAccess.with(backend, options, WrongSettings.drift(0, Duration.ZERO))),
                ofEngine(
                        "H05",
                        "subtracts half of the TTL from the validity",
                        "HON-1",
                        (backend, options, store) ->
                                ManagerAccess.with(backend, options, WrongSettings.drift(500, Duration.ZERO))),
                ofEngine(
                        "M51",
                        "renews once per TTL",
                        "LOS-1",
                        (backend, options, store) -> ManagerAccess.with(backend, options, WrongSettings.renewals(1))),
                ofEngine(
                        "M57",
                        "sleeps until the TTL of the holder ends",
                        "ACQ-7",
                        (backend, options, store) -> ManagerAccess.with(
                                DelegatingBackend.without(backend, List.of(ReleaseSignals.class)),
                                options,
                                WrongSettings.polls(Duration.ofHours(1)))),
                ofEngine(
                        "F083",
                        "polls every millisecond",
                        "ACQ-11",
                        (backend, options, store) ->
                                ManagerAccess.with(backend, options, WrongSettings.polls(Duration.ofMillis(1)))),
                ofEngine(
                        "M28",
                        "measures the validity by the wall clock",
                        "HON-7",
                        (backend, options, store) ->
                                LockManager.of(backend, options.withClock(new DelegatingClock(options.clock()) {
                                    @Override
                                    public long nanoTime() {
                                        return correct.epochMicros() * 1_000;
                                    }
                                }))),
                ofEngine(
                        "M137",
                        "does not notice that the machine was suspended",
                        "HON-6",
                        (backend, options, store) ->
                                LockManager.of(backend, options.withClock(new DelegatingClock(options.clock()) {
                                    @Override
                                    public long epochMicros() {
                                        return correct.nanoTime() / 1_000;
                                    }
                                }))),
                ofEngine(
                        "M29",
                        "counts the validity from the answer",
                        "HON-2",
                        (backend, options, store) -> withoutRequestTimes(Duration.ZERO, backend, options)),
                ofEngine(
                        "M30",
                        "counts the validity of a renewed lease from the answer",
                        "HON-4",
                        (backend, options, store) -> withoutRequestTimes(Duration.ZERO, backend, options)),
                ofEngine(
                        "F029",
                        "returns a lease whose grant arrived too late",
                        "HON-5",
                        (backend, options, store) -> withoutRequestTimes(Duration.ZERO, backend, options)),
                ofEngine(
                        "M68",
                        "ignores an interrupt during a wait",
                        "FLT-9",
                        (backend, options, store) ->
                                LockManager.of(backend, options.withClock(new DelegatingClock(options.clock()) {
                                    @Override
                                    public Pause newPause() {
                                        Pause pause = correct.newPause();
                                        return new Pause() {
                                            @Override
                                            public void await(Duration longest) {
                                                try {
                                                    pause.await(longest);
                                                } catch (InterruptedException e) {
                                                    wake();
                                                }
                                            }

                                            @Override
                                            public void wake() {
                                                pause.wake();
                                            }
                                        };
                                    }
                                }))),
                ofEngine(
                        "M74",
                        "does not wake waiting calls when it is closed",
                        "LIF-2",
                        (backend, options, store) ->
                                LockManager.of(backend, options.withClock(new DelegatingClock(options.clock()) {
                                    @Override
                                    public Pause newPause() {
                                        Pause pause = correct.newPause();
                                        return new Pause() {
                                            @Override
                                            public void await(Duration longest) throws InterruptedException {
                                                pause.await(
                                                        longest.compareTo(Duration.ofMillis(100)) > 0
                                                                ? Duration.ofHours(1)
                                                                : longest);
                                            }

                                            @Override
                                            public void wake() {}
                                        };
                                    }
                                }))));
    }

    static Mutant betweenEngineAndBackend(
            String id, String defect, String rule, Function<LockBackend, LockBackend> seed) {
        return ofEngine(
                id,
                defect,
                rule,
                (backend, options, store) -> LockManager.of(
                        DelegatingBackend.without(seed.apply(backend), List.of(Handover.class)), options));
    }

    /** Replaces one outcome of a failed request by another one. */
    private static <T> T withOutcomeReplaced(Outcome outcome, Outcome wrong, Supplier<T> request) {
        try {
            return request.get();
        } catch (LockBackendException e) {
            throw new LockBackendException(e.outcome() == outcome ? wrong : e.outcome(), "taken for " + wrong, e);
        }
    }

    @SuppressWarnings("ReturnValueIgnored") // the defect is to ignore the flag
    static void swallowInterrupt() {
        Thread.interrupted();
    }

    /** A backend that distinguishes undos from other releases. */
    abstract static class UndoChangingBackend extends DelegatingBackend {

        private final Map<OwnerToken, AtomicInteger> unknown = new ConcurrentHashMap<>();

        UndoChangingBackend(LockBackend correct) {
            super(correct);
        }

        abstract Ownership undo(LockRequest request, int times);

        @Override
        public Acquisition tryAcquire(LockRequest request) {
            try {
                return super.tryAcquire(request);
            } catch (LockBackendException e) {
                unknown.put(request.owner(), new AtomicInteger());
                throw e;
            }
        }

        @Override
        public Ownership release(LockRequest request) {
            AtomicInteger times = unknown.get(request.owner());
            return times == null ? super.release(request) : undo(request, times.incrementAndGet());
        }
    }

    /** Creates a manager whose clock leaves out the duration of requests that take at least this long. */
    static LockManager withoutRequestTimes(Duration shortest, LockBackend backend, ManagerOptions options) {
        LockClock clock = options.clock();
        AtomicLong hidden = new AtomicLong();
        DelegatingClock engineClock = new DelegatingClock(clock) {
            @Override
            public long nanoTime() {
                return correct.nanoTime() - hidden.get();
            }

            @Override
            public long epochMicros() {
                return correct.epochMicros() - hidden.get() / 1_000;
            }
        };
        return LockManager.of(
                new DelegatingBackend(backend) {
                    @Override
                    public Acquisition tryAcquire(LockRequest request) {
                        return timed(() -> super.tryAcquire(request));
                    }

                    @Override
                    public Ownership renew(LockRequest request) {
                        return timed(() -> super.renew(request));
                    }

                    private <T> T timed(Supplier<T> request) {
                        long start = clock.nanoTime();
                        try {
                            return request.get();
                        } finally {
                            long duration = clock.nanoTime() - start;
                            hidden.addAndGet(duration >= shortest.toNanos() ? duration : 0);
                        }
                    }
                },
                options.withClock(engineClock));
    }
}
