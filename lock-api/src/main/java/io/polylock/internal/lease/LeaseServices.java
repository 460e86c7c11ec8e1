// SPDX-License-Identifier: Apache-2.0
package io.polylock.internal.lease;

import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.internal.concurrent.SharedTimer;
import io.polylock.internal.event.EventPublisher;
import io.polylock.internal.support.WarningLog;
import io.polylock.spi.LockClock;
import io.polylock.spi.ResendingClient;
import java.time.Duration;
import java.util.concurrent.Executor;

/**
 * The services that the leases of a manager share. There is one such object for each manager.
 *
 * @param callbackPool runs the loss actions of the application
 * @param futureCompleter completes the futures of the application
 * @param sender sends requests on the calling thread
 * @param answerWithin the time limit of a request
 */
public record LeaseServices(
        LockClock clock,
        SharedTimer sharedTimer,
        Executor callbackPool,
        Executor futureCompleter,
        EventPublisher eventPublisher,
        WarningLog warnings,
        UndoQueue undoQueue,
        RequestSender sender,
        AsyncReleases asyncReleases,
        Duration answerWithin) {

    /** Returns whether the client of the store may send a request twice, so that the second release does not find the lease. */
    boolean mayResend() {
        return sender.store().backend().feature(ResendingClient.class).isPresent();
    }

    /** A client that sends requests again may report the failure of the second one after the first one was applied. */
    public boolean mayHaveBeenApplied(Throwable failure) {
        boolean isKnown = failure instanceof LockBackendException known && known.outcome() != Outcome.UNKNOWN;
        return !isKnown
                || !sender.store()
                        .backend()
                        .feature(ResendingClient.class)
                        .map(ResendingClient::outcomeCoversAllCopies)
                        .orElse(true);
    }
}
