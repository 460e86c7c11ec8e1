// SPDX-License-Identifier: Apache-2.0
package io.polylock.tck;

import io.polylock.LockBackendException;
import io.polylock.spi.Acquisition;
import io.polylock.spi.AsyncQuorumMember;
import io.polylock.spi.AsyncRequests;
import io.polylock.spi.BackendFeature;
import io.polylock.spi.BatchRenewal;
import io.polylock.spi.Fencing;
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
import io.polylock.spi.ReadLeases;
import io.polylock.spi.ReleaseSignals;
import io.polylock.spi.RenewResult;
import io.polylock.spi.Vote;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** A client of a {@link SimulatedStore}, which sends all requests by a {@link SimulatedConnection}. Thread-safe. */
final class SimulatedClient implements LockBackend {

    final SimulatedConnection connection;
    private final SimulatedStore store;
    private final LockBackend memory;
    private final Features features = new Features();
    private final ReadLeases readers = ReadLeases.of(this, this::holdBackReaders);
    private final SubmittedRequests asyncRequests = new SubmittedRequests();

    SimulatedClient(SimulatedStore store, LockBackend memory) {
        this.store = store;
        this.memory = memory;
        this.connection = new SimulatedConnection(store);
    }

    @Override
    public Acquisition tryAcquire(LockRequest request) {
        return send(SimulatedStore.RequestKind.ACQUIRE, request, () -> memory.tryAcquire(request));
    }

    @Override
    public Ownership renew(LockRequest request) {
        return send(SimulatedStore.RequestKind.CHANGE, request, () -> memory.renew(request));
    }

    @Override
    public Ownership release(LockRequest request) {
        return send(SimulatedStore.RequestKind.CHANGE, request, () -> memory.release(request));
    }

    private void holdBackReaders(LockRequest request) {
        send(SimulatedStore.RequestKind.CHANGE, request, () -> {
            of(ReadLeases.class).holdBackReaders(request);
            return request;
        });
    }

    @Override
    public <F extends BackendFeature> Optional<F> feature(Class<F> type) {
        return Stream.of(features, readers, asyncRequests)
                .filter(type::isInstance)
                .findFirst()
                .map(type::cast);
    }

    @Override
    public void close() {
        memory.close();
    }

    private <T> T send(SimulatedStore.RequestKind kind, LockRequest request, Supplier<T> operation) {
        return send(kind, request.name(), request.answerWithin(), operation);
    }

    private <T> T send(SimulatedStore.RequestKind kind, LockName name, Duration bound, Supplier<T> operation) {
        return connection.send(bound, () -> {
            store.requireReady(kind, name);
            return operation.get();
        });
    }

    private <F extends BackendFeature> F of(Class<F> type) {
        return memory.feature(type).orElseThrow();
    }

    private final class Features implements Fencing, Handover, BatchRenewal, ReleaseSignals, Inspection, QuorumMember {

        @Override
        public Acquisition handOver(OwnerToken giver, LockRequest heir) {
            return send(
                    SimulatedStore.RequestKind.ACQUIRE,
                    heir,
                    () -> of(Handover.class).handOver(giver, heir));
        }

        /** Sends one request for all leases, and renews each of them independently. */
        @Override
        public List<RenewResult> renewAll(List<LockRequest> requests) {
            try {
                return connection.send(
                        requests.get(0).answerWithin(),
                        () -> requests.stream().map(this::renewOne).toList());
            } catch (LockBackendException e) {
                return requests.stream()
                        .<RenewResult>map(request -> new RenewResult.Failed(e))
                        .toList();
            }
        }

        private RenewResult renewOne(LockRequest request) {
            try {
                store.requireReady(SimulatedStore.RequestKind.CHANGE, request.name());
                return new RenewResult.Answered(memory.renew(request));
            } catch (LockBackendException e) {
                return new RenewResult.Failed(e);
            }
        }

        @Override
        public Subscription watch(LockName name, SignalListener listener, Duration answerWithin) {
            Supplier<Subscription> watch = () -> of(ReleaseSignals.class).watch(name, listener, answerWithin);
            AtomicBoolean gaveUp = new AtomicBoolean();
            try {
                Subscription first = send(
                        SimulatedStore.RequestKind.READ,
                        name,
                        answerWithin,
                        () -> gaveUp.get() ? () -> {} : watch.get());
                return connection.subscribe(watch, listener, first);
            } catch (LockBackendException e) {
                gaveUp.set(true);
                throw e;
            }
        }

        @Override
        public Optional<Holder> inspect(LockName name, Duration answerWithin) {
            return send(
                    SimulatedStore.RequestKind.READ,
                    name,
                    answerWithin,
                    () -> of(Inspection.class).inspect(name, answerWithin));
        }

        @Override
        public Page list(Optional<String> after, int limit, Duration answerWithin) {
            return connection.send(answerWithin, () -> of(Inspection.class).list(after, limit, answerWithin));
        }

        @Override
        public Optional<Holder> revoke(LockName name, Duration answerWithin) {
            return send(
                    SimulatedStore.RequestKind.CHANGE,
                    name,
                    answerWithin,
                    () -> of(Inspection.class).revoke(name, answerWithin));
        }

        @Override
        public Vote.Join join(LockRequest request, Optional<OwnerToken> giver) {
            return send(
                    SimulatedStore.RequestKind.ACQUIRE,
                    request,
                    () -> of(QuorumMember.class).join(request, giver));
        }

        @Override
        public Vote.Confirmation confirm(LockRequest request, String incarnation, long token, Duration maxSkew) {
            return send(
                    SimulatedStore.RequestKind.CHANGE,
                    request,
                    () -> of(QuorumMember.class).confirm(request, incarnation, token, maxSkew));
        }

        @Override
        public Memory memory(Duration answerWithin) {
            return connection.send(answerWithin, () -> of(QuorumMember.class).memory(answerWithin));
        }

        @Override
        public Memory vouch(Duration answerWithin) {
            return connection.send(answerWithin, () -> of(QuorumMember.class).vouch(answerWithin));
        }
    }

    /** Sends requests for which no thread waits. */
    private final class SubmittedRequests implements AsyncRequests, AsyncQuorumMember {

        @Override
        public LockBackend backend() {
            return SimulatedClient.this;
        }

        @Override
        public CompletionStage<Acquisition> tryAcquire(LockRequest request) {
            return submit(SimulatedStore.RequestKind.ACQUIRE, request, () -> memory.tryAcquire(request));
        }

        @Override
        public CompletionStage<Ownership> release(LockRequest request) {
            return submit(SimulatedStore.RequestKind.CHANGE, request, () -> memory.release(request));
        }

        @Override
        public CompletionStage<Ownership> renew(LockRequest request) {
            return submit(SimulatedStore.RequestKind.CHANGE, request, () -> memory.renew(request));
        }

        @Override
        public CompletionStage<Vote.Join> join(LockRequest request, Optional<OwnerToken> giver) {
            return submit(
                    SimulatedStore.RequestKind.ACQUIRE,
                    request,
                    () -> of(QuorumMember.class).join(request, giver));
        }

        @Override
        public CompletionStage<Vote.Confirmation> confirm(
                LockRequest request, String incarnation, long token, Duration maxSkew) {
            return submit(
                    SimulatedStore.RequestKind.CHANGE,
                    request,
                    () -> of(QuorumMember.class).confirm(request, incarnation, token, maxSkew));
        }

        @Override
        public CompletionStage<Optional<String>> exchangeSettings(
                String settings, Duration ttl, Duration answerWithin) {
            return connection.submit(
                    answerWithin,
                    () -> of(AsyncQuorumMember.class)
                            .exchangeSettings(settings, ttl, answerWithin)
                            .toCompletableFuture()
                            .join());
        }

        private <T> CompletionStage<T> submit(
                SimulatedStore.RequestKind kind, LockRequest request, Supplier<T> operation) {
            return connection.submit(request.answerWithin(), () -> {
                store.requireReady(kind, request.name());
                return operation.get();
            });
        }
    }
}
