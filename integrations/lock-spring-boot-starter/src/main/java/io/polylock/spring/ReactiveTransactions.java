// SPDX-License-Identifier: Apache-2.0
package io.polylock.spring;

import org.jspecify.annotations.Nullable;
import org.reactivestreams.Publisher;
import org.springframework.transaction.NoTransactionException;
import org.springframework.transaction.reactive.TransactionSynchronizationManager;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** Keeps locks outside reactive transactions. A separate class, because an application may lack spring-tx. */
final class ReactiveTransactions {

    private ReactiveTransactions() {}

    /** Tells whether a call joins a transaction of its caller. Fails if it would then release a lock before the commit. */
    static Mono<Boolean> joinedBy(LockedCall call) {
        if (call.method().releaseAfter() == ReleaseAfter.OWN_TRANSACTION) {
            return Mono.just(false);
        }
        return Mono.deferContextual(context -> TransactionSynchronizationManager.forCurrentTransaction()
                .map(TransactionSynchronizationManager::isActualTransactionActive)
                .onErrorReturn(NoTransactionException.class, false)
                .filter(joins ->
                        !joins || SubscriberLeases.of(context).missing(call).isEmpty())
                .switchIfEmpty(Mono.error(() -> new IllegalStateException("@Locked would release the lock of "
                        + call.method() + " before the reactive transaction of its caller commits:"
                        + " put the same @Locked on the method that begins the transaction"))));
    }

    /** Lets the result of a method fail if a lock is lost at its end, so that its transaction does not commit. */
    static @Nullable Object checkedAtTheEnd(@Nullable Object result) {
        Mono<Object> check =
                Mono.deferContextual(context -> Mono.fromRunnable(SubscriberLeases.of(context)::requireHeld));
        if (!(result instanceof Publisher<?> work)) {
            return result;
        }
        Flux<Object> checked = Flux.concat(work, check);
        return result instanceof Mono ? checked.singleOrEmpty() : checked;
    }
}
