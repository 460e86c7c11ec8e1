// SPDX-License-Identifier: Apache-2.0
package io.polylock.jdbc.internal.operation;

import io.polylock.engine.internal.support.BestEffort;
import io.polylock.engine.internal.support.SafeLog;
import io.polylock.jdbc.internal.driver.SqlAction;
import io.polylock.spi.support.BackendThreads;
import java.lang.System.Logger.Level;
import java.util.concurrent.CompletableFuture;

/**
 * Cancels a statement whose time is over. A server process that waits for a lock or for a standby does not
 * notice that its connection is closed, and would continue to wait.
 */
public final class Cancellation {

    private Cancellation() {}

    /**
     * Sends the cancel request of a driver on a new thread, also while the backend closes.
     *
     * @return completes when the server has received the request or could not be reached
     */
    public static CompletableFuture<Boolean> start(BackendThreads threads, SqlAction request) {
        CompletableFuture<Boolean> isSent = new CompletableFuture<>();
        Runnable send = () -> isSent.complete(BestEffort.run("an abandoned statement was not cancelled", request::run));
        if (!threads.tryCleanUp("cancel", send)) {
            SafeLog.log(Level.DEBUG, "no thread could cancel a statement");
            isSent.complete(false);
        }
        return isSent;
    }
}
