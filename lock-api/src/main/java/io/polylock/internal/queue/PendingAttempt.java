// SPDX-License-Identifier: Apache-2.0
package io.polylock.internal.queue;

import java.util.concurrent.CompletableFuture;

/**
 * An attempt to acquire a lock whose answer may not have arrived yet.
 *
 * @param answer completes when it has, on any thread
 * @param finish turns the answer into a lease or an undo; must be called once afterwards
 */
public record PendingAttempt(CompletableFuture<?> answer, Finish finish) {

    /** The rest of an attempt. */
    public interface Finish {
        AttemptResult run() throws InterruptedException;
    }

    public AttemptResult result() throws InterruptedException {
        return finish.run();
    }
}
