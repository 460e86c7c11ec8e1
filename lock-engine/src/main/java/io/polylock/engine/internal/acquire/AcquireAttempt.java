// SPDX-License-Identifier: Apache-2.0
package io.polylock.engine.internal.acquire;

import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.engine.internal.common.Durations;
import io.polylock.engine.internal.common.LockOptions;
import io.polylock.engine.internal.common.Slot;
import io.polylock.engine.internal.concurrent.Interrupts;
import io.polylock.engine.internal.context.EngineContext;
import io.polylock.engine.internal.lease.ActiveLease;
import io.polylock.engine.internal.lease.Grant;
import io.polylock.engine.internal.lease.Validity;
import io.polylock.engine.internal.lifecycle.LeaseFactory;
import io.polylock.engine.internal.queue.AttemptContext;
import io.polylock.engine.internal.queue.AttemptResult;
import io.polylock.engine.internal.queue.AttemptResult.Obstacle;
import io.polylock.engine.internal.request.RequestSender;
import io.polylock.engine.internal.request.Store;
import io.polylock.engine.internal.support.Futures;
import io.polylock.spi.Acquisition;
import io.polylock.spi.LockName;
import io.polylock.spi.LockRequest;
import io.polylock.spi.OwnerToken;
import io.polylock.spi.ReadLeases;
import io.polylock.spi.ReleaseSignals;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/**
 * Sends one acquire request and turns the answer into a lease, a contended result or a failure. Each request has its
 * own owner token, so that a late request or undo cannot affect another one. Thread-safe.
 */
public final class AcquireAttempt {

    private final EngineContext context;
    private final LeaseFactory leaseFactory;
    private final ActiveLease.Releaser releaser;
    private final FirstConnection firstConnection;
    private final String label;

    public AcquireAttempt(
            EngineContext context,
            LeaseFactory leaseFactory,
            ActiveLease.Releaser releaser,
            FirstConnection firstConnection,
            String label) {
        this.context = context;
        this.leaseFactory = leaseFactory;
        this.releaser = releaser;
        this.firstConnection = firstConnection;
        this.label = label;
    }

    /** Sends the request. Its timeout is shortened to the TTL if that is less. */
    public PendingStep<AttemptResult> start(
            RequestSender sender, Slot slot, LockOptions options, Duration timeLimit, AttemptContext attemptContext) {
        Duration ttl = options.requestTtl();
        LockRequest request = new LockRequest(
                        slot.storedName(), OwnerToken.random(), label, ttl, Durations.min(timeLimit, ttl))
                .withMode(slot.mode());
        Obstacle obstacle = obstacle(slot);
        Validity validity = Validity.startingNow(context.clock(), ttl, context.settings());
        CompletableFuture<Acquisition> answer = sender.tryAcquire(slot, request);
        Function<OptionalLong, AttemptResult> toLease = token -> leaseFactory.create(
                new Grant(slot, request, token, validity), options, attemptContext, releaser, sender);
        return new PendingStep<>(answer, () -> finish(slot, request, validity.startNanos(), answer, obstacle, toLease));
    }

    /**
     * Returns the likely holder in case the next request finds the lock taken. It is read before the request is sent, because an undo
     * that ends meanwhile may reach the store after that request.
     */
    public Obstacle obstacle(Slot slot) {
        return context.undoQueue().mayHold(slot) ? Obstacle.OWN_REQUEST : Obstacle.OTHER_OWNER;
    }

    private AttemptResult finish(
            Slot slot,
            LockRequest request,
            long sentNanos,
            CompletableFuture<Acquisition> answer,
            Obstacle obstacle,
            Function<OptionalLong, AttemptResult> toLease)
            throws InterruptedException {
        LockName name = slot.lockName();
        Acquisition acquisition;
        try {
            acquisition = Futures.resultOf(answer);
        } catch (RuntimeException e) {
            LockBackendException failure = Store.failureOf(e, Outcome.UNKNOWN, "the request for lock '" + name + "'");
            firstConnection.requestFailed(failure, context.nanoTime() - sentNanos, request.answerWithin());
            return failed(slot, request, failure);
        } catch (Error e) {
            context.undoQueue().addAttempt(slot, request);
            throw e;
        }
        if (acquisition instanceof Acquisition.Granted || obstacle != Obstacle.OWN_REQUEST) {
            firstConnection.answered();
        }
        return switch (acquisition) {
            case Acquisition.Granted(var fencingToken) -> {
                if (Thread.currentThread().isInterrupted()) {
                    var _ = leaseFactory.releaseOrUndo(context.blockingSender(), slot, request);
                    Interrupts.check("during the request for", name);
                }
                yield toLease.apply(fencingToken);
            }
            case Acquisition.Contended(var freeIn) -> {
                Interrupts.check("during the request for", name);
                yield new AttemptResult.Contended(freeIn, obstacleAfterAnswer(slot, freeIn, obstacle));
            }
        };
    }

    private Obstacle obstacleAfterAnswer(Slot slot, Optional<Duration> freeIn, Obstacle expected) {
        boolean isForeign = context.feature(ReleaseSignals.class)
                .filter(signals -> signals.hasForeignHolder(slot.storedName()))
                .isPresent();
        if (slot.isRead() && freeIn.equals(Optional.of(ReadLeases.RETRY_WHEN_FULL))) {
            return Obstacle.READER_LIMIT;
        }
        return isForeign && expected == Obstacle.OTHER_OWNER ? Obstacle.FOREIGN_OWNER : expected;
    }

    private AttemptResult failed(Slot slot, LockRequest request, LockBackendException failure)
            throws InterruptedException {
        if (context.store().mayHaveBeenApplied(failure)) {
            context.undoQueue().addAttempt(slot, request);
        }
        Interrupts.checkAfter(failure, slot.lockName());
        return new AttemptResult.Failed(failure);
    }
}
