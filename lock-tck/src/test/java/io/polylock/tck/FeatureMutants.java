// SPDX-License-Identifier: Apache-2.0
package io.polylock.tck;

import static io.polylock.tck.Mutant.ofBackend;

import io.polylock.LockBackendException;
import io.polylock.spi.Acquisition;
import io.polylock.spi.BackendFeature;
import io.polylock.spi.BatchRenewal;
import io.polylock.spi.Handover;
import io.polylock.spi.Holder;
import io.polylock.spi.Inspection;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockName;
import io.polylock.spi.LockRequest;
import io.polylock.spi.Memory;
import io.polylock.spi.OwnerToken;
import io.polylock.spi.Ownership;
import io.polylock.spi.QuorumMember;
import io.polylock.spi.ReleaseSignals;
import io.polylock.spi.ReleaseSignals.SignalListener;
import io.polylock.spi.ReleaseSignals.Subscription;
import io.polylock.spi.RenewResult;
import io.polylock.spi.Vote;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiFunction;
import java.util.function.Function;

/** Backends with a defect in a feature. */
final class FeatureMutants {

    private FeatureMutants() {}

    static List<Mutant> all() {
        return List.of(
                ofBackend(
                        "M113",
                        "starts the fencing tokens again after a release",
                        "FEN-1",
                        (correct, store) -> new DelegatingBackend(correct) {
                            @Override
                            public Acquisition tryAcquire(LockRequest request) {
                                return withToken(super.tryAcquire(request), counter(store, request));
                            }

                            @Override
                            public Ownership release(LockRequest request) {
                                counter(store, request).set(0);
                                return super.release(request);
                            }
                        }),
                ofBackend(
                        "M123",
                        "deletes the token counter with the lock",
                        "FEN-1",
                        (correct, store) -> new DelegatingBackend(correct) {
                            @Override
                            public Ownership release(LockRequest request) {
                                store.memory.dropCounter(request.name().value());
                                return super.release(request);
                            }
                        }),
                ofBackend(
                        "F172",
                        "creates fencing tokens by a counter that is lost with the data",
                        "FEN-5",
                        (correct, store) -> new DelegatingBackend(correct) {
                            @Override
                            public Acquisition tryAcquire(LockRequest request) {
                                return withToken(super.tryAcquire(request), counter(store, request));
                            }
                        }),
                ofBackend(
                        "M114",
                        "increases the fencing token of the holder when it refuses an attempt",
                        "FEN-3",
                        (correct, store) -> new DelegatingBackend(correct) {
                            @Override
                            public Acquisition tryAcquire(LockRequest request) {
                                Acquisition answer = super.tryAcquire(request);
                                AtomicLong refused = counter(store, request);
                                if (answer instanceof Acquisition.Granted granted) {
                                    return new Acquisition.Granted(OptionalLong.of(
                                            granted.fencingToken().orElse(0) + refused.get()));
                                }
                                refused.incrementAndGet();
                                return answer;
                            }
                        }),
                ofBackend(
                        "M117",
                        "uses the clock of the store as the fencing token",
                        "FEN-6",
                        (correct, store) -> new DelegatingBackend(correct) {
                            @Override
                            public Acquisition tryAcquire(LockRequest request) {
                                return super.tryAcquire(request) instanceof Acquisition.Contended refused
                                        ? refused
                                        : new Acquisition.Granted(OptionalLong.of(store.storeMicros()));
                            }
                        }),
                ofBackend(
                        "F164",
                        "grants without a fencing token",
                        "FEN-2",
                        (correct, store) -> new DelegatingBackend(correct) {
                            @Override
                            public Acquisition tryAcquire(LockRequest request) {
                                return super.tryAcquire(request) instanceof Acquisition.Contended refused
                                        ? refused
                                        : new Acquisition.Granted(OptionalLong.empty());
                            }
                        }),
                withFeature(
                        "H01",
                        "hands over without comparing the owner token of the giver",
                        "HND-2",
                        Handover.class,
                        backend -> new Handover() {
                            @Override
                            public Acquisition handOver(OwnerToken giver, LockRequest heir) {
                                backend.deleteByName(heir);
                                return backend.correct.tryAcquire(heir);
                            }
                        }),
                withFeature(
                        "H02", "gives the heir the fencing token of the giver", "FEN-8", Handover.class, backend -> {
                            Handover correct =
                                    backend.correct.feature(Handover.class).orElseThrow();
                            return new Handover() {
                                @Override
                                public Acquisition handOver(OwnerToken giver, LockRequest heir) {
                                    Acquisition given =
                                            backend.correct.tryAcquire(DelegatingBackend.withOwner(heir, giver));
                                    return correct.handOver(giver, heir) instanceof Acquisition.Contended refused
                                            ? refused
                                            : given;
                                }
                            };
                        }),
                withFeature("H03", "keeps the expiry of the giver at a hand-over", "HND-1", Handover.class, backend -> {
                    Handover correct = backend.correct.feature(Handover.class).orElseThrow();
                    return new Handover() {
                        @Override
                        public Acquisition handOver(OwnerToken giver, LockRequest heir) {
                            return correct.handOver(giver, DelegatingBackend.withTtl(heir, backend.remaining(heir)));
                        }
                    };
                }),
                withFeature("H04", "refuses a repeated hand-over", "HND-3", Handover.class, backend -> {
                    Handover correct = backend.correct.feature(Handover.class).orElseThrow();
                    Map<OwnerToken, Boolean> done = new ConcurrentHashMap<>();
                    return new Handover() {
                        @Override
                        public Acquisition handOver(OwnerToken giver, LockRequest heir) {
                            return done.putIfAbsent(heir.owner(), true) == null
                                    ? correct.handOver(giver, heir)
                                    : new Acquisition.Contended(Optional.empty());
                        }
                    };
                }),
                withFeature(
                        "F068",
                        "reports all leases of a batch as lost if one is",
                        "REN-6",
                        BatchRenewal.class,
                        backend -> new BatchRenewal() {
                            @Override
                            public List<RenewResult> renewAll(List<LockRequest> requests) {
                                List<Ownership> found = requests.stream()
                                        .map(backend.correct::renew)
                                        .toList();
                                Ownership worst =
                                        found.stream().max(Ownership::compareTo).orElse(Ownership.HELD);
                                return found.stream()
                                        .map(each -> (RenewResult) new RenewResult.Answered(worst))
                                        .toList();
                            }
                        }),
                ofBackend(
                        "M116",
                        "creates the fencing token before the grant",
                        "FEN-4",
                        (correct, store) -> new DelegatingBackend(correct) {
                            @Override
                            public Acquisition tryAcquire(LockRequest request) {
                                long minted = counter(store, request).incrementAndGet();
                                store.pass(Duration.ofMillis(minted % 2 == 0 ? 1 : 3));
                                return super.tryAcquire(request) instanceof Acquisition.Contended refused
                                        ? refused
                                        : new Acquisition.Granted(OptionalLong.of(minted));
                            }
                        }),
                ofBackend(
                        "F173",
                        "creates fencing tokens that do not follow the clock of the store",
                        "FEN-7",
                        (correct, store) -> new DelegatingBackend(correct) {
                            @Override
                            public Acquisition tryAcquire(LockRequest request) {
                                return withToken(super.tryAcquire(request), counter(store, request));
                            }
                        }),
                withFeature("I01", "shows the remaining time in the wrong unit", "INS-1", Inspection.class, backend -> {
                    Inspection correct = backend.operator();
                    return new DelegatingInspection(correct) {
                        @Override
                        public Optional<Holder> inspect(LockName name, Duration answerWithin) {
                            return super.inspect(name, answerWithin)
                                    .map(holder -> new Holder(
                                            holder.name(),
                                            holder.ownerHint(),
                                            holder.label(),
                                            holder.remaining().map(left -> left.dividedBy(1_000)),
                                            holder.fencingToken()));
                        }
                    };
                }),
                withFeature("I02", "ends the list after the first page", "INS-2", Inspection.class, backend -> {
                    Inspection correct = backend.operator();
                    return new DelegatingInspection(correct) {
                        @Override
                        public Page list(Optional<String> after, int limit, Duration answerWithin) {
                            return new Page(
                                    super.list(after, limit, answerWithin).holders(), Optional.empty());
                        }
                    };
                }),
                withFeature(
                        "I03", "shows the holder but does not revoke the lock", "INS-3", Inspection.class, backend -> {
                            Inspection correct = backend.operator();
                            return new DelegatingInspection(correct) {
                                @Override
                                public Optional<Holder> revoke(LockName name, Duration answerWithin) {
                                    return inspect(name, answerWithin);
                                }
                            };
                        }),
                signallingOnlyAtTheStart("S09", "SIG-1"),
                signallingOnlyAtTheStart("S10", "SIG-5"),
                withSignals(
                        "S01",
                        "subscribes after it has confirmed the subscription",
                        "SIG-1",
                        (correct, store) -> releaseSignals((name, listener, bound) -> {
                            List<Subscription> real = new CopyOnWriteArrayList<>();
                            store.clock
                                    .newWorkers("late")
                                    .after(Duration.ofMillis(50), () -> real.add(correct.watch(name, listener, bound)));
                            return () -> real.forEach(Subscription::close);
                        })),
                withSignals("S03", "ends all subscriptions when one is closed", "SIG-3", (correct, store) -> {
                    List<Subscription> all = new CopyOnWriteArrayList<>();
                    return releaseSignals((name, listener, bound) -> {
                        all.add(correct.watch(name, listener, bound));
                        return () -> all.forEach(Subscription::close);
                    });
                }),
                withSignals(
                        "S04",
                        "confirms a subscription although the store did not answer",
                        "SIG-4",
                        (correct, store) -> releaseSignals((name, listener, bound) -> {
                            try {
                                return correct.watch(name, listener, bound);
                            } catch (LockBackendException e) {
                                return () -> {};
                            }
                        })),
                ofBackend("S02", "sends the release signal only to the releasing client", "SIG-2", (correct, store) -> {
                    Map<LockName, SignalListener> own = new ConcurrentHashMap<>();
                    return new DelegatingBackend(correct) {
                        @Override
                        public Ownership release(LockRequest request) {
                            Ownership found = super.release(request);
                            own.getOrDefault(request.name(), new IgnoringListener())
                                    .released();
                            return found;
                        }

                        @Override
                        public <F extends BackendFeature> Optional<F> feature(Class<F> type) {
                            return type == ReleaseSignals.class
                                    ? Optional.of(type.cast(releaseSignals((name, listener, bound) -> {
                                        own.put(name, listener);
                                        return () -> own.remove(name);
                                    })))
                                    : super.feature(type);
                        }
                    };
                }),
                withJoin("Q04", "lets every owner join", "QUO-1", (backend, correct) -> (request, giver) -> {
                    Vote.Join vote = correct.join(request, giver);
                    if (vote instanceof Vote.Joined) {
                        return vote;
                    }
                    backend.deleteByName(request);
                    return correct.join(request, giver);
                }),
                withJoin(
                        "Q05",
                        "does not store the fencing token of a join",
                        "QUO-2",
                        (backend, correct) -> (request, giver) -> {
                            Vote.Join vote = correct.join(request, giver);
                            backend.forget(request);
                            return vote;
                        }),
                withJoin("Q06", "reports a different incarnation to each client", "QUO-6", (backend, correct) -> {
                    String own = OwnerToken.random().toString();
                    return (request, giver) -> correct.join(request, giver) instanceof Vote.Joined joined
                            ? new Vote.Joined(joined.token(), own, joined.age(), joined.clockMicros(), joined.before())
                            : correct.join(request, giver);
                }),
                withJoin(
                        "Q08",
                        "reports a lock as free before a hand-over",
                        "QUO-11",
                        (backend, correct) -> (request, giver) -> {
                            Vote.Join vote = correct.join(request, giver);
                            return vote instanceof Vote.Joined joined
                                    ? new Vote.Joined(
                                            joined.token(),
                                            joined.incarnation(),
                                            joined.age(),
                                            joined.clockMicros(),
                                            Vote.Joined.Before.FREE)
                                    : vote;
                        }),
                withFeature(
                        "Q09",
                        "reports a different incarnation each time it is asked for its memory",
                        "QUO-9",
                        QuorumMember.class,
                        backend -> {
                            QuorumMember correct =
                                    backend.correct.feature(QuorumMember.class).orElseThrow();
                            return new DelegatingQuorumMember(correct) {
                                @Override
                                public Memory memory(Duration answerWithin) {
                                    Memory memory = super.memory(answerWithin);
                                    return new Memory(
                                            OwnerToken.random().toString(), memory.age(), memory.clockMicros());
                                }
                            };
                        }),
                withFeature("Q10", "does not store that an operator vouched", "QUO-10", QuorumMember.class, backend -> {
                    QuorumMember correct =
                            backend.correct.feature(QuorumMember.class).orElseThrow();
                    return new DelegatingQuorumMember(correct) {
                        @Override
                        public Memory vouch(Duration answerWithin) {
                            Memory memory = memory(answerWithin);
                            return new Memory(memory.incarnation(), Duration.ofDays(20_000), memory.clockMicros());
                        }
                    };
                }),
                withJoin(
                        "Q07",
                        "does not let the heir join while the giver holds the lock",
                        "QUO-7",
                        (backend, correct) -> (request, giver) -> correct.join(request, Optional.empty())),
                withConfirm(
                        "M121",
                        "confirms a token for another owner",
                        "QUO-4",
                        (backend, correct) -> (request, memory, token, skew) -> {
                            Vote.Confirmation answer = correct.confirm(request, memory, token, skew);
                            return answer.equals(new Vote.Refused(Vote.Refused.Reason.NOT_OWNER))
                                    ? new Vote.Confirmed()
                                    : answer;
                        }),
                withConfirm(
                        "M120",
                        "confirms a token that is smaller than the stored one",
                        "QUO-4",
                        (backend, correct) -> (request, memory, token, skew) -> {
                            Vote.Confirmation answer = correct.confirm(request, memory, token, skew);
                            return answer.equals(new Vote.Refused(Vote.Refused.Reason.OUTDATED))
                                    ? new Vote.Confirmed()
                                    : answer;
                        }),
                withConfirm(
                        "Q01",
                        "confirms a token that is ahead of its clock",
                        "QUO-5",
                        (backend, correct) -> (request, memory, token, skew) ->
                                correct.confirm(request, memory, token, Duration.ofDays(1))),
                withConfirm(
                        "Q02",
                        "does not store a confirmed token",
                        "QUO-3",
                        (backend, correct) -> (request, memory, token, skew) -> {
                            Vote.Confirmation answer = correct.confirm(request, memory, token, skew);
                            backend.forget(request);
                            return answer;
                        }),
                withConfirm(
                        "Q03",
                        "confirms a token after it has lost its data",
                        "QUO-8",
                        (backend, correct) -> (request, memory, token, skew) ->
                                correct.join(request, Optional.empty()) instanceof Vote.Joined joined
                                        ? correct.confirm(request, joined.incarnation(), token, skew)
                                        : new Vote.Refused(Vote.Refused.Reason.NOT_OWNER)));
    }

    static AtomicLong counter(SimulatedStore store, LockRequest request) {
        return (AtomicLong) store.shared.computeIfAbsent(request.name().value(), _ -> new AtomicLong());
    }

    private static Acquisition withToken(Acquisition answer, AtomicLong counter) {
        return answer instanceof Acquisition.Granted
                ? new Acquisition.Granted(OptionalLong.of(counter.incrementAndGet()))
                : answer;
    }

    /** A backend that also has access to the store. */
    static final class BackendWithStore extends DelegatingBackend {

        final SimulatedStore store;

        BackendWithStore(LockBackend correct, SimulatedStore store) {
            super(correct);
            this.store = store;
        }

        void forget(LockRequest request) {
            store.memory.dropCounter(request.name().value());
        }
    }

    static <F extends BackendFeature> Mutant withFeature(
            String id, String defect, String rule, Class<F> feature, Function<BackendWithStore, F> wrong) {
        return ofBackend(id, defect, rule, (correct, store) -> {
            F replaced = wrong.apply(new BackendWithStore(correct, store));
            return new DelegatingBackend(correct) {
                @Override
                public <G extends BackendFeature> Optional<G> feature(Class<G> type) {
                    return type == feature ? Optional.of(type.cast(replaced)) : super.feature(type);
                }
            };
        });
    }

    /** The confirm operation of a quorum member. */
    private interface ConfirmOperation {
        Vote.Confirmation confirm(LockRequest request, String incarnation, long token, Duration maxSkew);
    }

    /** Creates a confirm operation with a defect. */
    private interface ConfirmDefect {
        ConfirmOperation seed(BackendWithStore backend, QuorumMember correct);
    }

    private static Mutant withConfirm(String id, String defect, String rule, ConfirmDefect wrong) {
        return withFeature(id, defect, rule, QuorumMember.class, backend -> {
            QuorumMember correct = backend.correct.feature(QuorumMember.class).orElseThrow();
            ConfirmOperation confirm = wrong.seed(backend, correct);
            return new DelegatingQuorumMember(correct) {
                @Override
                public Vote.Confirmation confirm(
                        LockRequest request, String incarnation, long token, Duration maxSkew) {
                    return confirm.confirm(request, incarnation, token, maxSkew);
                }
            };
        });
    }

    /** The join operation of a quorum member. */
    private interface JoinOperation {
        Vote.Join join(LockRequest request, Optional<OwnerToken> giver);
    }

    /** Creates a join operation with a defect. */
    private interface JoinDefect {
        JoinOperation seed(BackendWithStore backend, QuorumMember correct);
    }

    private static Mutant withJoin(String id, String defect, String rule, JoinDefect wrong) {
        return withFeature(id, defect, rule, QuorumMember.class, backend -> {
            QuorumMember correct = backend.correct.feature(QuorumMember.class).orElseThrow();
            JoinOperation join = wrong.seed(backend, correct);
            return new DelegatingQuorumMember(correct) {
                @Override
                public Vote.Join join(LockRequest request, Optional<OwnerToken> from) {
                    return join.join(request, from);
                }
            };
        });
    }

    /** A quorum member that delegates all operations. */
    private static class DelegatingQuorumMember implements QuorumMember {

        private final QuorumMember correct;

        DelegatingQuorumMember(QuorumMember correct) {
            this.correct = correct;
        }

        @Override
        public Vote.Join join(LockRequest request, Optional<OwnerToken> from) {
            return correct.join(request, from);
        }

        @Override
        public Vote.Confirmation confirm(LockRequest request, String incarnation, long token, Duration maxSkew) {
            return correct.confirm(request, incarnation, token, maxSkew);
        }

        @Override
        public Memory memory(Duration answerWithin) {
            return correct.memory(answerWithin);
        }

        @Override
        public Memory vouch(Duration answerWithin) {
            return correct.vouch(answerWithin);
        }
    }

    /** The operation that subscribes to release signals. */
    interface Subscribe {
        Subscription watch(LockName name, SignalListener listener, Duration answerWithin);
    }

    static ReleaseSignals releaseSignals(Subscribe watch) {
        return new ReleaseSignals() {
            @Override
            public Subscription watch(LockName name, SignalListener listener, Duration answerWithin) {
                return watch.watch(name, listener, answerWithin);
            }
        };
    }

    static Mutant withSignals(
            String id, String defect, String rule, BiFunction<ReleaseSignals, SimulatedStore, ReleaseSignals> wrong) {
        return withFeature(
                id,
                defect,
                rule,
                ReleaseSignals.class,
                backend -> wrong.apply(
                        backend.correct.feature(ReleaseSignals.class).orElseThrow(), backend.store));
    }

    /** A listener that ignores all signals. */
    private static final class IgnoringListener implements SignalListener {

        @Override
        public void released() {}

        @Override
        public void gap() {}
    }

    private static Mutant signallingOnlyAtTheStart(String id, String rule) {
        return withSignals(
                id,
                "signals a new subscription, but no release",
                rule,
                (correct, store) -> releaseSignals((name, listener, bound) -> {
                    listener.released();
                    return () -> {};
                }));
    }
}
