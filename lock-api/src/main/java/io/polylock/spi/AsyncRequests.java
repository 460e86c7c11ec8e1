// SPDX-License-Identifier: Apache-2.0
package io.polylock.spi;

import java.util.concurrent.CompletionStage;

/**
 * Sends requests without a thread that waits for the answer. The manager uses it for {@code acquireAsync}, {@code callAsync},
 * {@code acquireAll}, the calls of virtual threads, waits for permits and undos. Without this feature, each of their requests occupies one of a few threads. Thread-safe.
 *
 * <p>Each method sends the same request as the operation of the same name, and never blocks, not even for a connection. Its stage
 * completes within {@link LockRequest#answerWithin()}: with the answer, or with the exception that the operation would throw, which may
 * be the cause of a {@link java.util.concurrent.CompletionException}. It may complete on any thread. The manager does not block that
 * thread, runs no code of the application on it, and never cancels the stage.
 *
 * <p>No thread waits for the answer, so the backend needs a timer that fails each stage at the timeout of its own
 * request. Hundreds of requests can be in flight, and they must leave room for renewals and releases (ARQ-7).
 */
public non-sealed interface AsyncRequests extends BackendFeature {

    /**
     * Returns the backend whose operations these methods perform. The manager uses the feature only if that is the very object with
     * which it was opened, so that it does not bypass a wrapper which passes on the features of another backend.
     */
    LockBackend backend();

    /**
     * Sends {@link LockBackend#tryAcquire}.
     *
     * @param request the lock and its new owner
     * @return the answer
     */
    CompletionStage<Acquisition> tryAcquire(LockRequest request);

    /**
     * Sends {@link LockBackend#release}.
     *
     * @param request the lock and its owner
     * @return the answer
     */
    CompletionStage<Ownership> release(LockRequest request);
}
