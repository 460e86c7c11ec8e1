// SPDX-License-Identifier: Apache-2.0
package io.polylock.engine.internal.lease;

import io.polylock.ReleaseOutcome;
import io.polylock.engine.internal.concurrent.Interrupts;
import io.polylock.engine.internal.context.EngineContext;
import io.polylock.engine.internal.request.RequestSender;
import io.polylock.engine.internal.support.Futures;
import io.polylock.spi.Ownership;
import io.polylock.spi.ResendingClient;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/**
 * One attempt to free the lock of an ended lease in the store. It waits for the {@link RequestPermit}, sends the release, and
 * records the outcome in the {@link ReleaseState}. If the permit or the answer does not come in time, the outcome is unknown, and an
 * undo repeats the release in the background.
 */
final class StoreRelease {

    private final ActiveLease lease;
    private final LeaseState state;
    private final EngineContext context;
    private final ActiveLease.Releaser releaser;
    private final RequestSender sender;

    StoreRelease(ActiveLease lease, ActiveLease.Releaser releaser, RequestSender sender) {
        this.lease = lease;
        this.state = lease.state();
        this.context = lease.context();
        this.releaser = releaser;
        this.sender = sender;
    }

    /** Starts the release. If an earlier one has a clear outcome, it returns that and sends nothing. */
    CompletableFuture<ReleaseOutcome> start() {
        return unlessOutcomeIsKnown(this::takePermitAndSend);
    }

    private CompletableFuture<ReleaseOutcome> takePermitAndSend() {
        if (lease.requestPermit().tryTake()) {
            return sendWithPermit();
        }
        return sender.call(lease.slot(), () -> lease.requestPermit().take(context.answerWithin()))
                .thenCompose(hasPermit ->
                        hasPermit ? sendWithPermit() : CompletableFuture.completedFuture(continueInBackground()));
    }

    /** Another release may have ended while this one waited for the permit, so the outcome is checked again. */
    private CompletableFuture<ReleaseOutcome> sendWithPermit() {
        return Futures.orFailed(() -> unlessOutcomeIsKnown(this::send))
                .whenComplete((_, _) -> lease.requestPermit().giveBack());
    }

    private CompletableFuture<ReleaseOutcome> unlessOutcomeIsKnown(
            Supplier<CompletableFuture<ReleaseOutcome>> release) {
        return lease.releaseState()
                .knownOutcome()
                .map(CompletableFuture::completedFuture)
                .orElseGet(release);
    }

    private CompletableFuture<ReleaseOutcome> send() {
        boolean isValid = state.lossCause().isEmpty() && state.time().remainingNanos() > 0;
        // If the client sends the request twice, the first one frees the lock and the second one does not find it. The
        // answer "not held" for a valid lease is then no proof of a loss.
        boolean mayBeSecondAnswer =
                isValid && context.feature(ResendingClient.class).isPresent();
        return Futures.orFailed(() ->
                        Interrupts.defer(() -> releaser.release(lease, sender)).orElseThrow())
                .handle((found, failure) -> {
                    if (failure != null) {
                        return failed(Futures.withoutWrapper(failure));
                    }
                    if (found != Ownership.HELD && mayBeSecondAnswer) {
                        return lease.releaseState().unanswered().orElse(ReleaseOutcome.UNKNOWN);
                    }
                    context.warnings().answered();
                    return lease.releaseState().answered(found);
                });
    }

    private ReleaseOutcome failed(Throwable failure) {
        ReleaseOutcome outcome = continueInBackground();
        String message =
                "releasing lock '" + lease.slot().lockName() + "' got no answer; it is repeated in the background";
        context.warnings().failed("release", message, failure);
        return outcome;
    }

    private ReleaseOutcome continueInBackground() {
        Optional<ReleaseOutcome> known = lease.releaseState().unanswered();
        if (known.isEmpty()) {
            context.undoQueue().addGrant(lease.slot(), lease.request());
        }
        return known.orElse(ReleaseOutcome.UNKNOWN);
    }
}
