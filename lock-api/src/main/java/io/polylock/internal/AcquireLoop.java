// SPDX-License-Identifier: Apache-2.0
package io.polylock.internal;

import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.internal.common.Checks;
import io.polylock.internal.common.Slot;
import io.polylock.internal.lease.LeaseHandle;
import io.polylock.internal.lease.RequestSender;
import io.polylock.internal.queue.AcquireSteps;
import io.polylock.internal.queue.AttemptContext;
import io.polylock.internal.queue.AttemptResult;
import io.polylock.internal.queue.PendingAttempt;
import io.polylock.internal.queue.TimeoutReason;
import io.polylock.internal.queue.WaitQueues;
import io.polylock.internal.queue.WaitStep;
import io.polylock.internal.queue.Waiter;
import io.polylock.internal.support.SafeLog;
import io.polylock.spi.Holder;
import io.polylock.spi.Inspection;
import io.polylock.spi.LockRequest;
import io.polylock.spi.OwnerToken;
import io.polylock.spi.ReadLeases;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * Waits for a lock on behalf of one call: asks the queue of the lock for the next step, carries it out and reports its
 * result, until the call has a lease or its time is over. Used by one thread at a time.
 */
final class AcquireLoop implements AcquireSteps {

    /** A step whose request is in flight, and its rest. */
    private record Pending(CompletableFuture<?> answer, Rest rest) {}

    private interface Rest {
        Optional<LeaseHandle> run() throws InterruptedException;
    }

    private final EngineContext context;
    private final RequestSender sender;
    private final ManagerLifecycle managerLifecycle;
    private final WaitQueues waitQueues;
    private final AcquireAttempt acquireAttempt;
    private final QueueSubscriber queueSubscriber;
    private final Waiter waiter;
    private Optional<Pending> pending = Optional.empty();
    private Duration pauseTime = Duration.ZERO;
    private boolean hasAsked;
    private boolean contendedPublished;

    AcquireLoop(
            EngineContext engineContext,
            RequestSender sender,
            ManagerLifecycle managerLifecycle,
            WaitQueues waitQueues,
            AcquireAttempt acquireAttempt,
            QueueSubscriber queueSubscriber,
            Waiter waiter) {
        this.context = engineContext;
        this.sender = sender;
        this.managerLifecycle = managerLifecycle;
        this.waitQueues = waitQueues;
        this.acquireAttempt = acquireAttempt;
        this.queueSubscriber = queueSubscriber;
        this.waiter = waiter;
    }

    @Override
    public void join() {
        waitQueues.join(waiter);
    }

    @Override
    public Optional<LeaseHandle> runUntilPause() throws InterruptedException {
        while (true) {
            if (pending.isPresent()) {
                Pending step = pending.get();
                if (!step.answer().isDone()) {
                    return Optional.empty();
                }
                pending = Optional.empty();
                Optional<LeaseHandle> lease = step.rest().run();
                if (lease.isPresent()) {
                    return lease;
                }
                continue;
            }
            managerLifecycle.requireOpen();
            if (Thread.interrupted()) {
                throw new InterruptedException("interrupted while waiting for lock '" + waiter.name() + "'");
            }
            WaitStep step = waitQueues.nextStep(waiter);
            if (step instanceof WaitStep.Ask ask) {
                pending = Optional.of(ask(ask.attemptContext()));
            } else if (step instanceof WaitStep.Subscribe subscribe) {
                queueSubscriber.subscribe(waiter.slot(), subscribe.queueId());
            } else if (step instanceof WaitStep.Inspect inspect) {
                pending = Optional.of(
                        new Pending(sender.run(waiter.slot(), () -> inspect(inspect.queueId())), Optional::empty));
            } else if (step instanceof WaitStep.Pause pause) {
                if (!hasAsked) {
                    // The lock is held by this manager, or other calls are first in the queue.
                    publishContended(Optional.empty());
                }
                pauseTime = Duration.ofNanos(pause.nanos());
                return Optional.empty();
            } else if (step instanceof WaitStep.TakeLease handedOver) {
                return Optional.of(handedOver.lease());
            } else {
                throw waitQueues.timeoutException(waiter);
            }
        }
    }

    @Override
    public Optional<CompletableFuture<?>> pendingAnswer() {
        return pending.map(Pending::answer);
    }

    @Override
    public Duration pauseTime() {
        return pauseTime;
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

    private Pending ask(AttemptContext attemptContext) {
        Duration usual = timeLimit();
        Duration timeLimit =
                !hasAsked && usual.compareTo(waiter.leastFirstTimeLimit()) < 0 ? waiter.leastFirstTimeLimit() : usual;
        hasAsked = true;
        long start = context.clock().nanoTime();
        PendingAttempt attempt =
                acquireAttempt.start(sender, waiter.slot(), waiter.options(), timeLimit, attemptContext);
        return new Pending(attempt.answer(), () -> answered(attempt.result(), timeLimit, start));
    }

    private Optional<LeaseHandle> answered(AttemptResult result, Duration timeLimit, long start) {
        if (result instanceof AttemptResult.Failed failed) {
            reportFailure(failed.failure(), timeLimit, context.clock().nanoTime() - start);
            return Optional.empty();
        }
        waitQueues.attemptEnded(waiter, result);
        if (result instanceof AttemptResult.Acquired acquired) {
            return Optional.of(acquired.lease());
        }
        Optional<Duration> freeIn = ((AttemptResult.Contended) result).freeIn();
        publishContended(freeIn);
        if (freeIn.isEmpty() && !waiter.slot().isRead()) {
            context.backend().feature(ReadLeases.class).ifPresent(this::startHoldingBack);
        }
        return Optional.empty();
    }

    /** The store admits readers again by itself, with the end of the wait at the latest, so a writer that gives up sends nothing. */
    private void startHoldingBack(ReadLeases readers) {
        Duration time = waitQueues.refusedByReaders(waiter);
        pending = Optional.of(new Pending(sender.run(waiter.slot(), () -> holdBack(readers, time)), Optional::empty));
    }

    private void holdBack(ReadLeases readers, Duration longest) {
        Duration time = Duration.ofNanos(Math.min(
                longest.toNanos(), waiter.remainingNanos(context.clock().nanoTime())));
        if (time.compareTo(Checks.SMALLEST_TTL) < 0) {
            return;
        }
        try {
            readers.holdBackReaders(new LockRequest(waiter.name(), OwnerToken.random(), "", time, timeLimit()));
        } catch (RuntimeException e) {
            SafeLog.log(Level.DEBUG, () -> "holding back the readers of lock '" + waiter.name() + "' failed", e);
        }
    }

    private void reportFailure(LockBackendException failure, Duration timeLimit, long tookNanos) {
        if (TimeoutReason.wasCutShort(timeLimit, context.answerWithin(), tookNanos)) {
            waitQueues.attemptCutShort(waiter, failure);
        } else {
            waitQueues.attemptEnded(waiter, new AttemptResult.Failed(failure));
        }
        if (failure.outcome() == Outcome.REFUSED) {
            throw failure;
        }
    }

    private void publishContended(Optional<Duration> freeIn) {
        if (!contendedPublished) {
            contendedPublished = true;
            context.eventPublisher().contended(waiter.name(), freeIn);
        }
    }

    private void inspect(long queueId) {
        try {
            context.backend()
                    .feature(Inspection.class)
                    .flatMap(inspection -> inspection.inspect(waiter.name(), timeLimit()))
                    .ifPresent(holder -> waitQueues.inspected(waiter.name(), queueId, holder, obstacle(holder)));
        } catch (RuntimeException e) {
            SafeLog.log(Level.DEBUG, () -> "reading the holder of lock '" + waiter.name() + "' failed", e);
        }
    }

    private AttemptResult.Obstacle obstacle(Holder holder) {
        return context.undoQueue().isUndoing(waiter.name(), holder)
                ? AttemptResult.Obstacle.OWN_REQUEST
                : AttemptResult.Obstacle.OTHER_OWNER;
    }

    /** The time limit of the next request, which ends with the wait at the latest. */
    private Duration timeLimit() {
        long remaining = Math.max(1, waiter.remainingNanos(context.clock().nanoTime()));
        return remaining < context.answerWithin().toNanos() ? Duration.ofNanos(remaining) : context.answerWithin();
    }
}
