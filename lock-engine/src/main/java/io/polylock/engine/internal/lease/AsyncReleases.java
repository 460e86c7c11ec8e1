// SPDX-License-Identifier: Apache-2.0
package io.polylock.engine.internal.lease;

import io.polylock.ReleaseOutcome;
import io.polylock.engine.internal.context.CallLane;
import io.polylock.engine.internal.context.EngineContext;
import io.polylock.engine.internal.request.RequestSender;
import io.polylock.engine.internal.support.BestEffort;
import io.polylock.engine.internal.support.Futures;
import io.polylock.engine.internal.support.QueueOrder.Age;
import io.polylock.spi.LockClock;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;

/** Releases leases without blocking the caller. Thread-safe. */
final class AsyncReleases {

    private AsyncReleases() {}

    /**
     * Ends a lease, and starts its release on a thread of the manager.
     *
     * @return completes on any thread; with an unknown outcome if the release has not started within the timeout of a request, or not
     *     ended within three, and it then continues
     */
    static CompletableFuture<ReleaseOutcome> start(
            ActiveLease lease, Function<RequestSender, CompletableFuture<ReleaseOutcome>> release) {
        EngineContext context = lease.context();
        if (!context.virtualCallers().mustHandOff()) {
            CallLane lane = context.asyncLane();
            return start(
                    lease,
                    () -> release.apply(lane.sender()),
                    task -> lane.releaseLimiter().execute(lease.slot(), task));
        }
        lease.state().end();
        CallLane lane = context.virtualLane();
        return context.virtualCallers()
                .start(() -> start(lease, () -> release.apply(lane.sender()), task -> {
                    if (!lane.releaseLimiter().tryExecuteHere(lease.slot(), () -> Age.FRESH, task)) {
                        lane.releaseLimiter().execute(lease.slot(), task);
                    }
                }));
    }

    private static CompletableFuture<ReleaseOutcome> start(
            ActiveLease lease,
            Supplier<CompletableFuture<ReleaseOutcome>> release,
            Consumer<Supplier<CompletableFuture<?>>> limiter) {
        lease.end();
        EngineContext context = lease.context();
        CompletableFuture<ReleaseOutcome> outcome = new CompletableFuture<>();
        AtomicBoolean started = new AtomicBoolean();
        Runnable giveUp = () -> outcome.complete(ReleaseOutcome.UNKNOWN);
        unlessDone(outcome, context.workers(), context.answerWithin(), () -> {
            if (started.get()) {
                unlessDone(outcome, context.workers(), context.answerWithin().multipliedBy(2), giveUp);
            } else {
                giveUp.run();
            }
        });
        limiter.accept(() -> {
            started.set(true);
            return Futures.orFailed(release)
                    .handle((answer, failure) -> outcome.complete(failure == null ? answer : ReleaseOutcome.UNKNOWN));
        });
        return outcome;
    }

    private static void unlessDone(
            CompletableFuture<?> outcome, LockClock.Workers workers, Duration delay, Runnable action) {
        BestEffort.isolate(Level.DEBUG, "a release continues without its timer", () -> {
            LockClock.Scheduled timer = workers.after(delay, action);
            CompletableFuture<?> _ = outcome.whenComplete((_, _) -> timer.cancel());
        });
    }
}
