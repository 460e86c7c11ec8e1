// SPDX-License-Identifier: Apache-2.0
package io.polylock.tck;

import io.polylock.spi.AsyncQuorumMember;
import io.polylock.spi.BackendFeature;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockName;
import io.polylock.spi.LockRequest;
import io.polylock.spi.OwnerToken;
import io.polylock.spi.Ownership;
import io.polylock.spi.QuorumMember;
import io.polylock.spi.Vote;
import io.polylock.tck.internal.time.TestTime;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;

/** Backends whose blocking operations are correct, and whose {@link AsyncQuorumMember} has a defect. */
final class AsyncQuorumMemberMutants {

    private AsyncQuorumMemberMutants() {}

    static List<Mutant> all() {
        return List.of(
                Mutant.ofBackend(
                        "AQ01",
                        "passes on the feature of the backend that it wraps",
                        "AQM-1",
                        (correct, store) -> new DelegatingBackend(correct)),
                Mutant.ofBackend(
                        "AQ02",
                        "does not declare QuorumMember",
                        "AQM-1",
                        (correct, store) -> withMember(
                                DelegatingBackend.without(correct, List.of(QuorumMember.class)), Member::new)),
                mutant("AQ03", "ignores the giver", "AQM-2", backend -> new Member(backend) {
                    @Override
                    public CompletionStage<Vote.Join> join(LockRequest request, Optional<OwnerToken> giver) {
                        return super.join(request, Optional.empty());
                    }
                }),
                mutant("AQ04", "does not store a confirmed token", "AQM-2", backend -> new Member(backend) {
                    @Override
                    public CompletionStage<Vote.Confirmation> confirm(
                            LockRequest request, String incarnation, long token, Duration maxSkew) {
                        return super.confirm(request, incarnation, token - 999, maxSkew);
                    }
                }),
                mutant("AQ05", "renews on the thread of the caller", "AQM-3", backend -> new Member(backend) {
                    @Override
                    public CompletionStage<Ownership> renew(LockRequest request) {
                        try {
                            return CompletableFuture.completedFuture(backend.renew(request));
                        } catch (RuntimeException e) {
                            return CompletableFuture.failedFuture(e);
                        }
                    }
                }),
                mutant("AQ06", "ignores the timeout of a join", "AQM-3", backend -> new Member(backend) {
                    @Override
                    public CompletionStage<Vote.Join> join(LockRequest request, Optional<OwnerToken> giver) {
                        return super.join(request.withAnswerWithin(TestTime.TIMEOUT), giver);
                    }
                }),
                mutant("AQ07", "returns the new settings", "AQM-4", backend -> new Member(backend) {
                    @Override
                    public CompletionStage<Optional<String>> exchangeSettings(
                            String settings, Duration ttl, Duration answerWithin) {
                        return super.exchangeSettings(settings, ttl, answerWithin)
                                .thenApply(former -> former.map(text -> settings));
                    }
                }),
                mutant("AQ08", "ignores the TTL of the settings", "AQM-4", backend -> new Member(backend) {
                    @Override
                    public CompletionStage<Optional<String>> exchangeSettings(
                            String settings, Duration ttl, Duration answerWithin) {
                        return super.exchangeSettings(settings, TestTime.LONG_TTL, answerWithin);
                    }
                }),
                mutant("AQ09", "keeps the settings among the locks", "AQM-4", backend -> new Member(backend) {
                    @Override
                    public CompletionStage<Optional<String>> exchangeSettings(
                            String settings, Duration ttl, Duration answerWithin) {
                        backend.tryAcquire(
                                new LockRequest(new LockName("settings"), OwnerToken.random(), "", ttl, answerWithin));
                        return super.exchangeSettings(settings, ttl, answerWithin);
                    }
                }));
    }

    private static Mutant mutant(String id, String defect, String rule, Function<DelegatingBackend, Member> member) {
        return Mutant.ofBackend(id, defect, rule, (correct, store) -> withMember(correct, member));
    }

    private static LockBackend withMember(LockBackend correct, Function<DelegatingBackend, Member> member) {
        return new DelegatingBackend(correct) {
            @Override
            public <F extends BackendFeature> Optional<F> feature(Class<F> type) {
                return type == AsyncQuorumMember.class
                        ? Optional.of(type.cast(member.apply(this)))
                        : super.feature(type);
            }
        };
    }

    /** Delegates to the feature of the correct backend. A mutant overrides the method with the defect. */
    private static class Member implements AsyncQuorumMember {

        private final LockBackend backend;
        private final AsyncQuorumMember correct;

        Member(DelegatingBackend backend) {
            this.backend = backend;
            this.correct = backend.correct.feature(AsyncQuorumMember.class).orElseThrow();
        }

        @Override
        public LockBackend backend() {
            return backend;
        }

        @Override
        public CompletionStage<Vote.Join> join(LockRequest request, Optional<OwnerToken> giver) {
            return correct.join(request, giver);
        }

        @Override
        public CompletionStage<Vote.Confirmation> confirm(
                LockRequest request, String incarnation, long token, Duration maxSkew) {
            return correct.confirm(request, incarnation, token, maxSkew);
        }

        @Override
        public CompletionStage<Ownership> renew(LockRequest request) {
            return correct.renew(request);
        }

        @Override
        public CompletionStage<Ownership> release(LockRequest request) {
            return correct.release(request);
        }

        @Override
        public CompletionStage<Optional<String>> exchangeSettings(
                String settings, Duration ttl, Duration answerWithin) {
            return correct.exchangeSettings(settings, ttl, answerWithin);
        }
    }
}
