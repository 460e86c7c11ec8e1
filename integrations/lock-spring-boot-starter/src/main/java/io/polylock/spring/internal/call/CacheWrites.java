// SPDX-License-Identifier: Apache-2.0
package io.polylock.spring.internal.call;

import io.polylock.spring.Locked;
import io.polylock.spring.internal.support.LockThreads;
import io.polylock.spring.internal.support.OneTimeWarnings;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import reactor.core.scheduler.Schedulers;

/**
 * The writes to caches that are on their way. A release waits for all of them, because a {@link Locked} method may have written on
 * any thread. Thread-safe.
 */
final class CacheWrites {

    private static final Set<CompletableFuture<?>> PENDING = ConcurrentHashMap.newKeySet();

    private CacheWrites() {}

    /** A write that fails or exceeds the limit only causes a warning, because the application does not see that either. */
    @SuppressWarnings("CollectionUndefinedEquality") // A future equals only itself.
    static void add(CompletableFuture<?> write, Duration limit, OneTimeWarnings warnings) {
        CompletableFuture<?> end = LockThreads.endWithin(write, limit).thenRun(() -> {
            if (!write.isDone() || write.isCompletedExceptionally()) {
                warnings.warn("A write to the Redis cache failed or took longer than polylock.answer-within, so a"
                        + " @Locked method may read a stale entry: check Redis, or do not cache what a lock protects");
            }
        });
        PENDING.add(end);
        var _ = end.thenRun(() -> PENDING.remove(end));
        // A later read or immediate eviction of the method would overtake the write. Background writes imply Reactor.
        if (ThreadLeases.holdsLocks() && !needCurrentThread() && !Schedulers.isInNonBlockingThread()) {
            end.join();
        }
    }

    static boolean arePending() {
        return !PENDING.isEmpty();
    }

    /** A thread of Lettuce must not wait, because it may be the one that sends the writes. */
    static boolean needCurrentThread() {
        return arePending() && Thread.currentThread().getName().startsWith("lettuce-");
    }

    /** Waits for the writes that have begun, each of which has a limit. */
    static void await() {
        if (arePending()) {
            CompletableFuture.allOf(PENDING.toArray(CompletableFuture<?>[]::new))
                    .join();
        }
    }
}
