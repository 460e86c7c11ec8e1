// SPDX-License-Identifier: Apache-2.0
package io.polylock.internal.lease;

import io.polylock.internal.common.Slot;
import io.polylock.internal.support.Futures;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockRequest;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * Sends the undos of one server with one thread. If the backend does not block, several are in flight: a failover leaves whole batches
 * unknown, and a busy store would need many seconds to release them one after the other. Thread-safe.
 */
final class UndoSender {

    /** Few, because renewals and releases may wait in the same queue of the backend. */
    private static final int MOST_IN_FLIGHT = 16;

    private final Executor thread;
    private final RequestSender sender;
    private final RequestLimiter limiter;

    UndoSender(LockBackend backend, Executor thread) {
        this.thread = thread;
        this.sender = RequestSender.nonBlockingIfPossible(backend, thread);
        int places = sender.blocks() ? 1 : MOST_IN_FLIGHT;
        this.limiter = new RequestLimiter(thread, () -> places);
    }

    /** Starts an undo on the thread when there is room. It keeps its place until its future is complete. */
    void execute(Supplier<CompletableFuture<?>> undo) {
        limiter.execute(undo);
    }

    /** Runs one of the actions on the thread, because a thread of the backend must not run code of the application. */
    CompletableFuture<?> release(Slot slot, LockRequest request, Runnable answered, Consumer<Throwable> failed) {
        return sender.release(slot, request)
                .whenCompleteAsync(
                        (answer, failure) -> {
                            if (failure == null) {
                                answered.run();
                            } else {
                                failed.accept(Futures.withoutWrapper(failure));
                            }
                        },
                        thread);
    }
}
