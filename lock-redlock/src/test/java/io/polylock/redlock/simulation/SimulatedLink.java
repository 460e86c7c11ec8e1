// SPDX-License-Identifier: Apache-2.0
package io.polylock.redlock.simulation;

import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.spi.Acquisition;
import io.polylock.spi.AsyncQuorumMember;
import io.polylock.spi.BackendFeature;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockRequest;
import io.polylock.spi.Memory;
import io.polylock.spi.OwnerToken;
import io.polylock.spi.Ownership;
import io.polylock.spi.QuorumMember;
import io.polylock.spi.Vote;
import java.time.Duration;
import java.util.HashSet;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * The network between one client and one node. Random numbers decide how long a message takes, and whether it is late or lost.
 * Not thread-safe.
 */
final class SimulatedLink implements LockBackend {

    private static final Duration AGE_THAT_COUNTS = Duration.ofDays(1);

    private final String name;
    private final SimulatedTime time;
    private final SimulatedNode node;
    private final Defect defect;
    private final Client client;
    private final Requests requests = new Requests();
    private final Member member = new Member();
    private final LockBackendException refused;
    private final LockBackendException timedOut;
    private int disconnections;

    /** What the links of one client share. */
    static final class Client {

        private final Schedule.Family family;
        private final History history;
        private final Supplier<Random> random;
        private final BooleanSupplier regains;

        /** The joins of these owners regain a node, because only those follow a renewal. */
        private final Set<OwnerToken> renewed = new HashSet<>();

        private boolean isReadingRegainedVote;

        Client(Schedule.Family family, History history, Supplier<Random> random, BooleanSupplier regains) {
            this.family = family;
            this.history = history;
            this.random = random;
            this.regains = regains;
        }
    }

    SimulatedLink(String name, SimulatedTime time, SimulatedNode node, Defect defect, Client client) {
        this.name = name;
        this.time = time;
        this.node = node;
        this.defect = defect;
        this.client = client;
        this.refused = new LockBackendException(Outcome.NOT_APPLIED, name + " refuses connections");
        this.timedOut = new LockBackendException(Outcome.UNKNOWN, name + " did not answer in time");
    }

    void disconnect() {
        disconnections++;
    }

    void connect() {
        disconnections--;
    }

    /** The future fails at the timeout. The request may still arrive after that. */
    private <T> CompletableFuture<T> send(LockRequest request, Supplier<T> operation) {
        if (!node.isUp() && client.random.get().nextBoolean()) {
            return CompletableFuture.failedFuture(refused);
        }
        CompletableFuture<T> result = new CompletableFuture<>();
        time.after(request.answerWithin().toNanos(), () -> result.completeExceptionally(timedOut));
        deliver(() -> {
            if (node.isUp()) {
                T answer = operation.get();
                deliver(() -> result.complete(answer));
            }
        });
        return result;
    }

    /** The checks of a node take no time, because a wait would also stop every client that waits. */
    private <T> T check(Supplier<T> operation) {
        if (!node.isUp() || disconnections > 0) {
            throw timedOut;
        }
        return operation.get();
    }

    private static UnsupportedOperationException blocking() {
        return new UnsupportedOperationException("a quorum sends this request through AsyncQuorumMember");
    }

    private void deliver(Runnable arrival) {
        OptionalLong nanos = client.family.messageNanos(client.random.get());
        if (nanos.isPresent() && disconnections == 0) {
            time.after(nanos.getAsLong() + node.delayNanos(), arrival);
        }
    }

    @Override
    public Acquisition tryAcquire(LockRequest request) {
        throw blocking();
    }

    @Override
    public Ownership renew(LockRequest request) {
        return check(() -> node.backend().renew(request));
    }

    @Override
    public Ownership release(LockRequest request) {
        throw blocking();
    }

    @Override
    public <F extends BackendFeature> Optional<F> feature(Class<F> type) {
        return Stream.of(requests, member).filter(type::isInstance).findFirst().map(type::cast);
    }

    @Override
    public void close() {}

    @Override
    public String toString() {
        return name;
    }

    private final class Requests implements AsyncQuorumMember {

        @Override
        public LockBackend backend() {
            return SimulatedLink.this;
        }

        @Override
        public CompletionStage<Ownership> renew(LockRequest request) {
            client.renewed.add(request.owner());
            if (defect == Defect.REGAINED_NODE_COUNTS_AT_ONCE && client.isReadingRegainedVote) {
                return CompletableFuture.completedFuture(Ownership.HELD);
            }
            return send(request, () -> {
                if (defect == Defect.RENEWAL_TAKES_FREE_NODES) {
                    var _ = node.member().join(request, Optional.empty());
                }
                return node.backend().renew(request);
            });
        }

        @Override
        public CompletionStage<Ownership> release(LockRequest request) {
            return send(request, () -> {
                if (defect == Defect.RELEASES_ANY_OWNER) {
                    node.store().evict(request.name().value());
                }
                return defect == Defect.NODE_KEEPS_RELEASED_LOCKS && node.number() == 0
                        ? Ownership.HELD
                        : node.backend().release(request);
            });
        }

        @Override
        public CompletionStage<Optional<String>> exchangeSettings(
                String settings, Duration ttl, Duration answerWithin) {
            return CompletableFuture.completedFuture(Optional.empty());
        }

        @Override
        public CompletionStage<Vote.Join> join(LockRequest request, Optional<OwnerToken> giver) {
            if (!client.renewed.contains(request.owner())) {
                return send(request, () -> vote(request, giver, History.Join.OF_THE_ACQUISITION));
            }
            if (!client.regains.getAsBoolean()) {
                return CompletableFuture.completedFuture(new Acquisition.Contended(Optional.empty()));
            }
            long limit = time.now() + request.answerWithin().toNanos();
            CompletableFuture<Vote.Join> result = new CompletableFuture<>();
            var _ = send(
                            request,
                            () -> vote(
                                    request,
                                    giver,
                                    time.now() < limit
                                            ? History.Join.REGAINING
                                            : History.Join.REGAINING_AFTER_ITS_TIME_LIMIT))
                    .whenComplete((vote, failure) -> {
                        client.isReadingRegainedVote = failure == null;
                        if (failure == null) {
                            result.complete(vote);
                        } else {
                            result.completeExceptionally(failure);
                        }
                        client.isReadingRegainedVote = false;
                    });
            return result;
        }

        private Vote.Join vote(LockRequest request, Optional<OwnerToken> giver, History.Join kind) {
            Vote.Join vote = node.member().join(request, giver);
            if (vote instanceof Vote.Joined) {
                client.history.joined(node.number(), request.owner(), kind);
            }
            return withOldMemory(vote);
        }

        private Vote.Join withOldMemory(Vote.Join vote) {
            return defect == Defect.YOUNG_NODES_COUNT && vote instanceof Vote.Joined young
                    ? new Vote.Joined(
                            young.token(), young.incarnation(), AGE_THAT_COUNTS, young.clockMicros(), young.before())
                    : vote;
        }

        @Override
        public CompletionStage<Vote.Confirmation> confirm(
                LockRequest request, String incarnation, long token, Duration maxSkew) {
            return send(
                    request,
                    () -> defect == Defect.UNCONFIRMED
                            ? new Vote.Confirmed()
                            : node.member().confirm(request, incarnation, token, maxSkew));
        }
    }

    private final class Member implements QuorumMember {

        @Override
        public Vote.Join join(LockRequest request, Optional<OwnerToken> giver) {
            throw blocking();
        }

        @Override
        public Vote.Confirmation confirm(LockRequest request, String incarnation, long token, Duration maxSkew) {
            throw blocking();
        }

        @Override
        public Memory memory(Duration answerWithin) {
            return check(() -> node.member().memory(answerWithin));
        }

        @Override
        public Memory vouch(Duration answerWithin) {
            return node.member().vouch(answerWithin);
        }
    }
}
