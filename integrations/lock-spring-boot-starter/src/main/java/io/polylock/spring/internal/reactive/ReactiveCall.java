// SPDX-License-Identifier: Apache-2.0
package io.polylock.spring.internal.reactive;

import io.polylock.spring.internal.call.AsyncAcquisition;
import io.polylock.spring.internal.call.CallLeases;
import io.polylock.spring.internal.call.HeldLocks;
import io.polylock.spring.internal.call.LockWait;
import io.polylock.spring.internal.call.LockedCall;
import io.polylock.spring.internal.support.ThreadContext;
import io.polylock.spring.internal.transaction.TransactionScope;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.reactivestreams.Publisher;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.util.context.Context;
import reactor.util.context.ContextView;

/**
 * Runs a method that returns a {@code Mono} or a {@code Flux} for one subscriber. The locks are acquired at the subscription,
 * and released before the subscriber sees the end.
 */
public final class ReactiveCall {

    private static final String PARENT_OBSERVATION = "micrometer.observation";

    private final LockedCall call;
    private final ThreadContext caller;

    private final CompletableFuture<Void> ended = new CompletableFuture<>();
    private final CompletableFuture<Optional<HeldLocks>> acquisition;
    private final Mono<Void> release;
    private final SubscriberLeases inner;
    private final TransactionScope scope;
    private final ReactiveWork work;
    /** Completes when the subscriber of a Mono has returned from its signal. */
    private final CompletableFuture<Void> delivered = new CompletableFuture<>();

    /** Has the context in which the subscriber sees the end: that of the work's last signal, or else its own. */
    private volatile ReactorWorker lastWorker;

    /** @param caller the context of the call, which may differ from that of the subscription */
    private ReactiveCall(LockedCall call, ThreadContext caller, TransactionScope scope, ContextView context) {
        this.scope = scope;
        this.work = new ReactiveWork(call, scope);
        this.call = call;
        this.caller = caller;
        this.lastWorker = new ReactorWorker(call);

        SubscriberLeases.Turn turn = SubscriberLeases.of(context).join(call, ended);
        this.inner = turn.leases();
        this.acquisition = AsyncAcquisition.start(
                call,
                new LockWait(call, context.getOrEmpty(PARENT_OBSERVATION)),
                turn.missing(),
                turn.earlierCalls().stream());
        this.release = Mono.defer(this::startRelease).cache();
    }

    /** Within a transaction of the caller a cancellation ends the work, because the work must not outlast that transaction. */
    public static Object mono(LockedCall call) {
        ThreadContext caller = ThreadContext.capture();
        return scopeOf(call)
                .flatMap(scope -> ReactiveTransactions.isJoined(call, scope)
                        ? cancellable(call, caller, scope).singleOrEmpty()
                        : untilItsEnd(call, caller, scope));
    }

    /** A cancellation ends the work, because a Flux may be endless. */
    public static Object flux(LockedCall call) {
        ThreadContext caller = ThreadContext.capture();
        return scopeOf(call).flatMapMany(scope -> cancellable(call, caller, scope));
    }

    private static Mono<TransactionScope> scopeOf(LockedCall call) {
        call.fence().warnOfReactive(call);
        call.aroundMethod(method -> ReactiveWork.aroundMethod(method.proceed()));
        return ReactiveTransactions.callerOf(call);
    }

    private static Flux<Object> cancellable(LockedCall call, ThreadContext caller, TransactionScope scope) {
        return Flux.create(sink -> {
            ReactiveCall reactiveCall = new ReactiveCall(call, caller, scope, sink.contextView());
            reactiveCall.run().subscribe(new Relay(sink, () -> {
                reactiveCall.stopWaiting();
                reactiveCall.work.cancel();
            }));
        });
    }

    /** A cancellation ends the wait, but not the work: a Mono cannot tell when cancelled work has stopped. */
    private static Mono<Object> untilItsEnd(LockedCall call, ThreadContext caller, TransactionScope scope) {
        return Mono.create(sink -> {
            ReactiveCall reactiveCall = new ReactiveCall(call, caller, scope, sink.contextView());
            sink.onCancel(() -> {
                reactiveCall.stopWaiting();
                reactiveCall.work.abandon();
            });
            var _ = reactiveCall
                    .run()
                    .singleOrEmpty()
                    .doFinally(signal -> reactiveCall.delivered.complete(null))
                    .subscribe(sink::success, sink::error, sink::success, Context.of(sink.contextView()));
        });
    }

    private Flux<Object> run() {
        return Mono.fromFuture(acquisition, true)
                .flatMap(Mono::justOrEmpty)
                .publishOn(new ReactorWorker(call))
                .filter(locks -> !work.isStopped())
                .flatMapMany(locks -> runUnder(locks).doOnError(call.attempts()::failed))
                .onErrorResume(failure -> release.onErrorComplete().then(Mono.error(failure)))
                .concatWith(release);
    }

    /** A loss cancels the work, which rolls its transaction back.  */
    private Flux<Object> runUnder(HeldLocks acquired) {
        call.attempts().started();
        List<HeldLocks> locks = inner.add(List.of(acquired));
        CallLeases leases = CallLeases.of(locks, call.names());
        leases.all().forEach(lease -> lease.onLost(cause -> work.stop()));
        // An outer call that holds all the locks also takes care of their release.
        boolean isNested = acquired.leases().isEmpty();
        Mono<Void> check = isNested ? Mono.empty() : ReactiveTransactions.checkAfterMethod(call, scope);
        return work.run(caller.call(this::runMethod).doOnTerminate(() -> lastWorker = new ReactorWorker(call)))
                .map(value -> isNested ? value : ResponseBodies.runUnderLock(call, locks, value, delivered))
                .onErrorResume(failure -> check.then(Mono.error(failure)))
                .concatWith(check)
                .concatWith(Mono.fromRunnable(inner::requireHeld))
                .contextWrite(Context.of(SubscriberLeases.class, inner, CallLeases.class, leases));
    }

    private Flux<Object> runMethod() {
        try {
            inner.requireHeld();
            return Flux.from((Publisher<?>) Objects.requireNonNull(call.proceed(), "the result of the method"));
        } catch (Throwable e) {
            return Flux.error(e);
        }
    }

    private void stopWaiting() {
        acquisition.complete(Optional.empty());
    }

    private Mono<Void> startRelease() {
        stopWaiting();
        CompletableFuture<Optional<HeldLocks>> unneeded = inner.close()
                .whenComplete((done, failure) -> ended.complete(null))
                .thenCombine(acquisition, (done, locks) -> locks);
        return Mono.fromFuture(unneeded.thenCompose(ReactiveCall::afterReleaseRequests), true)
                .publishOn(lastWorker)
                .doOnNext(locks -> locks.ifPresent(HeldLocks::release))
                .then();
    }

    private static CompletableFuture<Optional<HeldLocks>> afterReleaseRequests(Optional<HeldLocks> locks) {
        return HeldLocks.endOf(locks.stream().flatMap(HeldLocks::sendReleases)).thenApply(answered -> locks);
    }
}
