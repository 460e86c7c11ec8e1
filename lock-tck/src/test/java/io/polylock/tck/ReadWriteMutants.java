// SPDX-License-Identifier: Apache-2.0
package io.polylock.tck;

import io.polylock.LockMode;
import io.polylock.spi.Acquisition;
import io.polylock.spi.BackendFeature;
import io.polylock.spi.Holder;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockRequest;
import io.polylock.spi.OwnerToken;
import io.polylock.spi.Ownership;
import io.polylock.spi.ReadLeases;
import io.polylock.spi.ReleaseSignals;
import io.polylock.tck.internal.fixture.WaitingRuleGroup;
import io.polylock.tck.internal.probe.SignalCounter;
import io.polylock.tck.internal.time.TestTime;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import java.util.function.LongUnaryOperator;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/** Backends and engines with a defect in their read leases. The first digit of an id is the number of the rule. */
final class ReadWriteMutants {

    private static final Acquisition GRANTED = new Acquisition.Granted(OptionalLong.of(1));
    private static final Acquisition FULL = new Acquisition.Contended(Optional.of(ReadLeases.RETRY_WHEN_FULL));

    private ReadWriteMutants() {}

    static List<Mutant> all() {
        return Stream.of(exclusion(), expiry(), releases(), holdingBack(), admission(), signals(), threadsAndTokens())
                .flatMap(List::stream)
                .toList();
    }

    private static String rule(String id) {
        return "RWL-" + id.charAt(2);
    }

    private static Mutant backend(String id, String defect, Mutant.BackendDefect seed) {
        return Mutant.ofBackend(id, defect, rule(id), seed);
    }

    private static Mutant engine(String id, String defect, Function<LockBackend, LockBackend> seed) {
        return EngineMutants.betweenEngineAndBackend(id, defect, rule(id), seed);
    }

    private static List<Mutant> exclusion() {
        return List.of(
                backend("RW11", "lets a writer in beside readers", (correct, store) -> new DelegatingBackend(correct) {
                    @Override
                    public Acquisition tryAcquire(LockRequest request) {
                        Acquisition answer = super.tryAcquire(request);
                        return answer.equals(new Acquisition.Contended(Optional.empty())) ? GRANTED : answer;
                    }
                }),
                backend(
                        "RW12",
                        "lets a reader in beside a writer",
                        (correct, store) -> new DelegatingReadLeases(correct) {
                            @Override
                            Acquisition tryAcquireRead(LockRequest request) {
                                return super.tryAcquireRead(request) instanceof Acquisition.Granted granted
                                        ? granted
                                        : GRANTED;
                            }
                        }),
                backend(
                        "RW13",
                        "tells a writer the end of a group",
                        (correct, store) -> new DelegatingReadLeases(correct) {
                            @Override
                            Acquisition tryAcquireWrite(LockRequest request) {
                                return super.tryAcquireWrite(request) instanceof Acquisition.Granted granted
                                        ? granted
                                        : new Acquisition.Contended(Optional.of(remaining(request)));
                            }
                        }),
                backend("RW14", "never tells a writer a time", (correct, store) -> new DelegatingReadLeases(correct) {
                    @Override
                    Acquisition tryAcquireWrite(LockRequest request) {
                        return super.tryAcquireWrite(request) instanceof Acquisition.Granted granted
                                ? granted
                                : new Acquisition.Contended(Optional.empty());
                    }
                }),
                backend(
                        "RW15",
                        "takes a reader for the owner of its group",
                        (correct, store) -> new DelegatingReadLeases(correct) {
                            @Override
                            Ownership releaseWrite(LockRequest request) {
                                return renewRead(request) == Ownership.HELD
                                        ? deleteByName(request)
                                        : super.releaseWrite(request);
                            }
                        }),
                backend(
                        "RW16",
                        "looks for a writer and adds a reader in two steps",
                        (correct, store) -> new DelegatingReadLeases(correct) {
                            @Override
                            Acquisition tryAcquireWrite(LockRequest request) {
                                store.pass(Duration.ofMillis(1));
                                return super.tryAcquireWrite(request);
                            }

                            @Override
                            Acquisition tryAcquireRead(LockRequest request) {
                                boolean wasFree = remaining(request).isZero();
                                store.pass(Duration.ofMillis(2));
                                Acquisition answer = super.tryAcquireRead(request);
                                return wasFree ? GRANTED : answer;
                            }
                        }),
                engine(
                        "RW17",
                        "offers reading on a backend without the feature",
                        ReadWriteMutants::readingExclusively));
    }

    private static LockBackend readingExclusively(LockBackend backend) {
        return new DelegatingReadLeases(backend) {
            @Override
            Acquisition tryAcquireRead(LockRequest request) {
                return tryAcquireWrite(request);
            }

            @Override
            Ownership releaseRead(LockRequest request) {
                return releaseWrite(request);
            }

            @Override
            public <F extends BackendFeature> Optional<F> feature(Class<F> type) {
                return type == ReadLeases.class
                        ? Optional.of(type.cast(ReadLeases.of(this, this::holdBackReaders)))
                        : super.feature(type);
            }
        };
    }

    /** A backend that knows the readers that all clients have added and not released, including those that have ended. */
    private static class ListingReaders extends DelegatingReadLeases {

        private final SimulatedStore store;

        ListingReaders(LockBackend correct, SimulatedStore store) {
            super(correct);
            this.store = store;
        }

        final List<LockRequest> readers(LockRequest request) {
            return store.shared.values().stream()
                    .map(LockRequest.class::cast)
                    .filter(reader -> reader.name().equals(request.name()))
                    .toList();
        }

        @Override
        Acquisition tryAcquireRead(LockRequest request) {
            Acquisition answer = super.tryAcquireRead(request);
            if (answer instanceof Acquisition.Granted) {
                store.shared.put(request.owner().value(), request);
            }
            return answer;
        }

        @Override
        Ownership releaseRead(LockRequest request) {
            store.shared.remove(request.owner().value());
            return super.releaseRead(request);
        }
    }

    private static List<Mutant> expiry() {
        return List.of(
                backend(
                        "RW21",
                        "has one expiry for all readers",
                        (correct, store) -> new ListingReaders(correct, store) {
                            @Override
                            Ownership renewRead(LockRequest request) {
                                readers(request).forEach(super::renewRead);
                                return super.renewRead(request);
                            }
                        }),
                backend(
                        "RW22",
                        "confirms a renewal without a later end",
                        (correct, store) -> new DelegatingReadLeases(correct) {
                            private final Set<OwnerToken> confirmed = ConcurrentHashMap.newKeySet();

                            @Override
                            Ownership renewRead(LockRequest request) {
                                if (super.renewRead(withTtl(request, Duration.ZERO)) == Ownership.HELD) {
                                    confirmed.add(request.owner());
                                }
                                return confirmed.contains(request.owner()) ? Ownership.HELD : Ownership.OTHER_OWNER;
                            }
                        }),
                backend(
                        "RW31",
                        "ends a group with the TTL of its newest reader",
                        (correct, store) -> new ListingReaders(correct, store) {
                            @Override
                            Acquisition tryAcquireRead(LockRequest request) {
                                for (LockRequest earlier : readers(request)) {
                                    super.releaseRead(earlier);
                                    super.tryAcquireRead(earlier.withTtl(request.ttl()));
                                }
                                return super.tryAcquireRead(request);
                            }
                        }),
                backend(
                        "RW32",
                        "keeps the end of a reader that leaves before others",
                        (correct, store) -> new DelegatingReadLeases(correct) {
                            @Override
                            Ownership releaseRead(LockRequest request) {
                                if (!hasMembers(1, request)) {
                                    tryAcquireRead(withOwner(request, OwnerToken.random()));
                                }
                                return super.releaseRead(request);
                            }
                        }),
                backend(
                        "RW33",
                        "shortens a reader by its own renewal",
                        (correct, store) -> new DelegatingReadLeases(correct) {
                            @Override
                            Ownership renewRead(LockRequest request) {
                                Ownership answer = releaseRead(request);
                                if (answer == Ownership.HELD) {
                                    tryAcquireRead(request);
                                }
                                return answer;
                            }
                        }));
    }

    private static List<Mutant> releases() {
        return List.of(
                backend(
                        "RW41",
                        "frees the lock when one reader leaves",
                        (correct, store) -> new DelegatingReadLeases(correct) {
                            @Override
                            Ownership releaseRead(LockRequest request) {
                                Ownership answer = super.releaseRead(request);
                                if (answer == Ownership.HELD) {
                                    deleteByName(request);
                                }
                                return answer;
                            }
                        }),
                backend(
                        "RW42",
                        "counts each release, so that a repeated one frees the lock",
                        (correct, store) -> new DelegatingReadLeases(correct) {
                            @Override
                            Ownership releaseRead(LockRequest request) {
                                boolean wasLast = hasMembers(1, request);
                                Ownership answer = super.releaseRead(request);
                                if (wasLast) {
                                    deleteByName(request);
                                }
                                return answer;
                            }
                        }),
                backend(
                        "RW43",
                        "shows a group without the number of its readers",
                        (correct, store) -> DelegatingInspection.showing(
                                correct,
                                group -> new Holder(
                                        group.name(),
                                        group.ownerHint(),
                                        Optional.of("readers"),
                                        group.remaining(),
                                        group.fencingToken()))),
                backend(
                        "RW44",
                        "keeps revoked readers for the next group",
                        (correct, store) -> new ListingReaders(correct, store) {
                            @Override
                            Acquisition tryAcquireRead(LockRequest request) {
                                readers(request).forEach(super::tryAcquireRead);
                                return super.tryAcquireRead(request);
                            }

                            @Override
                            Ownership releaseRead(LockRequest request) {
                                Ownership found = renewRead(request);
                                return found == Ownership.HELD ? super.releaseRead(request) : found;
                            }
                        }));
    }

    private static List<Mutant> holdingBack() {
        return List.of(
                backend("RW51", "holds back no reader", (correct, store) -> neverHoldingBack(correct)),
                backend(
                        "RW52",
                        "admits readers as soon as the group has ended",
                        (correct, store) -> new DelegatingReadLeases(correct) {
                            @Override
                            Ownership releaseRead(LockRequest request) {
                                Ownership answer = super.releaseRead(request);
                                // an exclusive grant ends the time for which readers are held back
                                tryAcquireWrite(request);
                                releaseWrite(request);
                                return answer;
                            }
                        }),
                backend("RW53", "holds back renewals too", (correct, store) -> new DelegatingReadLeases(correct) {
                    @Override
                    Ownership renewRead(LockRequest request) {
                        return isHeldBack(this, request) ? Ownership.OTHER_OWNER : super.renewRead(request);
                    }
                }),
                engine("RW54", "waits without holding back readers", ReadWriteMutants::neverHoldingBack),
                engine("RW55", "holds back readers only once", backend -> new DelegatingReadLeases(backend) {
                    private final AtomicBoolean sent = new AtomicBoolean();

                    @Override
                    void holdBackReaders(LockRequest request) {
                        if (!sent.getAndSet(true)) {
                            super.holdBackReaders(request);
                        }
                    }
                }));
    }

    private static LockBackend neverHoldingBack(LockBackend correct) {
        return new DelegatingReadLeases(correct) {
            @Override
            void holdBackReaders(LockRequest request) {}
        };
    }

    private static boolean isHeldBack(DelegatingBackend backend, LockRequest request) {
        LockRequest stranger =
                DelegatingBackend.withOwner(request, OwnerToken.random()).withMode(LockMode.READ);
        Acquisition answer = backend.correct.tryAcquire(stranger);
        backend.correct.release(stranger);
        return answer instanceof Acquisition.Contended;
    }

    private static LockBackend holdingBackFor(LockBackend correct, UnaryOperator<Duration> time) {
        return new DelegatingReadLeases(correct) {
            @Override
            void holdBackReaders(LockRequest request) {
                super.holdBackReaders(request.withTtl(time.apply(request.ttl())));
            }
        };
    }

    private static List<Mutant> admission() {
        return List.of(
                backend(
                        "RW61",
                        "holds back readers until a writer comes",
                        (correct, store) -> holdingBackFor(correct, time -> Duration.ofDays(1))),
                engine(
                        "RW62",
                        "holds back readers beyond the end of a short wait",
                        backend -> holdingBackFor(backend, time -> Duration.ofSeconds(2))),
                engine(
                        "RW63",
                        "holds back readers for the whole of a long wait",
                        backend -> holdingBackFor(
                                backend,
                                time -> time.compareTo(TestTime.SHORT_WAIT) > 0 ? WaitingRuleGroup.LONG_WAIT : time)),
                backend("RW64", "has no limit of readers", (correct, store) -> new DelegatingReadLeases(correct) {
                    @Override
                    Acquisition tryAcquireRead(LockRequest request) {
                        return hasMembers(ReadLeases.MAX_READERS, request) ? GRANTED : super.tryAcquireRead(request);
                    }
                }),
                backend(
                        "RW65",
                        "counts ended readers towards the limit",
                        (correct, store) -> new ListingReaders(correct, store) {
                            @Override
                            Acquisition tryAcquireRead(LockRequest request) {
                                return readers(request).size() < ReadLeases.MAX_READERS
                                        ? super.tryAcquireRead(request)
                                        : FULL;
                            }
                        }));
    }

    private static List<Mutant> signals() {
        return List.of(
                backend(
                        "RW71",
                        "signals the start of a group to no client",
                        (correct, store) -> new LosingSignals(correct, store) {
                            @Override
                            Acquisition tryAcquireRead(LockRequest request) {
                                return withSignals(0, () -> super.tryAcquireRead(request));
                            }
                        }),
                backend(
                        "RW72",
                        "signals the end of a group to one client",
                        (correct, store) -> new LosingSignals(correct, store) {
                            @Override
                            Ownership releaseRead(LockRequest request) {
                                return withSignals(1, () -> super.releaseRead(request));
                            }
                        }),
                engine(
                        "RW73",
                        "leaves waiting readers to the safety poll",
                        backend -> FaultMutants.withSignalListener(backend, listener -> new SignalCounter())));
    }

    /** A backend that can limit the signals of a request. The memory store delivers them during the request. */
    private static class LosingSignals extends DelegatingReadLeases {

        private final AtomicInteger left;

        LosingSignals(LockBackend correct, SimulatedStore store) {
            this(correct, (AtomicInteger)
                    store.shared.computeIfAbsent("signals", _ -> new AtomicInteger(Integer.MAX_VALUE)));
        }

        private LosingSignals(LockBackend correct, AtomicInteger left) {
            super(FaultMutants.withSignalListener(correct, listener -> new ReleaseSignals.SignalListener() {
                @Override
                public void released() {
                    if (left.getAndDecrement() > 0) {
                        listener.released();
                    }
                }

                @Override
                public void gap() {
                    listener.gap();
                }
            }));
            this.left = left;
        }

        final <T> T withSignals(int most, Supplier<T> request) {
            left.set(most);
            try {
                return request.get();
            } finally {
                left.set(Integer.MAX_VALUE);
            }
        }
    }

    private static List<Mutant> threadsAndTokens() {
        return List.of(
                engine("RW81", "lets the only reader write", backend -> new DelegatingReadLeases(backend) {
                    @Override
                    Acquisition tryAcquireWrite(LockRequest request) {
                        if (hasMembers(1, request)) {
                            deleteByName(request);
                        }
                        return super.tryAcquireWrite(request);
                    }
                }),
                engine("RW82", "gives a thread the write lock for reading", ReadWriteMutants::readingExclusively),
                backend(
                        "RW91",
                        "gives each reader its own fencing token",
                        (correct, store) -> new DelegatingReadLeases(correct) {
                            private final AtomicLong readers = new AtomicLong();

                            @Override
                            Acquisition tryAcquireRead(LockRequest request) {
                                return withToken(
                                        super.tryAcquireRead(request), token -> token + readers.getAndIncrement());
                            }
                        }),
                backend(
                        "RW92",
                        "gives all groups the same fencing token",
                        (correct, store) -> new DelegatingReadLeases(correct) {
                            @Override
                            Acquisition tryAcquireRead(LockRequest request) {
                                return withToken(super.tryAcquireRead(request), token ->
                                        (Long) store.shared.computeIfAbsent("token", _ -> token));
                            }
                        }),
                backend(
                        "RW93",
                        "holds back the repeated request of a member",
                        (correct, store) -> new DelegatingReadLeases(correct) {
                            @Override
                            Acquisition tryAcquireRead(LockRequest request) {
                                return isHeldBack(this, request) ? FULL : super.tryAcquireRead(request);
                            }
                        }),
                engine("RW94", "undoes a read by an exclusive release", backend -> new DelegatingReadLeases(backend) {
                    @Override
                    Ownership releaseRead(LockRequest request) {
                        return releaseWrite(request);
                    }
                }));
    }

    private static Acquisition withToken(Acquisition answer, LongUnaryOperator change) {
        return answer instanceof Acquisition.Granted granted
                ? new Acquisition.Granted(OptionalLong.of(
                        change.applyAsLong(granted.fencingToken().orElseThrow())))
                : answer;
    }
}
