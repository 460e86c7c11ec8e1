// SPDX-License-Identifier: Apache-2.0
package io.polylock.spring.combinations;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.reactivestreams.Publisher;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** Counts the steps of one reactive call, and cancels its subscriber during one of them. Thread-safe. */
final class Steps {

    static final int NEVER = Integer.MAX_VALUE;

    /** Gives a release that does not wait for the step the time to overtake it. */
    private static final Duration HEAD_START = Duration.ofMillis(1);

    final CompletableFuture<Void> cancellation = new CompletableFuture<>();
    private final CompletableFuture<Void> cancelledStep = new CompletableFuture<>();
    private final AtomicInteger count = new AtomicInteger();
    private final int cancelAt;

    Steps(int cancelAt) {
        this.cancelAt = cancelAt;
    }

    /** A step runs to its end after a cancellation, as a request that has reached a server. */
    Mono<Void> step(Publisher<?> request) {
        return Mono.defer(() -> {
            if (count.getAndIncrement() != cancelAt) {
                return Flux.from(request).then();
            }
            Mono.delay(Duration.ZERO)
                    .doOnNext(begun -> cancellation.complete(null))
                    .then(Mono.delay(HEAD_START))
                    .thenMany(request)
                    .subscribe(_ -> {}, cancelledStep::completeExceptionally, () -> cancelledStep.complete(null));
            return Mono.fromFuture(cancelledStep, true);
        });
    }

    int count() {
        return count.get();
    }

    void awaitCancelledStep() {
        if (cancellation.isDone()) {
            Mono.fromFuture(cancelledStep).onErrorComplete().block(Judge.PATIENCE);
        }
    }
}
