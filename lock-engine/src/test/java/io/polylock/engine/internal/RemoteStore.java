// SPDX-License-Identifier: Apache-2.0
package io.polylock.engine.internal;

import io.polylock.engine.internal.support.Futures;
import io.polylock.memory.MemoryLockBackend;
import io.polylock.memory.MemoryStore;
import io.polylock.memory.VirtualClock;
import io.polylock.spi.Acquisition;
import io.polylock.spi.AsyncRequests;
import io.polylock.spi.BackendFeature;
import io.polylock.spi.BatchRenewal;
import io.polylock.spi.Handover;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockClock;
import io.polylock.spi.LockName;
import io.polylock.spi.LockRequest;
import io.polylock.spi.OwnerToken;
import io.polylock.spi.Ownership;
import io.polylock.spi.ReadLeases;
import io.polylock.spi.RenewResult;
import io.polylock.spi.Sharding;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * A client of the memory store whose requests take virtual time. It has the features of the Redis backend. The server of a lock is the
 * part of its name before the slash.
 */
final class RemoteStore extends DelegatingBackend {

    static final Duration ROUND_TRIP = Duration.ofMillis(10);

    final AtomicInteger acquires = new AtomicInteger();
    final AtomicInteger renewalRoundTrips = new AtomicInteger();
    volatile Duration roundTrip = ROUND_TRIP;

    /** The locks whose requests are applied, but get no answer. */
    volatile Predicate<String> unanswered = _ -> false;

    private final VirtualClock clock;
    private final LockClock.Workers network;
    private final List<BackendFeature> features;

    RemoteStore(MemoryStore store, VirtualClock clock) {
        super(MemoryLockBackend.of(store));
        this.clock = clock;
        this.network = clock.newWorkers("network");
        this.features = List.of(new Features(), ReadLeases.of(this, this::holdBackReaders));
    }

    @Override
    public Acquisition tryAcquire(LockRequest request) {
        acquires.incrementAndGet();
        return send(request, () -> delegate.tryAcquire(request));
    }

    @Override
    public Ownership renew(LockRequest request) {
        renewalRoundTrips.incrementAndGet();
        return send(request, () -> delegate.renew(request));
    }

    @Override
    public Ownership release(LockRequest request) {
        return send(request, () -> delegate.release(request));
    }

    private void holdBackReaders(LockRequest request) {
        boolean _ = send(request, () -> {
            delegate.feature(ReadLeases.class).orElseThrow().holdBackReaders(request);
            return true;
        });
    }

    @Override
    public <F extends BackendFeature> Optional<F> feature(Class<F> type) {
        return BackendFeature.find(features, type).or(() -> super.feature(type));
    }

    @Override
    public void close() {
        network.close();
        super.close();
    }

    private <T> T send(LockRequest request, Supplier<T> operation) {
        return roundTrip.isZero()
                ? operation.get()
                : Futures.await(
                                sendAsync(request, operation),
                                clock,
                                request.answerWithin().multipliedBy(2))
                        .orElseThrow(ScriptedBackend::noAnswer);
    }

    private <T> CompletableFuture<T> sendAsync(LockRequest request, Supplier<T> operation) {
        CompletableFuture<T> answer = new CompletableFuture<>();
        Duration oneWay = roundTrip.dividedBy(2);
        boolean isAnswered =
                !unanswered.test(request.name().value()) && roundTrip.compareTo(request.answerWithin()) <= 0;
        if (!isAnswered) {
            network.after(request.answerWithin(), () -> answer.completeExceptionally(ScriptedBackend.noAnswer()));
        }
        network.after(oneWay, () -> {
            T result = operation.get();
            if (isAnswered) {
                network.after(oneWay, () -> answer.complete(result));
            }
        });
        return answer;
    }

    private final class Features implements AsyncRequests, BatchRenewal, Handover, Sharding {
        @Override
        public LockBackend backend() {
            return RemoteStore.this;
        }

        @Override
        public CompletionStage<Acquisition> tryAcquire(LockRequest request) {
            acquires.incrementAndGet();
            return sendAsync(request, () -> delegate.tryAcquire(request));
        }

        @Override
        public CompletionStage<Ownership> release(LockRequest request) {
            return sendAsync(request, () -> delegate.release(request));
        }

        @Override
        public List<RenewResult> renewAll(List<LockRequest> requests) {
            renewalRoundTrips.incrementAndGet();
            return send(
                    requests.getFirst(),
                    () -> delegate.feature(BatchRenewal.class).orElseThrow().renewAll(requests));
        }

        @Override
        public Acquisition handOver(OwnerToken giver, LockRequest heir) {
            return send(
                    heir, () -> delegate.feature(Handover.class).orElseThrow().handOver(giver, heir));
        }

        @Override
        public String serverOf(LockName name) {
            return name.value().substring(0, name.value().indexOf('/'));
        }
    }
}
