// SPDX-License-Identifier: Apache-2.0
package io.polylock.redisson.internal.execution;

import io.polylock.LockBackendException;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/** The state of a request that may need several round trips. It lets one thread serve many requests, each as its answers arrive. */
sealed interface ScriptProgress {

    record Done(Object reply) implements ScriptProgress {}

    /**
     * A request that was sent.
     *
     * @param next waits for the answer until the deadline of the request and handles it; throws if the request has failed
     */
    record Waiting(CompletableFuture<?> answer, Supplier<ScriptProgress> next) implements ScriptProgress {}

    /** A request that was not sent. */
    static Waiting failing(LockBackendException refusal) {
        return new Waiting(CompletableFuture.completedFuture(refusal), () -> {
            throw refusal;
        });
    }

    /** Takes all remaining steps, and returns the reply. */
    default Object finish() {
        ScriptProgress progress = this;
        while (progress instanceof Waiting waiting) {
            progress = waiting.next.get();
        }
        return ((Done) progress).reply;
    }
}
