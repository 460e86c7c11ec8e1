// SPDX-License-Identifier: Apache-2.0
package io.polylock.spring.internal.reactive;

import io.polylock.spring.ReleaseAfter;
import io.polylock.spring.internal.call.LockedCall;
import io.polylock.spring.internal.transaction.TransactionScope;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import org.springframework.transaction.NoTransactionException;
import org.springframework.transaction.reactive.TransactionContext;
import org.springframework.transaction.reactive.TransactionContextManager;
import org.springframework.util.ClassUtils;
import reactor.core.publisher.Mono;

/** Keeps locks outside reactive transactions. */
final class ReactiveTransactions {

    static final boolean ARE_AVAILABLE = ClassUtils.isPresent(
            "org.springframework.transaction.ReactiveTransaction", ReactiveTransactions.class.getClassLoader());

    private static final String REMEDY = "put the same @Locked on the method that begins the transaction";

    private ReactiveTransactions() {}

    /** Emits what Spring has bound to the subscriber. */
    static Mono<TransactionScope> scope() {
        return ARE_AVAILABLE ? Spring.scope() : Mono.just(TransactionScope.NONE);
    }

    /** Returns true if the call runs in a transaction of its caller. */
    static boolean isJoined(LockedCall call, TransactionScope caller) {
        return caller.kind() == TransactionScope.Kind.TRANSACTION
                && call.method().releaseAfter() == ReleaseAfter.CALLER_TRANSACTION;
    }

    /** Emits the scope of the caller. Fails if the call would release a lock before the commit of that scope. */
    static Mono<TransactionScope> callerOf(LockedCall call) {
        return Mono.deferContextual(context -> scope().map(caller -> {
            if (call.method().releaseAfter() == ReleaseAfter.METHOD) {
                return TransactionScope.NONE;
            }
            if (SubscriberLeases.of(context).missing(call).isEmpty()) {
                return new TransactionScope(caller.kind(), Set.of(), List.of()); // An outer call has checked the rest.
            }
            if (isJoined(call, caller)) {
                throw new IllegalStateException("@Locked would release the lock of " + call.method()
                        + " before the reactive transaction of its caller commits: " + REMEDY);
            }
            return caller;
        }));
    }

    /** Reports a transaction of the caller that the scope of the method hides, but has not suspended. */
    static void checkBeforeMethod(LockedCall call, TransactionScope caller, TransactionScope method) {
        if (call.method().releaseAfter() == ReleaseAfter.OWN_TRANSACTION) {
            TransactionScope.checkOwnTransaction(call, caller.resources(), method.resources());
        } else if (caller.hasOuterResources() && !Collections.disjoint(caller.resources(), method.resources())) {
            call.reportEarlyRelease("it can write in a reactive transaction of its caller", REMEDY);
        }
    }

    /** Warns if the method has added callbacks to a scope of its caller that outlasts the call. */
    static Mono<Void> checkAfterMethod(LockedCall call, TransactionScope caller) {
        return scope().filter(scope -> scope.kind() == TransactionScope.Kind.WITHOUT_TRANSACTION
                        && call.method().releaseAfter() != ReleaseAfter.METHOD)
                .map(scope -> scope.without(caller))
                .filter(TransactionScope::hasCallbacks)
                .doOnNext(scope -> call.warnOfEarlyRelease(
                        "it has registered a callback that runs when the SUPPORTS or NOT_SUPPORTED method of its caller ends",
                        "put @Transactional on the locked method, or the same @Locked on that caller"))
                .then();
    }

    /** A class of its own, because the application may lack spring-tx. */
    static final class Spring {

        private Spring() {}

        static Mono<TransactionScope> scope() {
            return TransactionContextManager.currentContext()
                    .map(Spring::scopeOf)
                    .onErrorReturn(NoTransactionException.class, TransactionScope.NONE);
        }

        static TransactionScope scopeOf(TransactionContext context) {
            return new TransactionScope(
                    context.isActualTransactionActive()
                            ? TransactionScope.Kind.TRANSACTION
                            : TransactionScope.Kind.WITHOUT_TRANSACTION,
                    Set.copyOf(context.getResources().values()),
                    List.copyOf(Objects.requireNonNullElse(context.getSynchronizations(), List.of())));
        }
    }
}
