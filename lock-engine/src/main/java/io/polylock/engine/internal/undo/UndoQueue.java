// SPDX-License-Identifier: Apache-2.0
package io.polylock.engine.internal.undo;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.polylock.LockEvent.UndoStep;
import io.polylock.engine.internal.common.EngineSettings;
import io.polylock.engine.internal.common.Slot;
import io.polylock.engine.internal.event.EventPublisher;
import io.polylock.engine.internal.request.RequestSender;
import io.polylock.engine.internal.request.ServerLimiters;
import io.polylock.engine.internal.support.FullHeap;
import io.polylock.engine.internal.support.SafeLog;
import io.polylock.engine.internal.support.WarningLog;
import io.polylock.engine.internal.undo.Undo.Urgency;
import io.polylock.internal.DurationText;
import io.polylock.spi.Holder;
import io.polylock.spi.LockClock;
import io.polylock.spi.LockName;
import io.polylock.spi.LockRequest;
import io.polylock.spi.Ownership;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * If a request gets no answer, the store may have a lock that no call holds. An undo frees such a lock by releasing the owner token
 * of the request. Thread-safe.
 *
 * <ol>
 *   <li>{@link #addAttempt}, {@link #addGrant} or {@link #addHandover} starts an {@link Undo}, which sends its first release at
 *       once.
 *   <li>That release may reach the store before the request that it undoes. So {@link #answered} plans a second one, a timeout
 *       later. The answer to that ends the undo.
 *   <li>If a release fails, {@link #retryOrGiveUp} repeats it with growing delays, until the lock must have expired.
 * </ol>
 *
 * <p>While a server fails, its undos go one by one and occupy one connection. When it answers again, several go together, because a
 * failover leaves whole batches unknown, and a busy store would need many seconds for them.
 */
public final class UndoQueue {

    /** The most releases in flight to a server that answers. They are few, because renewals may wait for the same connections. */
    private static final int MOST_TOGETHER = 16;

    private final RequestSender sender;
    private final LockClock clock;
    private final LockClock.Workers workers;
    private final EngineSettings.Undo settings;
    private final Duration answerWithin;
    private final EventPublisher eventPublisher;
    private final WarningLog warnings;
    private final ServerLimiters limiters;

    /** The servers whose last release was answered. */
    private final Set<String> answeringServers = ConcurrentHashMap.newKeySet();

    @GuardedBy("this")
    private final RunningUndos running = new RunningUndos();

    /** True while no undo runs, so that calls need not enter the monitor. */
    private volatile boolean isIdle = true;

    private volatile boolean closed;

    /**
     * @param sender must not block the thread that calls it
     * @param threads start the releases if the backend has asynchronous requests
     */
    public UndoQueue(
            RequestSender sender,
            Executor threads,
            LockClock clock,
            LockClock.Workers workers,
            EngineSettings.Undo settings,
            Duration answerWithin,
            EventPublisher eventPublisher,
            WarningLog warnings) {
        this.sender = sender;
        this.clock = clock;
        this.workers = workers;
        this.settings = settings;
        this.answerWithin = answerWithin;
        this.eventPublisher = eventPublisher;
        this.warnings = warnings;
        // If the backend blocks, the sender moves each release to a request thread, so no other thread is needed.
        Executor starter = sender.store().asyncRequests().isPresent() ? threads : Runnable::run;
        this.limiters = new ServerLimiters(
                sender.store(), (server, _) -> answeringServers.contains(server) ? MOST_TOGETHER : 1, 1, () -> starter);
    }

    // Starting an undo

    /** Starts to undo an acquire request that the store may have granted, unless its undo is running already. */
    public void addAttempt(Slot slot, LockRequest request) {
        start(newUndo(slot, request, Optional.empty(), Urgency.MAY_BE_TAKEN));
    }

    /** Starts to release a lock that the store has granted, unless its undo is running already. */
    public void addGrant(Slot slot, LockRequest request) {
        start(newUndo(slot, request, Optional.empty(), Urgency.TAKEN));
    }

    /**
     * Starts to undo a hand-over. The token of the next owner is released only after a release of the giver was
     * answered or its TTL has ended, because until then the hand-over may still arrive. It replaces a running undo
     * of the giver, which does not know the next owner.
     */
    public void addHandover(Slot slot, LockRequest giver, LockRequest nextOwner) {
        start(newUndo(slot, giver, Optional.of(nextOwner), Urgency.TAKEN));
    }

    private Undo newUndo(Slot slot, LockRequest request, Optional<LockRequest> nextOwner, Urgency urgency) {
        return new Undo(
                slot,
                request,
                nextOwner,
                urgency,
                clock.nanoTime(),
                sender.store().serverOf(request.name()));
    }

    /** Starts an undo. If its server then has too many, the least needed one is dropped, which may be the new one. */
    private void start(Undo undo) {
        Optional<Undo> replaced;
        Optional<Undo> dropped;
        synchronized (this) {
            replaced = running.ofOwner(undo.request.owner());
            if (closed || (replaced.isPresent() && !undo.hasNextOwner())) {
                return;
            }
            replaced.ifPresent(this::remove);
            isIdle = false;
            running.add(undo);
            boolean hasTooMany = running.count(undo.server) > settings.capacity();
            dropped = hasTooMany ? running.leastNeeded(undo.server) : Optional.empty();
            dropped.ifPresent(this::remove);
        }
        dropped.ifPresent(this::reportDropped);
        if (dropped.equals(Optional.of(undo))) {
            return;
        }
        if (replaced.isEmpty()) {
            eventPublisher.undo(undo.slot.lockName(), UndoStep.STARTED);
        }
        queueRelease(undo);
    }

    private synchronized boolean remove(Undo undo) {
        boolean wasRunning = running.remove(undo);
        isIdle = running.isEmpty();
        return wasRunning;
    }

    private void reportDropped(Undo undo) {
        eventPublisher.undo(undo.slot.lockName(), UndoStep.GIVEN_UP);
        warnings.failed(
                "undo",
                settings.capacity() + " undos are running already; lock '" + undo.request.name()
                        + "' may stay locked until its TTL of " + DurationText.exact(undo.request.ttl()) + " ends");
    }

    // Sending its releases

    private void queueRelease(Undo undo) {
        limiters.execute(undo.slot, () -> FullHeap.get(() -> releaseIfRunning(undo)));
    }

    private CompletableFuture<Ownership> releaseIfRunning(Undo undo) {
        if (!isRunning(undo)) {
            return CompletableFuture.completedFuture(Ownership.ABSENT);
        }
        long sentNanos = clock.nanoTime();
        return release(undo, undo.request).whenComplete((_, failure) -> {
            if (failure == null) {
                answered(undo, sentNanos);
            } else {
                FullHeap.repeat(() -> retryOrGiveUp(undo, failure));
            }
        });
    }

    private CompletableFuture<Ownership> release(Undo undo, LockRequest request) {
        if (closed) {
            return CompletableFuture.completedFuture(Ownership.ABSENT);
        }
        String server = sender.store().serverOf(request.name());
        return sender.release(undo.slot, request.withAnswerWithin(answerWithin)).whenComplete((_, failure) -> {
            if (failure == null) {
                answeringServers.add(server);
            } else {
                answeringServers.remove(server);
            }
        });
    }

    private synchronized boolean isRunning(Undo undo) {
        return running.contains(undo);
    }

    private void answered(Undo undo, long sentNanos) {
        warnings.answered();
        boolean isDone = undo.recordAnswer(sentNanos, answerWithin);
        undo.takeNextOwner().ifPresent(next -> addGrant(undo.slot, next));
        if (isDone) {
            end(undo, UndoStep.DONE);
        } else {
            workers.after(answerWithin, () -> queueRelease(undo));
        }
    }

    /** Gives up after twice the TTL, because then also a request that arrived late has expired in the store. */
    private void retryOrGiveUp(Undo undo, Throwable failure) {
        SafeLog.log(Level.DEBUG, "a release to undo a request for '" + undo.request.name() + "' failed", failure);
        long giveUpNanos = 2 * (undo.request.ttl().toNanos() + answerWithin.toNanos());
        if (clock.nanoTime() - undo.startNanos < giveUpNanos) {
            workers.after(undo.recordFailure(settings), () -> queueRelease(undo));
        } else {
            undo.takeNextOwner().ifPresent(next -> addAttempt(undo.slot, next));
            end(undo, UndoStep.GIVEN_UP);
        }
    }

    private void end(Undo undo, UndoStep step) {
        if (remove(undo)) {
            eventPublisher.undo(undo.slot.lockName(), step);
        }
    }

    // Questions of new requests

    /** The number of running undos for a server. */
    public int count(String server) {
        if (isIdle) {
            return 0;
        }
        synchronized (this) {
            return running.count(server);
        }
    }

    /** Returns whether an earlier request of this manager may keep the lock from this slot, because its undo is stuck. */
    public boolean mayHold(Slot slot) {
        return hasUndo(slot.storedName(), undo -> undo.mayExclude(slot) && isStuck(undo));
    }

    /** Returns whether an earlier request of this manager may keep the lock from this slot, because its undo has no answer yet. */
    public boolean isPending(Slot slot) {
        return hasUndo(slot.storedName(), undo -> undo.mayExclude(slot));
    }

    /**
     * Returns whether an undo has failed, or the store has been silent for half a timeout since the undone request. A shorter
     * silence is normal, because the end of a wait can cut off a request to a healthy store.
     */
    private boolean isStuck(Undo undo) {
        long unansweredNanos = undo.request.answerWithin().toNanos() + clock.nanoTime() - undo.startNanos;
        return undo.hasFailed() || unansweredNanos >= answerWithin.toNanos() / 2;
    }

    /** Returns whether the exclusive holder of a lock is a request that is being undone. */
    public boolean isUndoing(LockName name, Holder holder) {
        return hasUndo(
                name,
                undo -> !undo.slot.isRead()
                        && undo.possibleHolders()
                                .anyMatch(request -> request.owner().toString().equals(holder.ownerHint())));
    }

    private boolean hasUndo(LockName name, Predicate<Undo> condition) {
        if (isIdle) {
            return false;
        }
        synchronized (this) {
            return running.anyOfLock(name, condition);
        }
    }

    // Closing

    /** Sends the releases of all running undos now, because a closing manager cannot wait for their timers. Unanswered ones come first. */
    public List<CompletableFuture<Ownership>> sendAll() {
        List<Undo> unansweredFirst = new ArrayList<>();
        synchronized (this) {
            Map<Boolean, List<Undo>> byAnswer =
                    running.all().stream().collect(Collectors.partitioningBy(Undo::wasAnswered));
            unansweredFirst.addAll(byAnswer.getOrDefault(false, List.of()));
            unansweredFirst.addAll(byAnswer.getOrDefault(true, List.of()));
        }
        return unansweredFirst.stream()
                .flatMap(undo ->
                        undo.possibleHolders().map(request -> limiters.submit(undo.slot, () -> release(undo, request))))
                .toList();
    }

    /** Gives up all running undos. The locks are free at the end of their TTL. */
    public void close() {
        List<Undo> unfinished;
        synchronized (this) {
            closed = true;
            unfinished = running.all();
        }
        unfinished.forEach(undo -> end(undo, UndoStep.GIVEN_UP));
    }
}
