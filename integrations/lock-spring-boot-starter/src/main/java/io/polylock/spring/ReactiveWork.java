// SPDX-License-Identifier: Apache-2.0
package io.polylock.spring;

import io.polylock.LockMode;
import io.polylock.spring.ReactiveCommits.Phase;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.reactivestreams.Publisher;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.util.context.Context;

/**
 * The work of one reactive call: the result of the method, and the advice around it. A cancellation reaches it only while that result is
 * running, so that a commit that has begun is seen to its end. Thread-safe.
 */
final class ReactiveWork {

    /** The time in which the callbacks of a cancelled transaction let its commit or rollback begin. */
    private static final Duration START_OF_COMPLETION = Duration.ofSeconds(1);

    private static final Duration POLL = Duration.ofMillis(2);

    private enum MethodState {
        NOT_STARTED,
        IN_TRANSACTION,
        WITHOUT_TRANSACTION,
        ENDED
    }

    private final LockedCall call;
    private final TransactionScope caller;
    private final CompletableFuture<Void> cancellation = new CompletableFuture<>();
    private MethodState method = MethodState.NOT_STARTED;
    private boolean stopped;

    ReactiveWork(LockedCall call, TransactionScope caller) {
        this.call = call;
        this.caller = caller;
    }

    /** Ends when the work has ended, including the transactions that a cancellation or a failure has left behind. */
    Flux<Object> run(Flux<Object> work) {
        long first = ReactiveCommits.next();
        return work.takeUntilOther(Mono.fromFuture(cancellation, true))
                .onErrorResume(failure -> afterCommits(first, Duration.ZERO).then(Mono.error(failure)))
                .concatWith(Mono.defer(
                        () -> cancellation.isDone() ? afterCommits(first, START_OF_COMPLETION) : Mono.empty()))
                .contextWrite(Context.of(ReactiveWork.class, this));
    }

    /** Waits for the transactions that have begun during the work, except those that start no commit or rollback within the delay. */
    private Mono<Object> afterCommits(long first, Duration delay) {
        long end = ReactiveCommits.next();
        Duration ttl = Collections.max(
                call.locks().values().stream().map(LockSettings::ttl).toList());
        return Flux.range(0, Integer.MAX_VALUE)
                // Emits a value when the wait is over.
                .concatMap(polls -> {
                    Duration waited = POLL.multipliedBy(polls);
                    List<Phase> open = ReactiveCommits.phasesOf(first, end);
                    if (waited.compareTo(delay) < 0 ? open.isEmpty() : !open.contains(Phase.COMPLETING)) {
                        return Mono.just(polls);
                    } else if (waited.compareTo(ttl.plus(delay)) < 0) {
                        return Mono.fromFuture(LockThreads.endWithin(new CompletableFuture<>(), POLL));
                    }
                    call.warnOfEarlyRelease(
                            "a reactive transaction that it may have begun has not ended within the TTL",
                            "put @Transactional on the locked method, or raise its ttl");
                    return Mono.just(polls);
                })
                .next()
                .then(Mono.empty());
    }

    /** The subscriber has cancelled. */
    void cancel() {
        if (stop() == MethodState.WITHOUT_TRANSACTION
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
        if (met != MethodState.ENDED) {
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
