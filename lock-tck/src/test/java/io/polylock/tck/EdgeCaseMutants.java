// SPDX-License-Identifier: Apache-2.0
package io.polylock.tck;

import static io.polylock.tck.EngineMutants.betweenEngineAndBackend;
import static io.polylock.tck.Mutant.ofBackend;
import static io.polylock.tck.Mutant.ofEngine;

import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.LockManager;
import io.polylock.spi.Acquisition;
import io.polylock.spi.BackendFeature;
import io.polylock.spi.Handover;
import io.polylock.spi.Holder;
import io.polylock.spi.Inspection;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockName;
import io.polylock.spi.LockRequest;
import io.polylock.spi.OwnerToken;
import io.polylock.spi.Ownership;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;

/** Backends and engines whose defect shows only with many locks, at certain times, or after certain failures. */
final class EdgeCaseMutants {

    private EdgeCaseMutants() {}

    static List<Mutant> all() {
        return List.of(
                ofBackend(
                        "M134",
                        "answers contended from a cache in the client",
                        "ACQ-12",
                        (correct, store) -> new DelegatingBackend(correct) {
                            private final Map<LockName, Long> freeAt = new ConcurrentHashMap<>();

                            @Override
                            public Acquisition tryAcquire(LockRequest request) {
                                long now = store.clock.nanoTime();
                                if (freeAt.getOrDefault(request.name(), now) > now) {
                                    return new Acquisition.Contended(Optional.empty());
                                }
                                Acquisition answer = super.tryAcquire(request);
                                if (answer instanceof Acquisition.Contended) {
                                    freeAt.put(
                                            request.name(),
                                            now + remaining(request).toNanos());
                                }
                                return answer;
                            }
                        }),
                ofBackend("M22", "stores the expiry after the lock", "ACQ-13", EdgeCaseMutants::inTwoSteps),
                betweenEngineAndBackend(
                        "F028",
                        "keeps a lock that is granted at the end of a wait",
                        "ACQ-14",
                        backend -> new DelegatingBackend(backend) {
                            @Override
                            public Acquisition tryAcquire(LockRequest request) {
                                Acquisition answer = super.tryAcquire(request);
                                return request.answerWithin().compareTo(Duration.ofMillis(2)) < 0
                                        ? new Acquisition.Contended(Optional.empty())
                                        : answer;
                            }
                        }),
                ofEngine(
                        "F036",
                        "measures waits by the wall clock",
                        "WAI-15",
                        (backend, options, store) ->
                                LockManager.of(backend, options.withClock(new DelegatingClock(options.clock()) {
                                    @Override
                                    public long nanoTime() {
                                        return correct.epochMicros() * 1_000;
                                    }
                                }))),
                betweenEngineAndBackend(
                        "F089b",
                        "keeps a thread for each lock that was refused",
                        "ASY-7",
                        backend -> new DelegatingBackend(backend) {
                            private final Map<LockName, Thread> waiting = new ConcurrentHashMap<>();

                            @Override
                            public Acquisition tryAcquire(LockRequest request) {
                                Acquisition answer = super.tryAcquire(request);
                                if (answer instanceof Acquisition.Contended) {
                                    waiting.computeIfAbsent(request.name(), name -> {
                                        Thread thread =
                                                new Thread(() -> LockSupport.parkNanos(TimeUnit.MINUTES.toNanos(1)));
                                        thread.setDaemon(true);
                                        thread.start();
                                        return thread;
                                    });
                                } else {
                                    Optional.ofNullable(waiting.remove(request.name()))
                                            .ifPresent(Thread::interrupt);
                                }
                                return answer;
                            }
                        }),
                betweenEngineAndBackend(
                        "F077",
                        "refuses more than 100 subscriptions",
                        "ASY-7",
                        backend -> new WaitMutants.SignalChangingBackend(backend) {
                            private final AtomicInteger listening = new AtomicInteger();
                            private final Set<LockName> refused = ConcurrentHashMap.newKeySet();

                            @Override
                            Subscription watch(LockName name, Supplier<Subscription> releaseSignals) {
                                if (listening.incrementAndGet() > 100) {
                                    refused.add(name);
                                }
                                return releaseSignals.get();
                            }

                            @Override
                            public Acquisition tryAcquire(LockRequest request) {
                                if (refused.contains(request.name())) {
                                    throw new LockBackendException(Outcome.REFUSED, "no listening is left");
                                }
                                return super.tryAcquire(request);
                            }
                        }),
                ofBackend(
                        "F058",
                        "rounds the TTL of a renewal down to milliseconds",
                        "REN-9",
                        (correct, store) -> new DelegatingBackend(correct) {
                            @Override
                            public Ownership renew(LockRequest request) {
                                return super.renew(withTtl(
                                        request, Duration.ofMillis(request.ttl().toMillis())));
                            }
                        }),
                ofBackend(
                        "M35",
                        "calculates the TTL with an int that overflows",
                        "EXP-3",
                        (correct, store) -> new DelegatingBackend(correct) {
                            @Override
                            public Acquisition tryAcquire(LockRequest request) {
                                return super.tryAcquire(withTtl(
                                        request,
                                        Duration.ofMillis((int) request.ttl().toMillis() + 1L)));
                            }
                        }),
                ofBackend(
                        "F043",
                        "calculates the TTL of a renewal with an int that overflows",
                        "REN-9",
                        (correct, store) -> new DelegatingBackend(correct) {
                            @Override
                            public Ownership renew(LockRequest request) {
                                return super.renew(withTtl(
                                        request,
                                        Duration.ofMillis((int) request.ttl().toMillis() + 1L)));
                            }
                        }),
                ofBackend(
                        "F047",
                        "frees a lock 3 ms before its TTL ends",
                        "HON-8",
                        (correct, store) -> new DelegatingBackend(correct) {
                            @Override
                            public Acquisition tryAcquire(LockRequest request) {
                                if (remaining(request).compareTo(Duration.ofMillis(3)) <= 0) {
                                    deleteByName(request);
                                }
                                return super.tryAcquire(request);
                            }
                        }),
                ofBackend(
                        "F012",
                        "remembers only the last 256 owner tokens",
                        "LOS-11",
                        EdgeCaseMutants::withLimitedMemory),
                ofBackend(
                        "F016",
                        "deletes locks that have not expired when it cleans up",
                        "LOS-11",
                        (correct, store) -> new DelegatingBackend(correct) {
                            private final AtomicInteger acquires = new AtomicInteger();
                            private final Map<LockName, LockRequest> seen = new ConcurrentHashMap<>();

                            @Override
                            public Acquisition tryAcquire(LockRequest request) {
                                if (acquires.incrementAndGet() % 200 == 0) {
                                    seen.values().forEach(this::deleteByName);
                                    seen.clear();
                                }
                                seen.put(request.name(), request);
                                return super.tryAcquire(request);
                            }
                        }),
                betweenEngineAndBackend(
                        "F056",
                        "renews only leases that were granted at the first request",
                        "LOS-12",
                        backend -> new DelegatingBackend(backend) {
                            private final Set<LockName> contended = ConcurrentHashMap.newKeySet();

                            @Override
                            public Acquisition tryAcquire(LockRequest request) {
                                Acquisition answer = super.tryAcquire(request);
                                if (answer instanceof Acquisition.Contended) {
                                    contended.add(request.name());
                                }
                                return answer;
                            }

                            @Override
                            public Ownership renew(LockRequest request) {
                                return contended.contains(request.name()) ? Ownership.HELD : super.renew(request);
                            }
                        }),
                ofEngine(
                        "F056b",
                        "does not renew leases after a hand-over",
                        "LOS-12",
                        (backend, options, store) -> LockManager.of(new NotRenewingAfterHandover(backend), options)),
                betweenEngineAndBackend(
                        "M16b",
                        "answers contended when no answer arrives during a wait",
                        "ERR-1",
                        backend -> new DelegatingBackend(backend) {
                            @Override
                            public Acquisition tryAcquire(LockRequest request) {
                                try {
                                    return super.tryAcquire(request);
                                } catch (LockBackendException e) {
                                    if (request.answerWithin().compareTo(Duration.ofSeconds(1)) < 0) {
                                        return new Acquisition.Contended(Optional.empty());
                                    }
                                    throw e;
                                }
                            }
                        }),
                betweenEngineAndBackend(
                        "F178",
                        "reports REVOKED when another owner holds the lock",
                        "ERR-2",
                        backend -> new DelegatingBackend(backend) {
                            @Override
                            public Ownership release(LockRequest request) {
                                Ownership found = super.release(request);
                                return found == Ownership.OTHER_OWNER ? Ownership.ABSENT : found;
                            }
                        }),
                betweenEngineAndBackend(
                        "F180",
                        "ignores unexpected exceptions of a release",
                        "ERR-3",
                        backend -> new DelegatingBackend(backend) {
                            @Override
                            public Ownership release(LockRequest request) {
                                try {
                                    return super.release(request);
                                } catch (LockBackendException known) {
                                    throw known;
                                } catch (RuntimeException | Error e) {
                                    return Ownership.HELD;
                                }
                            }
                        }),
                betweenEngineAndBackend(
                        "F180b",
                        "stops working after the first Error",
                        "ERR-3",
                        backend -> new DelegatingBackend(backend) {
                            private volatile boolean dead;

                            @Override
                            public Acquisition tryAcquire(LockRequest request) {
                                if (dead) {
                                    throw new LockBackendException(Outcome.REFUSED, "the client is dead");
                                }
                                try {
                                    return super.tryAcquire(request);
                                } catch (Error e) {
                                    dead = true;
                                    throw e;
                                }
                            }
                        }),
                betweenEngineAndBackend(
                        "M50", "stops renewing after an Error", "LOS-3", backend -> new DelegatingBackend(backend) {
                            private volatile boolean dead;

                            @Override
                            public Ownership renew(LockRequest request) {
                                if (dead) {
                                    return Ownership.HELD;
                                }
                                try {
                                    return super.renew(request);
                                } catch (Error e) {
                                    dead = true;
                                    throw e;
                                }
                            }
                        }),
                betweenEngineAndBackend(
                        "M130",
                        "reports a loss when a renewal gets no answer",
                        "LOS-3",
                        backend -> new FailureMappingBackend(backend) {
                            @Override
                            Ownership renewFailed(LockBackendException failure) {
                                return Ownership.ABSENT;
                            }
                        }),
                betweenEngineAndBackend(
                        "M89",
                        "reports that the lock was not held when a release gets no answer",
                        "FLT-6",
                        backend -> new FailureMappingBackend(backend) {
                            @Override
                            Ownership releaseFailed(LockBackendException failure) {
                                return Ownership.ABSENT;
                            }
                        }),
                betweenEngineAndBackend(
                        "F087", "repeats a failed request at once", "ERR-4", backend -> new DelegatingBackend(backend) {
                            @Override
                            public Acquisition tryAcquire(LockRequest request) {
                                LockBackendException last = new LockBackendException(Outcome.UNKNOWN, "never asked");
                                for (int i = 0; i < 20; i++) {
                                    try {
                                        return super.tryAcquire(request);
                                    } catch (LockBackendException e) {
                                        last = e;
                                    }
                                }
                                throw last;
                            }
                        }));
    }

    /** Stores the lock with a TTL of a year at first. */
    private static LockBackend inTwoSteps(LockBackend correct, SimulatedStore store) {
        Duration year = Duration.ofDays(365);
        return new DelegatingBackend(correct) {
            @Override
            public Acquisition tryAcquire(LockRequest request) {
                store.shared.put(request.name().value(), true);
                Acquisition answer = super.tryAcquire(request.withTtl(year));
                store.pass(Duration.ofMillis(1));
                store.shared.remove(request.name().value());
                return answer;
            }

            @Override
            public <F extends BackendFeature> Optional<F> feature(Class<F> type) {
                return super.feature(type)
                        .map(feature -> type == Inspection.class
                                ? type.cast(new InspectionWithoutExpiry((Inspection) feature, store))
                                : feature);
            }
        };
    }

    /** An inspection that shows the lock without an expiry until the real TTL is set. */
    private record InspectionWithoutExpiry(Inspection correct, SimulatedStore store) implements Inspection {

        @Override
        public Optional<Holder> inspect(LockName name, Duration answerWithin) {
            return correct.inspect(name, answerWithin)
                    .map(holder -> store.shared.containsKey(name.value())
                            ? new Holder(
                                    holder.name(),
                                    holder.ownerHint(),
                                    holder.label(),
                                    Optional.empty(),
                                    holder.fencingToken())
                            : holder);
        }

        @Override
        public Page list(Optional<String> after, int limit, Duration answerWithin) {
            return correct.list(after, limit, answerWithin);
        }

        @Override
        public Optional<Holder> revoke(LockName name, Duration answerWithin) {
            return correct.revoke(name, answerWithin);
        }
    }

    /** Returns a client that knows only its last 256 owner tokens. */
    private static LockBackend withLimitedMemory(LockBackend correct, SimulatedStore store) {
        Map<OwnerToken, LockRequest> known = new LinkedHashMap<>();
        return new DelegatingBackend(correct) {
            @Override
            public Acquisition tryAcquire(LockRequest request) {
                Acquisition answer = super.tryAcquire(request);
                synchronized (known) {
                    known.put(request.owner(), request);
                    if (known.size() > 256) {
                        known.remove(known.keySet().iterator().next());
                    }
                }
                return answer;
            }

            @Override
            public Ownership renew(LockRequest request) {
                return isKnown(request) ? super.renew(request) : Ownership.ABSENT;
            }

            @Override
            public Ownership release(LockRequest request) {
                return isKnown(request) ? super.release(request) : Ownership.ABSENT;
            }

            private boolean isKnown(LockRequest request) {
                synchronized (known) {
                    return known.containsKey(request.owner());
                }
            }
        };
    }

    /** A backend that does not renew leases after a hand-over. */
    private static final class NotRenewingAfterHandover extends DelegatingBackend {

        private final Set<OwnerToken> afterHandover = ConcurrentHashMap.newKeySet();

        NotRenewingAfterHandover(LockBackend correct) {
            super(correct);
        }

        @Override
        public Ownership renew(LockRequest request) {
            return afterHandover.contains(request.owner()) ? Ownership.HELD : super.renew(request);
        }

        @Override
        public <F extends BackendFeature> Optional<F> feature(Class<F> type) {
            return super.feature(type)
                    .map(feature -> type == Handover.class ? type.cast(recording((Handover) feature)) : feature);
        }

        private Handover recording(Handover correct) {
            return new Handover() {
                @Override
                public Acquisition handOver(OwnerToken giver, LockRequest heir) {
                    afterHandover.add(heir.owner());
                    return correct.handOver(giver, heir);
                }
            };
        }
    }
}
