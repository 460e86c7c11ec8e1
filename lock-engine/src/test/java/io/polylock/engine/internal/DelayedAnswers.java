// SPDX-License-Identifier: Apache-2.0
package io.polylock.engine.internal;

import io.polylock.spi.Acquisition;
import io.polylock.spi.AsyncRequests;
import io.polylock.spi.BackendFeature;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockClock;
import io.polylock.spi.LockName;
import io.polylock.spi.LockRequest;
import io.polylock.spi.Ownership;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.function.Predicate;

/** Gives a backend {@link AsyncRequests}: each request reaches it after a delay on the clock, and no thread waits meanwhile. */
public final class DelayedAnswers extends DelegatingBackend {

    public final AtomicInteger inFlight = new AtomicInteger();
    public final AtomicInteger mostInFlight = new AtomicInteger();
    public final AtomicInteger sent = new AtomicInteger();

    public volatile Duration delay = Duration.ofMillis(2);

    /** The locks whose requests get no answer. */
    public volatile Predicate<LockName> silent = _ -> false;

    private final LockClock.Workers network;

    public DelayedAnswers(LockBackend store, LockClock clock) {
        super(store);
        this.network = clock.newWorkers("network");
    }

    @Override
    public <F extends BackendFeature> Optional<F> feature(Class<F> type) {
        return type == AsyncRequests.class ? Optional.of(type.cast(new Requests())) : super.feature(type);
    }

    @Override
    public void close() {
        network.close();
        super.close();
    }

    /** A request whose delay exceeds its timeout is applied, and its answer is lost. */
    private <T> CompletionStage<T> send(LockRequest request, Function<LockRequest, T> operation) {
        sent.incrementAndGet();
        mostInFlight.accumulateAndGet(inFlight.incrementAndGet(), Math::max);
        boolean isLate = silent.test(request.name()) || delay.compareTo(request.answerWithin()) > 0;
        CompletableFuture<Void> arrived = new CompletableFuture<>();
        network.after(isLate ? request.answerWithin() : delay, () -> arrived.complete(null));
        return arrived.thenApply(_ -> {
            inFlight.decrementAndGet();
            T answer = operation.apply(request);
            if (isLate) {
                throw ScriptedBackend.noAnswer();
            }
            return answer;
        });
    }

    private final class Requests implements AsyncRequests {
        @Override
        public LockBackend backend() {
            return DelayedAnswers.this;
        }

        @Override
        public CompletionStage<Acquisition> tryAcquire(LockRequest request) {
            return send(request, delegate::tryAcquire);
        }

        @Override
        public CompletionStage<Ownership> release(LockRequest request) {
            return send(request, delegate::release);
        }
    }
}
