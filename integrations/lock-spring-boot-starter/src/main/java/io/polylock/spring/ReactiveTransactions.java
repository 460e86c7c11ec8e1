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

    /** Fails if the call would release a lock before the commit of its caller. */
    static Mono<Void> requireNone(LockedCall call) {
        return Mono.deferContextual(context -> {
            if (call.method().releaseAfter() == ReleaseAfter.OWN_TRANSACTION
                    || SubscriberLeases.of(context).missing(call).isEmpty()) {
                return Mono.empty();
            }
            return TransactionSynchronizationManager.forCurrentTransaction()
                    .onErrorComplete(NoTransactionException.class)
                    .filter(TransactionSynchronizationManager::isActualTransactionActive)
                    .flatMap(transaction -> Mono.error(new IllegalStateException("@Locked would release the lock of "
                            + call.method() + " before the reactive transaction of its caller commits:"
                            + " put the same @Locked on the method that begins the transaction")));
        });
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
