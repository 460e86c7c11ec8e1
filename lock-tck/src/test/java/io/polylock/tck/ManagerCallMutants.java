// SPDX-License-Identifier: Apache-2.0
package io.polylock.tck;

import static io.polylock.tck.EngineMutants.betweenEngineAndBackend;
import static io.polylock.tck.Mutant.ofEngine;

import io.polylock.LockEvent;
import io.polylock.LockListener;
import io.polylock.LockManager;
import io.polylock.spi.Acquisition;
import io.polylock.spi.BackendFeature;
import io.polylock.spi.Holder;
import io.polylock.spi.Inspection;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockName;
import io.polylock.spi.LockRequest;
import io.polylock.spi.OwnerToken;
import io.polylock.spi.Ownership;
import io.polylock.tck.internal.rules.manager.ManagerCallRules;
import io.polylock.tck.internal.time.TestTime;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/** Engines with a defect in the calls that {@link ManagerCallRules} tests. */
final class ManagerCallMutants {

    private ManagerCallMutants() {}

    static List<Mutant> all() {
        return List.of(
                betweenEngineAndBackend(
                        "C01",
                        "keeps the first locks when a further one is contended",
                        "MUL-1",
                        backend -> new DelegatingBackend(backend) {
                            private volatile boolean contended;

                            @Override
                            public Acquisition tryAcquire(LockRequest request) {
                                Acquisition answer = super.tryAcquire(request);
                                contended |= answer instanceof Acquisition.Contended;
                                return answer;
                            }

                            @Override
                            public Ownership release(LockRequest request) {
                                return contended ? Ownership.HELD : super.release(request);
                            }
                        }),
                ofEngine(
                        "C02",
                        "acquires several locks in another order than other managers",
                        "MUL-2",
                        (backend, options, store) -> LockManager.of(
                                secondLockLater(
                                        store.shared.putIfAbsent("first manager", true) == null
                                                ? backend
                                                : new RenamingBackend(backend, ManagerCallMutants::exchanged),
                                        store),
                                options)),
                betweenEngineAndBackend(
                        "C10",
                        "keeps none of several locks while another one is taken",
                        "MUL-3",
                        AllOrNothingBackend::new),
                ofEngine(
                        "C03",
                        "releases the lock of asynchronous work after the result has completed",
                        "CAL-1",
                        (backend, options, store) -> LockManager.of(
                                new DelegatingBackend(backend) {
                                    @Override
                                    public Ownership release(LockRequest request) {
                                        store.clock
                                                .newWorkers("late")
                                                .after(Duration.ofSeconds(1), () -> super.release(request));
                                        return Ownership.HELD;
                                    }
                                },
                                options)),
                betweenEngineAndBackend(
                        "C04",
                        "keeps the lock of asynchronous work that was cancelled",
                        "CAL-2",
                        backend -> new DelegatingBackend(backend) {
                            @Override
                            public Ownership release(LockRequest request) {
                                return Ownership.HELD;
                            }
                        }),
                ofEngine("C05", "ignores the minimum hold", "MIN-1", (backend, options, store) -> {
                    GrantRecordingBackend recording = new GrantRecordingBackend(backend);
                    return LockManager.of(recording, options.withListener(new LockListener() {
                        @Override
                        public void released(LockEvent.Released event) {
                            // twice, because a release that is stalled for the minimum hold is no defect
                            store.clock.newWorkers("again").after(Duration.ofMillis(10), recording::releaseAll);
                            recording.releaseAll();
                        }
                    }));
                }),
                ofEngine(
                        "C06",
                        "frees all locks when it is closed",
                        "MIN-2",
                        (backend, options, store) -> LockManager.of(
                                new GrantRecordingBackend(backend) {
                                    @Override
                                    public void close() {
                                        releaseAll();
                                        super.close();
                                    }
                                },
                                options)),
                betweenEngineAndBackend(
                        "C06b",
                        "leaves a lock with a minimum hold to its TTL when it is closed",
                        "MIN-2",
                        backend -> backend),
                ofEngine(
                        "C06c",
                        "waits for half of each minimum hold when it is closed",
                        "MIN-2",
                        (backend, options, store) -> LockManager.of(
                                new DelegatingBackend(backend) {
                                    @Override
                                    public void close() {
                                        operator()
                                                .list(Optional.empty(), 10, TestTime.TIMEOUT)
                                                .holders()
                                                .forEach(holder -> store.pass(holder.remaining()
                                                        .orElse(Duration.ZERO)
                                                        .dividedBy(2)));
                                        super.close();
                                    }
                                },
                                options)),
                betweenEngineAndBackend(
                        "C07",
                        "does not free the lock of a thread with the last unlock",
                        "THR-1",
                        backend -> new DelegatingBackend(backend) {
                            @Override
                            public Ownership release(LockRequest request) {
                                return Ownership.HELD;
                            }
                        }),
                betweenEngineAndBackend(
                        "C08", "acquires a lock to answer a ping", "OPS-1", backend -> new DelegatingBackend(backend) {
                            @Override
                            public <F extends BackendFeature> Optional<F> feature(Class<F> type) {
                                return type == Inspection.class
                                        ? super.feature(Inspection.class)
                                                .map(found -> type.cast(new AcquiringInspection(correct, found)))
                                        : super.feature(type);
                            }
                        }),
                betweenEngineAndBackend(
                        "C09",
                        "shows the holder of a lock to revoke and does not free it",
                        "OPS-2",
                        backend -> new DelegatingBackend(backend) {
                            @Override
                            public <F extends BackendFeature> Optional<F> feature(Class<F> type) {
                                return type == Inspection.class
                                        ? Optional.of(type.cast(new DelegatingInspection(operator()) {
                                            @Override
                                            public Optional<Holder> revoke(LockName name, Duration answerWithin) {
                                                return inspect(name, answerWithin);
                                            }
                                        }))
                                        : super.feature(type);
                            }
                        }));
    }

    /** Exchanges locks whose names end with 1 and 2, so that a sorted list of both arrives in reverse order. */
    private static String exchanged(LockName lock) {
        String name = lock.value();
        return name.substring(0, name.length() - 1) + (name.endsWith("1") ? "2" : "1");
    }

    /** Grants neither of the locks whose names end with 1 and 2 while another client holds the other one. */
    private static final class AllOrNothingBackend extends DelegatingBackend {

        private final Set<String> ownHints = ConcurrentHashMap.newKeySet();

        AllOrNothingBackend(LockBackend correct) {
            super(correct);
        }

        @Override
        public Acquisition tryAcquire(LockRequest request) {
            ownHints.add(request.owner().toString());
            boolean otherIsTaken = !request.name().value().endsWith("3")
                    && operator()
                            .inspect(new LockName(exchanged(request.name())), request.answerWithin())
                            .filter(holder -> !ownHints.contains(holder.ownerHint()))
                            .isPresent();
            return otherIsTaken ? new Acquisition.Contended(Optional.empty()) : super.tryAcquire(request);
        }
    }

    /** A backend that can release all locks that it has acquired. */
    private static class GrantRecordingBackend extends DelegatingBackend {

        private final Map<OwnerToken, LockRequest> granted = new ConcurrentHashMap<>();

        GrantRecordingBackend(LockBackend correct) {
            super(correct);
        }

        @Override
        public Acquisition tryAcquire(LockRequest request) {
            granted.put(request.owner(), request);
            return super.tryAcquire(request);
        }

        final void releaseAll() {
            granted.values().forEach(correct::release);
        }
    }

    /** Decides the race between the requests of two rounds: each manager gets its first lock. */
    private static LockBackend secondLockLater(LockBackend backend, SimulatedStore store) {
        return new DelegatingBackend(backend) {
            @Override
            public Acquisition tryAcquire(LockRequest request) {
                if (request.name().value().endsWith("/2")) {
                    store.pass(Duration.ofMillis(5));
                }
                return super.tryAcquire(request);
            }
        };
    }

    /** An inspection that takes the lock for a moment. */
    private static final class AcquiringInspection extends DelegatingInspection {

        private final LockBackend backend;

        AcquiringInspection(LockBackend backend, Inspection correct) {
            super(correct);
            this.backend = backend;
        }

        @Override
        public Optional<Holder> inspect(LockName name, Duration answerWithin) {
            LockRequest request = new LockRequest(name, OwnerToken.random(), "", Duration.ofSeconds(1), answerWithin);
            if (backend.tryAcquire(request) instanceof Acquisition.Granted) {
                backend.release(request);
            }
            return super.inspect(name, answerWithin);
        }
    }
}
