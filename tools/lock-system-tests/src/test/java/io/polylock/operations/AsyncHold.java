// SPDX-License-Identifier: Apache-2.0
package io.polylock.operations;

import io.polylock.DistributedLock;
import io.polylock.Lease;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;

/** A lease that {@code callAsync} acquires and releases, for a thread that works in between. Its waits ignore interrupts. */
public final class AsyncHold {

    private static final Duration LIMIT = Duration.ofMinutes(1);

    private final CompletableFuture<Lease> granted = new CompletableFuture<>();
    private final CompletableFuture<Boolean> work = new CompletableFuture<>();
    private final CompletableFuture<Boolean> call;

    /** Starts the call. */
    public AsyncHold(DistributedLock lock, Duration wait) {
        call = lock.callAsync(wait, lease -> {
            granted.complete(lease);
            return work;
        });
        Future<?> _ = call.exceptionally(granted::completeExceptionally);
    }

    /** Waits for the lease, and fails as {@code acquire} does. */
    public Lease lease() {
        return await(granted);
    }

    /** Ends the work and waits for the release. Throws as {@link Lease#close} does. */
    public void close() {
        work.complete(true);
        await(call);
    }

    /** Waits for a future of the manager, and throws its exception. */
    public static <T> T await(CompletableFuture<T> future) {
        try {
            return future.copy().orTimeout(LIMIT.toSeconds(), TimeUnit.SECONDS).join();
        } catch (CompletionException e) {
            throw e.getCause() instanceof RuntimeException failure ? failure : e;
        }
    }
}
