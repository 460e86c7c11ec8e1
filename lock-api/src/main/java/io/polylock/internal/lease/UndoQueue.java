// SPDX-License-Identifier: Apache-2.0
package io.polylock.internal.lease;

import io.polylock.LockEvent.UndoStep;
import io.polylock.internal.common.EngineSettings;
import io.polylock.internal.common.Slot;
import io.polylock.internal.event.EventPublisher;
import io.polylock.internal.support.SafeLog;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockClock;
import io.polylock.spi.LockRequest;
import io.polylock.spi.OwnerToken;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;

/**
 * Releases the owner tokens of requests whose outcome is unknown, so that no lock stays taken without a holder. Each
 * release is repeated until two of them were answered at least one time limit of a request apart, because the first one
 * may reach the store before the request that it undoes. Limited in size. Thread-safe.
 */
public final class UndoQueue {

    private final LockBackend backend;
    private final LockClock clock;
    private final LockClock.Workers workers;
    private final EngineSettings engineSettings;
    private final Duration answerWithin;
    private final EventPublisher eventPublisher;
    private final Executor undoThread;
    private final Map<OwnerToken, Entry> entries = new HashMap<>();
    private boolean closed;

    public UndoQueue(
            LockBackend backend,
            LockClock clock,
            LockClock.Workers workers,
            EngineSettings engineSettings,
            Duration answerWithin,
            EventPublisher eventPublisher) {
        this.backend = backend;
        this.clock = clock;
        this.workers = workers;
        this.engineSettings = engineSettings;
        this.answerWithin = answerWithin;
        this.eventPublisher = eventPublisher;
        this.undoThread = workers.lane("undo", 1);
    }

    /** Starts to undo a request, unless its undo is running already. */
    public void add(Slot slot, LockRequest request) {
        start(new Entry(slot, request.withAnswerWithin(answerWithin), Optional.empty(), clock.nanoTime()));
    }

    /**
     * Starts to undo a hand-over. The token of the next owner is released only after a release of the giver was
     * answered or its TTL has ended, because until then the hand-over may still arrive.
     */
    public void addHandover(Slot slot, LockRequest giver, LockRequest nextOwner) {
        start(new Entry(slot, giver.withAnswerWithin(answerWithin), Optional.of(nextOwner), clock.nanoTime()));
    }

    private void start(Entry entry) {
        LockRequest request = entry.request;
        boolean full;
        synchronized (entries) {
            if (closed || entries.containsKey(request.owner())) {
                return;
            }
            full = entries.size() >= engineSettings.undo().capacity();
            if (!full) {
                entries.put(request.owner(), entry);
            }
        }
        if (full) {
            eventPublisher.undo(entry.slot.lockName(), UndoStep.GIVEN_UP);
            SafeLog.log(
                    Level.WARNING,
                    () -> engineSettings.undo().capacity() + " undos are running already; lock '" + request.name()
                            + "' may stay locked until its TTL of " + request.ttl() + " ends");
            return;
        }
        eventPublisher.undo(entry.slot.lockName(), UndoStep.STARTED);
        execute(entry);
    }

    /** Gives up all running undos. The locks are free at the end of their TTL. */
    public void close() {
        List<Entry> running;
        synchronized (entries) {
            closed = true;
            running = List.copyOf(entries.values());
            entries.clear();
        }
        running.forEach(entry -> eventPublisher.undo(entry.slot.lockName(), UndoStep.GIVEN_UP));
    }

    private void execute(Entry entry) {
        try {
            undoThread.execute(() -> release(entry));
        } catch (RejectedExecutionException managerClosed) {
            end(entry, UndoStep.GIVEN_UP);
        } catch (RuntimeException | Error noThread) {
            executeLater(entry, entry.nextBackoff(engineSettings));
        }
    }

    private void executeLater(Entry entry, Duration delay) {
        workers.after(delay, () -> execute(entry));
    }

    private void release(Entry entry) {
        synchronized (entries) {
            if (!entries.containsKey(entry.request.owner())) {
                return;
            }
        }
        long start = clock.nanoTime();
        try {
            backend.release(entry.request);
        } catch (RuntimeException | Error e) {
            SafeLog.log(Level.DEBUG, () -> "a release to undo a request for '" + entry.request.name() + "' failed", e);
            retryOrGiveUp(entry);
            return;
        }
        entry.takeNextOwner().ifPresent(next -> add(entry.slot, next));
        if (entry.isSecondAnswer(start, answerWithin.toNanos())) {
            end(entry, UndoStep.DONE);
        } else {
            executeLater(entry, answerWithin);
        }
    }

    /** Gives up after twice the TTL, because then also a request that arrived late has expired in the store. */
    private void retryOrGiveUp(Entry entry) {
        long giveUpNanos = 2 * (entry.request.ttl().toNanos() + answerWithin.toNanos());
        if (clock.nanoTime() - entry.startNanos < giveUpNanos) {
            executeLater(entry, entry.nextBackoff(engineSettings));
        } else {
            entry.takeNextOwner().ifPresent(next -> add(entry.slot, next));
            end(entry, UndoStep.GIVEN_UP);
        }
    }

    private void end(Entry entry, UndoStep step) {
        boolean wasRunning;
        synchronized (entries) {
            wasRunning = entries.remove(entry.request.owner(), entry);
        }
        if (wasRunning) {
            eventPublisher.undo(entry.slot.lockName(), step);
        }
    }

    /** The undo of one request. Used by one thread at a time. */
    private static final class Entry {

        private final Slot slot;
        private final LockRequest request;
        private final long startNanos;
        private Optional<LockRequest> nextOwner;
        private boolean answered;
        private long firstSentNanos;
        private Duration backoff = Duration.ZERO;

        Entry(Slot slot, LockRequest request, Optional<LockRequest> nextOwner, long startNanos) {
            this.slot = slot;
            this.request = request;
            this.nextOwner = nextOwner;
            this.startNanos = startNanos;
        }

        Optional<LockRequest> takeNextOwner() {
            Optional<LockRequest> taken = nextOwner;
            nextOwner = Optional.empty();
            return taken;
        }

        /** Returns false for the first answer, and for answers to releases that were sent too soon after it. */
        boolean isSecondAnswer(long sentNanos, long apartNanos) {
            if (answered) {
                return sentNanos - firstSentNanos >= apartNanos;
            }
            answered = true;
            firstSentNanos = sentNanos;
            return false;
        }

        Duration nextBackoff(EngineSettings engineSettings) {
            Duration doubled = backoff.isZero() ? engineSettings.undo().firstRetryDelay() : backoff.multipliedBy(2);
            backoff = doubled.compareTo(engineSettings.undo().maxRetryDelay()) > 0
                    ? engineSettings.undo().maxRetryDelay()
                    : doubled;
            return backoff;
        }
    }
}
