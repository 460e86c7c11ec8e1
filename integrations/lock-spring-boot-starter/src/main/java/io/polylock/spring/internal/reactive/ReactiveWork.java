// SPDX-License-Identifier: Apache-2.0
package io.polylock.spring.internal.reactive;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.polylock.LockMode;
import io.polylock.spring.internal.call.LateWork;
import io.polylock.spring.internal.call.LockedCall;
import io.polylock.spring.internal.transaction.TransactionScope;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.reactivestreams.Publisher;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/**
 * The work of one reactive call: the result of the method, and the advice around it. A cancellation reaches it only while that result is
 * running, so that a commit that has begun is seen to its end. Thread-safe.
 */
final class ReactiveWork {

    enum MethodState {
        NOT_STARTED,
        IN_TRANSACTION,
        WITHOUT_TRANSACTION,
        ENDED
    }

    private final LockedCall call;
    private final TransactionScope caller;
    private final InnerTransactions transactions;
    private final CompletableFuture<Void> cancellation = new CompletableFuture<>();

    @GuardedBy("this")
    private MethodState method = MethodState.NOT_STARTED;

    @GuardedBy("this")
    private boolean stopped;

    ReactiveWork(LockedCall call, TransactionScope caller) {
        this.call = call;
        this.caller = caller;
        this.transactions = new InnerTransactions(call);
    }

    /** Ends when the work and its transactions have ended. */
    Flux<Object> run(Flux<Object> work) {
        return work.takeUntilOther(Mono.fromFuture(cancellation, true))
                .onErrorResume(failure -> transactions.end().then(Mono.error(failure)))
                .concatWith(transactions.end())
                .contextWrite(context -> transactions.watch(context.put(ReactiveWork.class, this)));
    }

    /** The subscriber of a Mono has cancelled. The work continues unless its transaction needs the scope of that subscriber. */
    void abandon() {
        if (transactions.dependOnCaller()) {
            stop();
        }
    }

    /** The subscriber of a Flux has cancelled. */
    void cancel() {
        boolean hasInnerTransaction = transactions.areOpen();
        if (stop() == MethodState.WITHOUT_TRANSACTION
                && !hasInnerTransaction
                && call.locks().values().stream().anyMatch(lock -> lock.mode() == LockMode.WRITE)) {
            call.warnOfEarlyRelease(
                    "its Flux was cancelled outside a transaction, where a write that is on its way still arrives",
                    "put @Transactional on the locked method, or return a Mono, which runs to its end");
        }
    }

    /** Cancels the work unless the result of the method has ended. Returns the state that it has met. */
    MethodState stop() {
        MethodState met;
        synchronized (this) {
            stopped = true;
            met = method;
        }
        // Spring does not roll back a transaction that is cancelled while it begins, so the start of the result cancels
        // then.
        boolean isBeginning = met == MethodState.NOT_STARTED && !transactions.isEmpty();
        if (met != MethodState.ENDED && !isBeginning) {
            cancellation.complete(null);
        }
        return met;
    }

    synchronized boolean isStopped() {
        return stopped;
    }

    /** Surrounds the result of a method, inside its transaction. */
    static @Nullable Object aroundMethod(@Nullable Object result) {
        if (!(result instanceof Publisher<?> publisher)) {
            return result;
        }
        Flux<Object> watched = Flux.deferContextual(context -> context.<ReactiveWork>getOrEmpty(ReactiveWork.class)
                .map(work -> work.watch(publisher, SubscriberLeases.of(context)))
                .orElseGet(() -> Flux.from(publisher)));
        return result instanceof Mono ? watched.singleOrEmpty() : watched;
    }

    /** The result fails if a lock is lost at its end, so that its transaction does not commit. */
    private Flux<Object> watch(Publisher<?> result, SubscriberLeases leases) {
        Mono<Object> end = Mono.defer(() -> enter(MethodState.ENDED));
        return ReactiveTransactions.scope()
                .flatMap(scope -> {
                    ReactiveTransactions.checkBeforeMethod(call, caller, scope);
                    return enter(
                            scope.kind() == TransactionScope.Kind.TRANSACTION
                                    ? MethodState.IN_TRANSACTION
                                    : MethodState.WITHOUT_TRANSACTION);
                })
                .thenMany(Flux.<Object>from(result))
                .doOnNext(value -> {
                    if (!ResponseBodies.canRunUnderLock(call, value)) {
                        LateWork.report(call, value);
                    }
                })
                .onErrorResume(failure -> end.then(Mono.error(failure)))
                .concatWith(end)
                .concatWith(Mono.fromRunnable(leases::requireHeld));
    }

    /** Never completes after a stop, so that the cancellation comes before a commit. */
    private Mono<Object> enter(MethodState next) {
        synchronized (this) {
            if (!stopped) {
                method = next;
                return Mono.empty();
            }
        }
        cancellation.complete(null);
        return Mono.never();
    }
}
