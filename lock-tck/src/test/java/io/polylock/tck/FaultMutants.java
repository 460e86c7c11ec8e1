// SPDX-License-Identifier: Apache-2.0
package io.polylock.tck;

import static io.polylock.tck.EngineMutants.betweenEngineAndBackend;
import static io.polylock.tck.EngineMutants.swallowInterrupt;
import static io.polylock.tck.EngineMutants.withoutRequestTimes;
import static io.polylock.tck.Mutant.ofBackend;
import static io.polylock.tck.Mutant.ofEngine;

import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.LockManager;
import io.polylock.spi.Acquisition;
import io.polylock.spi.BackendFeature;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockName;
import io.polylock.spi.LockRequest;
import io.polylock.spi.OwnerToken;
import io.polylock.spi.Ownership;
import io.polylock.spi.ReleaseSignals;
import io.polylock.tck.EngineMutants.UndoChangingBackend;
import io.polylock.tck.internal.time.TestTime;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.UnaryOperator;

/** Backends and engines with a defect that shows during faults of the store or of its connections. */
final class FaultMutants {

    private static final Duration FOR_EVER = Duration.ofHours(1);

    private FaultMutants() {}

    static List<Mutant> all() {
        return List.of(
                ofBackend(
                        "Y01",
                        "reports a request on a broken connection as not applied",
                        "WAY-1",
                        (correct, store) -> new FailureMappingBackend(correct) {
                            @Override
                            Acquisition acquireFailed(LockBackendException failure) {
                                throw new LockBackendException(Outcome.NOT_APPLIED, "certainly not", failure);
                            }
                        }),
                betweenEngineAndBackend(
                        "Y02",
                        "does not undo a request whose connection broke",
                        "WAY-1",
                        backend -> new UndoChangingBackend(backend) {
                            @Override
                            Ownership undo(LockRequest request, int times) {
                                return Ownership.ABSENT;
                            }
                        }),
                ofBackend(
                        "M52",
                        "reports a loss when one renewal gets no answer",
                        "WAY-2",
                        (correct, store) -> new FailureMappingBackend(correct) {
                            @Override
                            Ownership renewFailed(LockBackendException failure) {
                                return Ownership.ABSENT;
                            }
                        }),
                ofBackend(
                        "Y03",
                        "reports a release on a broken connection as released",
                        "WAY-3",
                        (correct, store) -> new FailureMappingBackend(correct) {
                            @Override
                            Ownership releaseFailed(LockBackendException failure) {
                                return Ownership.HELD;
                            }
                        }),
                betweenEngineAndBackend(
                        "Y04",
                        "undoes a delayed request only once",
                        "WAY-4",
                        backend -> new UndoChangingBackend(backend) {
                            @Override
                            Ownership undo(LockRequest request, int times) {
                                return times == 1 ? correct.release(request) : Ownership.ABSENT;
                            }
                        }),
                ofBackend(
                        "Y05",
                        "applies a late release without comparing the owner token",
                        "WAY-5",
                        (correct, store) -> new DelegatingBackend(correct) {
                            @Override
                            public Ownership release(LockRequest request) {
                                return deleteByName(request);
                            }
                        }),
                ofBackend(
                        "F053",
                        "acquires a free lock by a late renewal",
                        "WAY-6",
                        (correct, store) -> new DelegatingBackend(correct) {
                            @Override
                            public Ownership renew(LockRequest request) {
                                return super.tryAcquire(request) instanceof Acquisition.Granted
                                        ? Ownership.HELD
                                        : Ownership.OTHER_OWNER;
                            }
                        }),
                ofEngine(
                        "Y07",
                        "counts the validity from a delayed answer",
                        "WAY-7",
                        (backend, options, store) -> withoutRequestTimes(Duration.ZERO, backend, options)),
                ofEngine(
                        "F040",
                        "waits for a grant beyond its TTL and counts the validity from the answer",
                        "WAY-7",
                        (backend, options, store) ->
                                withoutRequestTimes(TestTime.TTL, withoutTimeLimit(backend), options)),
                ofBackend("Y14", "does not check a connection that was idle", "WAY-14", (correct, store) -> {
                    ((SimulatedClient) correct).connection.skipIdleChecks();
                    return correct;
                }),
                ofBackend(
                        "Y15",
                        "starts the timeout of a request when one of four connections is free",
                        "FLT-15",
                        (correct, store) -> new DelegatingBackend(correct) {
                            private final Semaphore connections = new Semaphore(4);

                            @Override
                            public Acquisition tryAcquire(LockRequest request) {
                                while (!connections.tryAcquire()) {
                                    store.pass(Duration.ofMillis(100));
                                }
                                try {
                                    return super.tryAcquire(request);
                                } finally {
                                    connections.release();
                                }
                            }
                        }),
                ofBackend(
                        "Y16",
                        "ends a request after three times its timeout",
                        "FLT-13",
                        (correct, store) -> new DelegatingBackend(correct) {
                            @Override
                            public Acquisition tryAcquire(LockRequest request) {
                                return super.tryAcquire(request.withAnswerWithin(
                                        request.answerWithin().multipliedBy(3)));
                            }
                        }),
                ofBackend("F159", "continues to use a broken connection", "WAY-8", (correct, store) -> {
                    Set<LockBackend> broken = ConcurrentHashMap.newKeySet();
                    return new DelegatingBackend(correct) {
                        @Override
                        public Acquisition tryAcquire(LockRequest request) {
                            if (broken.contains(correct)) {
                                throw new LockBackendException(Outcome.UNKNOWN, "broken pipe");
                            }
                            try {
                                return super.tryAcquire(request);
                            } catch (LockBackendException e) {
                                broken.add(correct);
                                throw e;
                            }
                        }
                    };
                }),
                ofBackend(
                        "M80",
                        "does not return the connection of a failed request",
                        "WAY-9",
                        (correct, store) -> new FailureMappingBackend(correct) {
                            @Override
                            Acquisition acquireFailed(LockBackendException failure) {
                                ((SimulatedClient) correct).connection.leak();
                                throw failure;
                            }
                        }),
                ofBackend("F162", "has no connection left after eight failures", "WAY-9", (correct, store) -> {
                    AtomicInteger remaining = new AtomicInteger(8);
                    return new DelegatingBackend(correct) {
                        @Override
                        public Acquisition tryAcquire(LockRequest request) {
                            if (remaining.get() <= 0) {
                                throw new LockBackendException(Outcome.NOT_APPLIED, "no free connection");
                            }
                            try {
                                return super.tryAcquire(request);
                            } catch (LockBackendException e) {
                                remaining.decrementAndGet();
                                throw e;
                            }
                        }
                    };
                }),
                ofBackend(
                        "F076",
                        "does not subscribe again after its connection broke",
                        "WAY-10",
                        (correct, store) ->
                                withSignalListener(correct, listener -> new ReleaseSignals.SignalListener() {
                                    private volatile boolean gapSeen;

                                    @Override
                                    public void released() {
                                        if (!gapSeen) {
                                            listener.released();
                                        }
                                    }

                                    @Override
                                    public void gap() {
                                        gapSeen = true;
                                        listener.gap();
                                    }
                                })),
                ofBackend(
                        "Y10",
                        "loses the signals of a gap and does not report it",
                        "WAY-10",
                        (correct, store) ->
                                withSignalListener(correct, listener -> new ReleaseSignals.SignalListener() {
                                    private volatile long deafUntilNanos = store.clock.nanoTime();

                                    @Override
                                    public void released() {
                                        if (store.clock.nanoTime() - deafUntilNanos >= 0) {
                                            listener.released();
                                        }
                                    }

                                    // The simulated client subscribes again at once, and a real one needs some time.
                                    @Override
                                    public void gap() {
                                        deafUntilNanos = store.clock.nanoTime()
                                                + Duration.ofMillis(2).toNanos();
                                    }
                                })),
                ofBackend(
                        "F160",
                        "waits for a connection without a timeout",
                        "WAY-11",
                        (correct, store) -> withoutTimeLimit(correct)),
                ofBackend(
                        "Y11",
                        "answers contended when no connection is free",
                        "WAY-11",
                        (correct, store) -> new FailureMappingBackend(correct) {
                            @Override
                            Acquisition acquireFailed(LockBackendException failure) {
                                return new Acquisition.Contended(Optional.empty());
                            }
                        }),
                ofBackend(
                        "F091",
                        "clears the interrupt flag while it waits for a connection",
                        "WAY-12",
                        (correct, store) -> new FailureMappingBackend(correct) {
                            @Override
                            Acquisition acquireFailed(LockBackendException failure) {
                                swallowInterrupt();
                                throw failure;
                            }
                        }),
                betweenEngineAndBackend(
                        "Y13",
                        "does not repeat a release that got no connection",
                        "WAY-13",
                        backend -> new FailureMappingBackend(backend) {
                            @Override
                            Ownership releaseFailed(LockBackendException failure) {
                                return Ownership.ABSENT;
                            }
                        }),
                ofBackend(
                        "D01",
                        "answers contended when the store is down",
                        "STO-1",
                        (correct, store) -> new FailureMappingBackend(correct) {
                            @Override
                            Acquisition acquireFailed(LockBackendException failure) {
                                return new Acquisition.Contended(Optional.empty());
                            }
                        }),
                ofBackend("D02", "answers ABSENT after the store was down", "STO-2", (correct, store) -> {
                    Set<OwnerToken> gone = ConcurrentHashMap.newKeySet();
                    return new DelegatingBackend(correct) {
                        @Override
                        public Ownership renew(LockRequest request) {
                            try {
                                return gone.contains(request.owner()) ? Ownership.ABSENT : super.renew(request);
                            } catch (LockBackendException e) {
                                gone.add(request.owner());
                                throw e;
                            }
                        }
                    };
                }),
                ofBackend(
                        "F050",
                        "acquires its old locks again after a restart of the store",
                        "STO-2",
                        (correct, store) -> {
                            Set<LockRequest> granted = ConcurrentHashMap.newKeySet();
                            return new DelegatingBackend(correct) {
                                @Override
                                public Acquisition tryAcquire(LockRequest request) {
                                    Acquisition answer = super.tryAcquire(request);
                                    if (answer instanceof Acquisition.Granted) {
                                        granted.add(request);
                                    }
                                    return answer;
                                }

                                @Override
                                public Ownership renew(LockRequest request) {
                                    try {
                                        return super.renew(request);
                                    } catch (LockBackendException e) {
                                        store.runAfterRestart(() -> granted.forEach(this::acquireAgain));
                                        throw e;
                                    }
                                }

                                @SuppressWarnings("ReturnValueIgnored") // another owner may hold the lock by now
                                private void acquireAgain(LockRequest request) {
                                    super.tryAcquire(request);
                                }
                            };
                        }),
                betweenEngineAndBackend(
                        "D03",
                        "acquires the lock again after a restart without data",
                        "STO-3",
                        backend -> new DelegatingBackend(backend) {
                            @Override
                            public Ownership renew(LockRequest request) {
                                Ownership found = super.renew(request);
                                return found == Ownership.ABSENT
                                                && super.tryAcquire(request) instanceof Acquisition.Granted
                                        ? Ownership.HELD
                                        : found;
                            }

                            @Override
                            public Ownership release(LockRequest request) {
                                super.release(request);
                                return Ownership.HELD;
                            }
                        }),
                betweenEngineAndBackend(
                        "D04",
                        "treats a renewal as successful when the store hangs",
                        "STO-4",
                        backend -> new FailureMappingBackend(backend) {
                            @Override
                            Ownership renewFailed(LockBackendException failure) {
                                return Ownership.HELD;
                            }
                        }),
                ofBackend(
                        "F092",
                        "clears the interrupt flag during a request",
                        "STO-5",
                        (correct, store) -> new FailureMappingBackend(correct) {
                            @Override
                            Acquisition acquireFailed(LockBackendException failure) {
                                swallowInterrupt();
                                throw failure;
                            }
                        }),
                ofBackend(
                        "D06",
                        "waits in close until the store answers",
                        "STO-6",
                        (correct, store) -> new DelegatingBackend(correct) {
                            @Override
                            public void close() {
                                if (store.isPaused()) {
                                    store.pass(FOR_EVER);
                                }
                                super.close();
                            }
                        }),
                ofBackend("M87", "cannot acquire after its scripts were removed", "STO-7", (correct, store) -> {
                    int prepared = store.scriptRemovals.get();
                    return new DelegatingBackend(correct) {
                        @Override
                        public Acquisition tryAcquire(LockRequest request) {
                            requirePrepared(store, prepared);
                            return super.tryAcquire(request);
                        }
                    };
                }),
                ofBackend(
                        "D07",
                        "answers ABSENT to a release after its scripts were removed",
                        "STO-7",
                        (correct, store) -> {
                            int prepared = store.scriptRemovals.get();
                            return new DelegatingBackend(correct) {
                                @Override
                                public Ownership release(LockRequest request) {
                                    return store.scriptRemovals.get() == prepared
                                            ? super.release(request)
                                            : Ownership.ABSENT;
                                }
                            };
                        }),
                ofBackend("F112", "cannot renew after its scripts were removed", "STO-7", (correct, store) -> {
                    int prepared = store.scriptRemovals.get();
                    return new DelegatingBackend(correct) {
                        @Override
                        public Ownership renew(LockRequest request) {
                            requirePrepared(store, prepared);
                            return super.renew(request);
                        }
                    };
                }),
                ofBackend(
                        "F147",
                        "treats a value without an expiry as an expired lock",
                        "STO-8",
                        (correct, store) -> new DelegatingBackend(correct) {
                            @Override
                            public Acquisition tryAcquire(LockRequest request) {
                                Acquisition answer = super.tryAcquire(request);
                                if (answer instanceof Acquisition.Contended && hasNoEnd(this, request)) {
                                    deleteByName(request);
                                    return super.tryAcquire(request);
                                }
                                return answer;
                            }
                        }),
                ofBackend(
                        "F111",
                        "deletes a value without an expiry when it releases",
                        "STO-8",
                        (correct, store) -> new DelegatingBackend(correct) {
                            @Override
                            public Ownership release(LockRequest request) {
                                return hasNoEnd(this, request) ? deleteByName(request) : super.release(request);
                            }
                        }),
                ofBackend("D09", "refuses a name for ever after one refusal", "STO-9", (correct, store) -> {
                    Set<LockName> refused = ConcurrentHashMap.newKeySet();
                    return new DelegatingBackend(correct) {
                        @Override
                        public Acquisition tryAcquire(LockRequest request) {
                            if (refused.contains(request.name())) {
                                throw new LockBackendException(Outcome.REFUSED, "as before");
                            }
                            try {
                                return super.tryAcquire(request);
                            } catch (LockBackendException e) {
                                refused.add(request.name());
                                throw e;
                            }
                        }
                    };
                }),
                ofBackend(
                        "F113",
                        "answers contended when the store refuses requests",
                        "STO-10",
                        (correct, store) -> new FailureMappingBackend(correct) {
                            @Override
                            Acquisition acquireFailed(LockBackendException failure) {
                                return new Acquisition.Contended(Optional.empty());
                            }
                        }),
                ofBackend(
                        "F114",
                        "answers ABSENT when the store refuses a release",
                        "STO-10",
                        (correct, store) -> new FailureMappingBackend(correct) {
                            @Override
                            Ownership releaseFailed(LockBackendException failure) {
                                return Ownership.ABSENT;
                            }
                        }),
                ofBackend(
                        "F118",
                        "applies a release that it has reported as refused",
                        "STO-10",
                        (correct, store) -> new DelegatingBackend(correct) {
                            private final Set<OwnerToken> releasedBefore = ConcurrentHashMap.newKeySet();

                            @Override
                            public Ownership release(LockRequest request) {
                                boolean isFirst = releasedBefore.add(request.owner());
                                Ownership found = super.release(request);
                                return isFirst ? found : Ownership.ABSENT;
                            }
                        }),
                betweenEngineAndBackend(
                        "F117", "ignores that a lock expired early", "STO-11", FaultMutants::ignoringLosses),
                betweenEngineAndBackend(
                        "F034",
                        "ignores the locks that expired when the clock jumped",
                        "STO-12",
                        FaultMutants::ignoringLosses),
                ofEngine(
                        "F035",
                        "measures the validity by the clock of the store",
                        "STO-13",
                        (backend, options, store) ->
                                LockManager.of(backend, options.withClock(new DelegatingClock(options.clock()) {
                                    @Override
                                    public long nanoTime() {
                                        return store.storeMicros() * 1_000;
                                    }
                                }))));
    }

    /** Returns a client whose requests have no timeout. */
    private static DelegatingBackend withoutTimeLimit(LockBackend correct) {
        return new DelegatingBackend(correct) {
            @Override
            public Acquisition tryAcquire(LockRequest request) {
                return super.tryAcquire(request.withAnswerWithin(FOR_EVER));
            }
        };
    }

    /** Returns a client that never reports a loss to the engine. */
    private static DelegatingBackend ignoringLosses(LockBackend correct) {
        return new DelegatingBackend(correct) {
            @Override
            public Ownership renew(LockRequest request) {
                super.renew(request);
                return Ownership.HELD;
            }
        };
    }

    static DelegatingBackend withSignalListener(
            LockBackend correct, UnaryOperator<ReleaseSignals.SignalListener> wrong) {
        ReleaseSignals signals = new ReleaseSignals() {
            @Override
            public Subscription watch(LockName name, SignalListener listener, Duration answerWithin) {
                return correct.feature(ReleaseSignals.class)
                        .orElseThrow()
                        .watch(name, wrong.apply(listener), answerWithin);
            }
        };
        return new DelegatingBackend(correct) {
            @Override
            public <F extends BackendFeature> Optional<F> feature(Class<F> type) {
                return type == ReleaseSignals.class ? Optional.of(type.cast(signals)) : super.feature(type);
            }
        };
    }

    private static void requirePrepared(SimulatedStore store, int prepared) {
        if (store.scriptRemovals.get() != prepared) {
            throw new LockBackendException(Outcome.NOT_APPLIED, "no such script");
        }
    }

    private static boolean hasNoEnd(DelegatingBackend client, LockRequest request) {
        return client.remaining(request).compareTo(Duration.ofDays(366)) > 0;
    }
}
