// SPDX-License-Identifier: Apache-2.0
package io.polylock.internal.lease;

import io.polylock.ReleaseOutcome;
import io.polylock.internal.common.Slot;
import io.polylock.internal.support.Futures;
import io.polylock.internal.support.SafeLog;
import io.polylock.spi.LockClock;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;

/**
 * Releases leases without blocking the caller. It has its own limiter, so that releases never wait behind acquire requests.
 * Thread-safe.
 *
 * @param limiter its threads must not drop a task when the manager closes, because a future would never complete
 */
public record AsyncReleases(
        RequestSender sender, ServerLimiters limiter, LockClock.Workers workers, Duration answerWithin) {

    /**
     * Starts a release on a thread of the manager.
     *
     * @return completes on any thread; with an unknown outcome if the release has not started within the time limit of a request, or not
     *     ended within three, and it then continues
     */
    CompletableFuture<ReleaseOutcome> start(
            Slot slot, Function<RequestSender, CompletableFuture<ReleaseOutcome>> release) {
        CompletableFuture<ReleaseOutcome> outcome = new CompletableFuture<>();
        AtomicBoolean started = new AtomicBoolean();
        Runnable giveUp = () -> outcome.complete(ReleaseOutcome.UNKNOWN);
        unlessDone(outcome, answerWithin, () -> {
            if (started.get()) {
                unlessDone(outcome, answerWithin.multipliedBy(2), giveUp);
            } else {
                giveUp.run();
            }
        });
        limiter.execute(slot, () -> {
            started.set(true);
            return Futures.started(() -> release.apply(sender))
                    .exceptionally(failure -> ReleaseOutcome.UNKNOWN)
                    .thenAccept(outcome::complete);
        });
        return outcome;
    }

    private void unlessDone(CompletableFuture<?> outcome, Duration delay, Runnable action) {
        try {
            LockClock.Scheduled timer = workers.after(delay, action);
            CompletableFuture<?> unused = outcome.whenComplete((value, failure) -> timer.cancel());
        } catch (RuntimeException | Error noThread) {
            SafeLog.log(Level.DEBUG, () -> "a release continues without its timer", noThread);
        }
    }
}
