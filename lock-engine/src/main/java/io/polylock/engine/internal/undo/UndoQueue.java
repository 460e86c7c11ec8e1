// SPDX-License-Identifier: Apache-2.0
package io.polylock.engine.internal.undo;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.polylock.LockEvent.UndoStep;
import io.polylock.engine.internal.common.Durations;
import io.polylock.engine.internal.common.EngineSettings;
import io.polylock.engine.internal.common.Slot;
import io.polylock.engine.internal.event.EventPublisher;
import io.polylock.engine.internal.request.RequestSender;
import io.polylock.engine.internal.request.ServerLimiters;
import io.polylock.engine.internal.support.FullHeap;
import io.polylock.engine.internal.support.SafeLog;
import io.polylock.engine.internal.support.WarningLog;
import io.polylock.internal.DurationText;
import io.polylock.spi.Holder;
import io.polylock.spi.LockClock;
import io.polylock.spi.LockName;
import io.polylock.spi.LockRequest;
import io.polylock.spi.OwnerToken;
import io.polylock.spi.Ownership;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Releases the owner tokens of requests whose outcome is unknown, so that no lock stays taken without a holder. Each
 * release is repeated until two of them were answered at least one timeout of a request apart, because the first one
 * may reach the store before the request that it undoes. Thread-safe.
 *
 * <p>Each server has its own limits. While it fails, its undos go one by one and occupy one connection. When it answers again, several go
 * together: a failover leaves whole batches unknown, and a busy store would need many seconds for them.
 */
public final class UndoQueue {

    /** Few, because renewals and releases may wait for the same connections. */
    private static final int MOST_TOGETHER = 16;

    private final RequestSender sender;
    private final LockClock clock;
    private final LockClock.Workers workers;
    private final EngineSettings.Undo settings;
    private final Duration answerWithin;
    private final EventPublisher eventPublisher;
    private final WarningLog warnings;
    private final ServerLimiters limiters;
    private final Set<String> answeringServers = ConcurrentHashMap.newKeySet();

    @GuardedBy("this")
    private final Map<OwnerToken, Entry> entries = new LinkedHashMap<>();

    @GuardedBy("this")
    private final Map<LockName, Set<Entry>> entriesPerLock = new HashMap<>();

    @GuardedBy("this")
    private final Map<String, Integer> entriesPerServer = new HashMap<>();

    private volatile boolean closed;

    /** @param sender must not block the threads */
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
        // A blocking release moves to a request thread anyway.
        Executor starter = sender.store().asyncRequests().isPresent() ? threads : Runnable::run;
        this.limiters = new ServerLimiters(
                sender.store(),
                (server, unassigned) -> answeringServers.contains(server) ? MOST_TOGETHER : 1,
                1,
                () -> starter);
    }

    /** Starts to undo an acquire request that the store may have granted, unless its undo is running already. */
    public void addAttempt(Slot slot, LockRequest request) {
        start(new Entry(slot, request, Optional.empty(), Urgency.MAY_BE_TAKEN));
    }

    /** Starts to release a lock that the store has granted, unless its undo is running already. */
    public void addGrant(Slot slot, LockRequest request) {
        start(new Entry(slot, request, Optional.empty(), Urgency.TAKEN));
    }

    /**
     * Starts to undo a hand-over. The token of the next owner is released only after a release of the giver was
     * answered or its TTL has ended, because until then the hand-over may still arrive. It replaces a running undo
     * of the giver, which does not know the next owner.
     */
    public void addHandover(Slot slot, LockRequest giver, LockRequest nextOwner) {
        start(new Entry(slot, giver, Optional.of(nextOwner), Urgency.TAKEN));
    }

    private void start(Entry entry) {
        Optional<Entry> dropped;
        Optional<Entry> running;
        synchronized (this) {
            running = Optional.ofNullable(entries.get(entry.request.owner()));
            if (closed || (running.isPresent() && entry.nextOwner.isEmpty())) {
                return;
            }
            running.ifPresent(this::remove);
            entries.put(entry.request.owner(), entry);
            entriesPerLock
                    .computeIfAbsent(entry.request.name(), _ -> new HashSet<>())
                    .add(entry);
            entriesPerServer.merge(entry.server, 1, Integer::sum);
            dropped = surplus(entry.server);
            dropped.ifPresent(this::remove);
        }
        dropped.ifPresent(this::reportDropped);
        if (!dropped.equals(Optional.of(entry))) {
            if (running.isEmpty()) {
                eventPublisher.undo(entry.slot.lockName(), UndoStep.STARTED);
            }
            execute(entry);
        }
    }

    /**
     * The undo to drop if a server has too many: the newest of the least urgent ones, because the first requests of an
     * outage are the most likely to have arrived.
     */
    private synchronized Optional<Entry> surplus(String server) {
        if (running(server) <= settings.capacity()) {
            return Optional.empty();
        }
        return entries.values().stream()
                .filter(entry -> entry.server.equals(server))
                .reduce((older, newer) -> older.urgency.compareTo(newer.urgency) < 0 ? older : newer);
    }

    /** Returns false if the undo has ended before. */
    private synchronized boolean remove(Entry entry) {
        boolean wasRunning = entries.remove(entry.request.owner(), entry);
        if (wasRunning) {
            entriesPerServer.merge(entry.server, -1, Integer::sum);
            entriesPerLock.computeIfPresent(
                    entry.request.name(), (name, all) -> all.remove(entry) && all.isEmpty() ? null : all);
        }
        return wasRunning;
    }

    private void reportDropped(Entry entry) {
        eventPublisher.undo(entry.slot.lockName(), UndoStep.GIVEN_UP);
        warnings.failed(
                "undo",
                settings.capacity() + " undos are running already; lock '" + entry.request.name()
                        + "' may stay locked until its TTL of " + DurationText.exact(entry.request.ttl()) + " ends");
    }

    /** The number of further undos for a server that fit into the budget of asynchronous requests. May be negative. */
    public int room(String server) {
        return settings.budget() - running(server);
    }

    private synchronized int running(String server) {
        return entriesPerServer.getOrDefault(server, 0);
    }

    /** Returns whether a request that excludes a lease of this slot may hold its lock, and the store keeps its undo from ending. */
    public boolean mayHold(Slot slot) {
        return hasEntry(slot.storedName(), entry -> entry.mayExclude(slot) && isStuck(entry));
    }

    /** Returns whether the undo of a request that excludes a lease of this slot has no answer yet. */
    public boolean isPending(Slot slot) {
        return hasEntry(slot.storedName(), entry -> entry.mayExclude(slot));
    }

    /** A healthy store also leaves the last request of a wait without an answer, but then it answers the undo soon. */
    private boolean isStuck(Entry entry) {
        long unansweredNanos = entry.request.answerWithin().toNanos() + clock.nanoTime() - entry.startNanos;
        return entry.hasFailed() || unansweredNanos >= answerWithin.toNanos() / 2;
    }

    /** Returns whether the exclusive holder of a lock is a request that is being undone. */
    public boolean isUndoing(LockName name, Holder holder) {
        return hasEntry(
                name,
                entry -> !entry.slot.isRead()
                        && entry.owners()
                                .anyMatch(request -> request.owner().toString().equals(holder.ownerHint())));
    }

    private synchronized boolean hasEntry(LockName name, Predicate<Entry> condition) {
        Set<Entry> ofLock = entriesPerLock.get(name);
        return ofLock != null && ofLock.stream().anyMatch(condition);
    }

    /** Sends the releases of all running undos now, because a closing manager cannot wait for their timers. Unanswered ones come first. */
    public List<CompletableFuture<Ownership>> sendAll() {
        Map<Boolean, List<Entry>> byAnswer;
        synchronized (this) {
            byAnswer = entries.values().stream()
                    .collect(Collectors.partitioningBy(entry -> entry.urgency == Urgency.RELEASED_ONCE));
        }
        return Stream.of(false, true)
                .map(byAnswer::get)
                .flatMap(List::stream)
                .flatMap(entry ->
                        entry.owners().map(request -> limiters.submit(entry.slot, () -> release(entry, request))))
                .toList();
    }

    /** Gives up all running undos. The locks are free at the end of their TTL. */
    public void close() {
        List<Entry> running;
        synchronized (this) {
            closed = true;
            running = List.copyOf(entries.values());
        }
        running.forEach(entry -> end(entry, UndoStep.GIVEN_UP));
    }

    private void execute(Entry entry) {
        limiters.execute(entry.slot, () -> FullHeap.get(() -> attempt(entry)));
    }

    private CompletableFuture<Ownership> attempt(Entry entry) {
        if (!isRunning(entry)) {
            return CompletableFuture.completedFuture(Ownership.ABSENT);
        }
        long sentNanos = clock.nanoTime();
        return release(entry, entry.request).whenComplete((found, failure) -> {
            if (failure == null) {
                answered(entry, sentNanos);
            } else {
                FullHeap.repeat(() -> retryOrGiveUp(entry, failure));
            }
        });
    }

    private CompletableFuture<Ownership> release(Entry entry, LockRequest request) {
        if (closed) {
            return CompletableFuture.completedFuture(Ownership.ABSENT);
        }
        String server = sender.store().serverOf(request.name());
        return sender.release(entry.slot, request.withAnswerWithin(answerWithin))
                .whenComplete((found, failure) -> {
                    var _ = failure == null ? answeringServers.add(server) : answeringServers.remove(server);
                });
    }

    private synchronized boolean isRunning(Entry entry) {
        return entry.equals(entries.get(entry.request.owner()));
    }

    private void answered(Entry entry, long sentNanos) {
        warnings.answered();
        boolean done = entry.isSecondAnswer(sentNanos);
        entry.takeNextOwner().ifPresent(next -> addGrant(entry.slot, next));
        if (done) {
            end(entry, UndoStep.DONE);
        } else {
            workers.after(answerWithin, () -> execute(entry));
        }
    }

    /** Gives up after twice the TTL, because then also a request that arrived late has expired in the store. */
    private void retryOrGiveUp(Entry entry, Throwable failure) {
        SafeLog.log(Level.DEBUG, "a release to undo a request for '" + entry.request.name() + "' failed", failure);
        long giveUpNanos = 2 * (entry.request.ttl().toNanos() + answerWithin.toNanos());
        if (clock.nanoTime() - entry.startNanos < giveUpNanos) {
            workers.after(entry.nextBackoff(), () -> execute(entry));
        } else {
            entry.takeNextOwner().ifPresent(next -> addAttempt(entry.slot, next));
            end(entry, UndoStep.GIVEN_UP);
        }
    }

    private void end(Entry entry, UndoStep step) {
        if (remove(entry)) {
            eventPublisher.undo(entry.slot.lockName(), step);
        }
    }

    /** How likely it is that the store has the lock of an undo, from least to most. */
    private enum Urgency {
        RELEASED_ONCE,
        MAY_BE_TAKEN,
        TAKEN
    }

    /** The undo of one request. Changed by one thread at a time. */
    private final class Entry {

        private final Slot slot;
        private final LockRequest request;
        private final String server;
        private final long startNanos = clock.nanoTime();
        private volatile Optional<LockRequest> nextOwner;
        private volatile Urgency urgency;
        private long firstSentNanos;
        private volatile Duration backoff = Duration.ZERO;

        Entry(Slot slot, LockRequest request, Optional<LockRequest> nextOwner, Urgency urgency) {
            this.server = sender.store().serverOf(request.name());
            this.urgency = urgency;
            this.slot = slot;
            this.request = request;
            this.nextOwner = nextOwner;
        }

        boolean mayExclude(Slot wanted) {
            return urgency != Urgency.RELEASED_ONCE && !(wanted.isRead() && slot.isRead());
        }

        boolean hasFailed() {
            return !backoff.isZero();
        }

        Stream<LockRequest> owners() {
            return Stream.concat(Stream.of(request), nextOwner.stream());
        }

        Optional<LockRequest> takeNextOwner() {
            Optional<LockRequest> taken = nextOwner;
            nextOwner = Optional.empty();
            return taken;
        }

        /** Returns false for the first answer, and for answers to releases that were sent too soon after it. */
        boolean isSecondAnswer(long sentNanos) {
            if (urgency == Urgency.RELEASED_ONCE) {
                return sentNanos - firstSentNanos >= answerWithin.toNanos();
            }
            urgency = Urgency.RELEASED_ONCE;
            firstSentNanos = sentNanos;
            return false;
        }

        Duration nextBackoff() {
            Duration doubled = backoff.isZero() ? settings.firstRetryDelay() : backoff.multipliedBy(2);
            backoff = Durations.min(doubled, settings.maxRetryDelay());
            return backoff;
        }
    }
}
