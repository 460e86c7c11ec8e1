// SPDX-License-Identifier: Apache-2.0
package io.polylock.spring.internal.reactive;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.polylock.spring.internal.call.LockedCall;
import io.polylock.spring.internal.method.LockSettings;
import io.polylock.spring.internal.support.LockThreads;
import io.polylock.spring.internal.transaction.ReactiveCommits;
import io.polylock.spring.internal.transaction.TransactionScope;
import java.time.Duration;
import java.util.Collections;
import java.util.ConcurrentModificationException;
import java.util.Map;
import java.util.Set;
import java.util.WeakHashMap;
import java.util.concurrent.CompletableFuture;
import org.springframework.transaction.reactive.TransactionContext;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.util.context.Context;

/**
 * The reactive transactions that the work of one call begins. Their commit or rollback continues after a cancellation, as by a timeout
 * in the method, and sends no signal at its end. Thread-safe.
 */
final class InnerTransactions {

    /** The time in which the callbacks of a cancelled transaction let its commit or rollback begin. */
    private static final Duration START_OF_COMPLETION = Duration.ofSeconds(1);

    private static final Duration POLL = Duration.ofMillis(2);

    private final LockedCall call;
    /** The resources that each context had before the work. Weak, because an endless work has ever more contexts. */
    @GuardedBy("this")
    private final Map<Object, Set<Object>> contexts = new WeakHashMap<>();

    private volatile boolean sharedWithCaller;

    InnerTransactions(LockedCall call) {
        this.call = call;
    }

    /** Spring adds a {@link TransactionContext} to the context of the subscriber before it begins a transaction. */
    Context watch(Context context) {
        if (!ReactiveTransactions.ARE_AVAILABLE) {
            return context;
        }
        sharedWithCaller = context.hasKey(TransactionContext.class);
        return new WatchedContext(context, this::add);
    }

    private void add(Object value) {
        if (value instanceof TransactionContext) {
            synchronized (this) {
                contexts.computeIfAbsent(value, context -> scopeOf(context).resources());
            }
        }
    }

    private static TransactionScope scopeOf(Object context) {
        try {
            return ReactiveTransactions.Spring.scopeOf((TransactionContext) context);
        } catch (ConcurrentModificationException e) {
            // Spring is just changing the context, so its transaction counts as open.
            return new TransactionScope(TransactionScope.Kind.TRANSACTION, Set.of(context), Set.of());
        }
    }

    synchronized boolean isEmpty() {
        return contexts.isEmpty();
    }

    synchronized boolean areOpen() {
        return contexts.entrySet().stream()
                .anyMatch(each -> scopeOf(each.getKey()).hasTransactionBeside(each.getValue()));
    }

    /** Returns true if a transaction is open that Spring cannot complete any more once the scope of the caller has ended. */
    boolean dependOnCaller() {
        return sharedWithCaller && areOpen();
    }

    /** Completes when the transactions have ended, except one that Spring has left open without a commit or rollback. */
    Mono<Object> end() {
        return Mono.defer(() -> areOpen()
                ? Flux.range(0, Integer.MAX_VALUE)
                        .concatMap(polls -> isOver(POLL.multipliedBy(polls)) ? Mono.just(polls) : pause())
                        .next()
                        .then(Mono.empty())
                : Mono.empty());
    }

    private static Mono<Void> pause() {
        return Mono.fromFuture(LockThreads.endWithin(new CompletableFuture<>(), POLL));
    }

    private boolean isOver(Duration waited) {
        if (!areOpen()) {
            return true;
        }
        Duration ttl = Collections.max(
                call.locks().values().stream().map(LockSettings::ttl).toList());
        if (waited.compareTo(START_OF_COMPLETION) < 0 || (ReactiveCommits.areRunning() && waited.compareTo(ttl) < 0)) {
            return false;
        }
        call.warnOfEarlyRelease(
                "a reactive transaction that it has begun is still open after its result has ended",
                "let the result end after the transaction, or put @Transactional on the locked method");
        return true;
    }
}
