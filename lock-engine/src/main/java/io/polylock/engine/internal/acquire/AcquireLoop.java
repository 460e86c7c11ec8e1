// SPDX-License-Identifier: Apache-2.0
package io.polylock.engine.internal.acquire;

import io.polylock.engine.internal.common.Durations;
import io.polylock.engine.internal.common.Slot;
import io.polylock.engine.internal.concurrent.Interrupts;
import io.polylock.engine.internal.context.EngineContext;
import io.polylock.engine.internal.event.EventPublisher;
import io.polylock.engine.internal.lease.LeaseHandle;
import io.polylock.engine.internal.queue.AttemptContext;
import io.polylock.engine.internal.queue.AttemptResult;
import io.polylock.engine.internal.queue.QueueSubscriber;
import io.polylock.engine.internal.queue.WaitQueue;
import io.polylock.engine.internal.queue.WaitQueues;
import io.polylock.engine.internal.queue.WaitStep;
import io.polylock.engine.internal.queue.Waiter;
import io.polylock.engine.internal.request.RequestSender;
import io.polylock.engine.internal.support.BestEffort;
import io.polylock.internal.Checks;
import io.polylock.spi.Holder;
import io.polylock.spi.Inspection;
import io.polylock.spi.LockRequest;
import io.polylock.spi.OwnerToken;
import io.polylock.spi.ReadLeases;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * Waits for a lock on behalf of one call: asks the queue of the lock for the next step, carries it out and reports its
 * result, until the call has a lease or its time is over. Used by one thread at a time.
 */
public final class AcquireLoop implements AcquireSteps {

    private final CallContext calls;
    private final EngineContext context;
    private final WaitQueues waitQueues;
    private final RequestSender sender;
    private final EventPublisher events;
    private final Waiter waiter;
    private Optional<PendingStep<Optional<LeaseHandle>>> pending = Optional.empty();
    private boolean hasAsked;
    private boolean hasMetOtherOwner;
    private boolean mayOvertakeUndo;
    private boolean contendedPublished;

    /** @param events receives the event about a contended lock */
    public AcquireLoop(CallContext calls, RequestSender sender, EventPublisher events, Waiter waiter) {
        this.calls = calls;
        this.context = calls.engine();
        this.waitQueues = calls.waitQueues(waiter.name());
        this.sender = sender;
        this.events = events;
        this.waiter = waiter;
    }

    @Override
    public void join() {
        waitQueues.join(waiter);
    }

    @Override
    public Progress runUntilPause() throws InterruptedException {
        while (true) {
            if (pending.isPresent()) {
                PendingStep<Optional<LeaseHandle>> step = pending.get();
                if (!step.answer().isDone()) {
                    return new Progress.Pending(step.answer());
                }
                pending = Optional.empty();
                Optional<LeaseHandle> lease = step.rest().run();
                if (lease.isPresent()) {
                    return new Progress.Done(lease.get());
                }
                continue;
            }
            calls.lifecycle().requireOpen();
            Interrupts.check("while waiting for", waiter.name());
            switch (waitQueues.nextStep(waiter)) {
                case WaitStep.Ask(var attempt) -> ask(attempt);
                case WaitStep.Subscribe(var queue) ->
                    new QueueSubscriber(context, waitQueues, waiter.slot(), queue).start();
                case WaitStep.Inspect(var queue) -> send("reading the holder", () -> inspect(queue));
                case WaitStep.Pause(var nanos) -> {
                    if (!hasAsked) {
                        // The lock is held by this manager, or other calls are first in the queue.
                        publishContended(Optional.empty());
                    }
                    return new Progress.Paused(Duration.ofNanos(nanos));
                }
                case WaitStep.TakeLease(var handedOver) -> {
                    return new Progress.Done(handedOver);
                }
                case WaitStep.TimeOut _ -> throw waitQueues.timeoutException(waiter);
            }
        }
    }

    @Override
    public Optional<Slot> nextSlot() {
        return Optional.of(waiter.slot());
    }

    @Override
    public Optional<RuntimeException> timeOut() {
        return waitQueues.mayTimeOut(waiter) ? Optional.of(waitQueues.timeoutException(waiter)) : Optional.empty();
    }

    @Override
    public Optional<LeaseHandle> leave() {
        return waitQueues.leave(waiter);
    }

    private void ask(AttemptContext attemptContext) {
        Duration timeLimit = hasAsked
                ? timeLimit()
                : Durations.max(timeLimit(), waiter.origin().leastFirstTimeLimit());
        mayOvertakeUndo = hasAsked && !hasMetOtherOwner && context.undoQueue().isPending(waiter.slot());
        hasAsked = true;
        long start = context.nanoTime();
        PendingStep<AttemptResult> attempt =
                calls.attempt().start(sender, waiter.slot(), waiter.options(), timeLimit, attemptContext);
        pending = Optional.of(new PendingStep<>(
                attempt.answer(), () -> answered(withObstacle(attempt.rest().run()), timeLimit, start)));
    }

    /** If a call has had only failures, the holder may be one of its own requests, however short their timeouts were. */
    private AttemptResult withObstacle(AttemptResult result) {
        return mayOvertakeUndo && result instanceof AttemptResult.Contended contended
                ? new AttemptResult.Contended(contended.freeIn(), AttemptResult.Obstacle.OWN_REQUEST)
                : result;
    }

    /** Starts a request that yields no lease. Its failure is logged, and the wait goes on. */
    private void send(String what, BestEffort.Step request) {
        String failure = what + " of lock '" + waiter.name() + "' failed";
        CompletableFuture<?> answer = sender.call(waiter.slot(), () -> BestEffort.run(failure, request));
        pending = Optional.of(new PendingStep<>(answer, Optional::empty));
    }

    private Optional<LeaseHandle> answered(AttemptResult result, Duration timeLimit, long start) {
        return switch (result) {
            case AttemptResult.Acquired(var lease) -> {
                waitQueues.attemptEnded(waiter, result);
                yield Optional.of(lease);
            }
            case AttemptResult.Contended contended -> {
                contended(contended);
                yield Optional.empty();
            }
            case AttemptResult.Failed failed -> {
                waitQueues.attemptEnded(
                        waiter, failed.after(context.nanoTime() - start, timeLimit, context.answerWithin()));
                failed.throwIfRefused();
                yield Optional.empty();
            }
        };
    }

    private void contended(AttemptResult.Contended answer) {
        waitQueues.attemptEnded(waiter, answer);
        hasMetOtherOwner |= answer.obstacle() != AttemptResult.Obstacle.OWN_REQUEST;
        publishContended(answer.freeIn());
        if (answer.freeIn().isEmpty() && !waiter.slot().isRead()) {
            context.feature(ReadLeases.class).ifPresent(this::startHoldingBack);
        }
    }

    /**
     * Asks the store to refuse new readers. That mark expires with the wait at the latest, so a writer that gives up need not remove
     * it.
     */
    private void startHoldingBack(ReadLeases readers) {
        Duration time = waitQueues.refusedByReaders(waiter);
        send("holding back the readers", () -> holdBack(readers, time));
    }

    private void holdBack(ReadLeases readers, Duration longest) {
        Duration time = Duration.ofNanos(Math.min(longest.toNanos(), waiter.remainingNanos(context.nanoTime())));
        if (time.compareTo(Checks.SMALLEST_TTL) >= 0) {
            readers.holdBackReaders(new LockRequest(waiter.name(), OwnerToken.random(), "", time, timeLimit()));
        }
    }

    private void publishContended(Optional<Duration> freeIn) {
        if (!contendedPublished) {
            contendedPublished = true;
            events.contended(waiter.name(), freeIn);
        }
    }

    private void inspect(WaitQueue queue) {
        context.feature(Inspection.class)
                .flatMap(inspection -> inspection.inspect(waiter.name(), timeLimit()))
                .ifPresent(holder -> waitQueues.inspected(queue, holder, obstacle(holder)));
    }

    private AttemptResult.Obstacle obstacle(Holder holder) {
        return context.undoQueue().isUndoing(waiter.name(), holder)
                ? AttemptResult.Obstacle.OWN_REQUEST
                : AttemptResult.Obstacle.OTHER_OWNER;
    }

    /** The timeout of the next request, which ends with the wait and its overtime at the latest. */
    private Duration timeLimit() {
        return context.timeLimit(waiter.nanosForAnswer(context.nanoTime()));
    }
}
