// SPDX-License-Identifier: Apache-2.0
package io.polylock.engine.internal.call;

import io.polylock.LockBackendException.Outcome;
import io.polylock.LockException;
import io.polylock.LockTimeoutException;
import io.polylock.ReleaseOutcome;
import io.polylock.engine.internal.acquire.CallContext;
import io.polylock.engine.internal.common.Durations;
import io.polylock.engine.internal.common.LockOptions;
import io.polylock.engine.internal.concurrent.Interrupts;
import io.polylock.engine.internal.context.EngineContext;
import io.polylock.engine.internal.lease.LeaseHandle;
import io.polylock.engine.internal.queue.AttemptResult;
import io.polylock.engine.internal.queue.Waiter;
import io.polylock.engine.internal.support.Futures;
import io.polylock.internal.Checks;
import io.polylock.spi.LockClock;
import io.polylock.spi.LockName;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.concurrent.CompletableFuture;

/**
 * Acquires and releases the locks of {@code acquireAll}. Thread-safe.
 *
 * <p>A call waits only for the first lock that it lacks, and holds no later one meanwhile, so calls cannot wait for each other forever.
 * To save round trips it asks in {@link AcquireRound}s. After a taken lock these begin with two locks and double, so that few are taken in vain.
 */
public final class SeveralLocks {

    private final EngineContext context;
    private final CallContext calls;
    private final Calls oneLock;

    public SeveralLocks(EngineContext context, CallContext calls, Calls oneLock) {
        this.context = context;
        this.calls = calls;
        this.oneLock = oneLock;
    }

    /** Acquires all locks, or none of them. Returns the leases in the order of the locks. */
    public List<LeaseHandle> acquire(SortedMap<String, LockOptions> locks, Duration wait) throws InterruptedException {
        locks.forEach((name, options) -> oneLock.check(new LockName(name), options, wait));
        List<AcquireRound.Lock> inOrder = locks.entrySet().stream()
                .map(lock -> new AcquireRound.Lock(new LockName(lock.getKey()), lock.getValue()))
                .toList();
        inOrder.stream().findFirst().ifPresent(first -> oneLock.requireRoom(first.name()));
        // A closing manager waits until the call has released the locks that it has so far.
        Object runningCall = new Object();
        LockClock.Pause pause = context.clock().newPause();
        calls.lifecycle().callStarted(runningCall, pause::wake);
        try {
            return calls.firstConnection()
                    .run(wait, time -> acquireInOrder(inOrder, new CallTime(context, time), pause));
        } finally {
            calls.lifecycle().callEnded(runningCall);
        }
    }

    private List<LeaseHandle> acquireInOrder(List<AcquireRound.Lock> locks, CallTime time, LockClock.Pause pause)
            throws InterruptedException {
        List<LeaseHandle> leases = new ArrayList<>();
        try {
            int roundSize = AcquireRound.MOST_LOCKS;
            while (leases.size() < locks.size()) {
                int end = Math.min(locks.size(), leases.size() + roundSize);
                AcquireRound.Result round = askForFreeLocks(locks.subList(leases.size(), end), time, leases);
                if (round.missed().isPresent() || round.kept().isEmpty()) {
                    leases.add(waitFor(locks.get(leases.size()), time, pause));
                }
                roundSize = round.missed().isPresent() ? 2 : Math.min(AcquireRound.MOST_LOCKS, 2 * roundSize);
            }
            leases.forEach(LeaseHandle::requireHeld);
            return leases;
        } catch (InterruptedException | RuntimeException | Error e) {
            releaseUnused(leases.reversed(), context.answerWithin());
            throw e;
        }
    }

    /** Adds the leases of the next locks, as far as they are free. Sends nothing if the time is too short. */
    private AcquireRound.Result askForFreeLocks(List<AcquireRound.Lock> next, CallTime time, List<LeaseHandle> leases)
            throws InterruptedException {
        if (!time.allowsRound() || Thread.currentThread().isInterrupted()) {
            return AcquireRound.Result.NONE;
        }
        boolean mayBlameStore = time.nextStart() == Waiter.Start.IN_TIME;
        AcquireRound.Result round =
                new AcquireRound(context, calls).run(next, context.timeLimit(Checks.saturatedNanos(time.remaining())));
        leases.addAll(round.kept());
        releaseUnused(round.unused(), time.remaining());
        time.roundEnded(round);
        Interrupts.check("during the request for", next.getFirst().name());
        if (round.missed().isPresent()
                && round.missed().get() instanceof AttemptResult.Failed failed
                && (failed.failure().outcome() == Outcome.REFUSED || (mayBlameStore && time.isNearlyOver()))) {
            throw published(next.get(round.kept().size()), failed.failure(), time);
        }
        return round;
    }

    private LeaseHandle waitFor(AcquireRound.Lock lock, CallTime time, LockClock.Pause pause)
            throws InterruptedException {
        try {
            calls.lifecycle().requireOpen();
            if (time.isOver()) {
                throw LockTimeoutException.ofUsedUpWait(lock.name().value(), time.elapsed());
            }
            LeaseHandle lease = oneLock.await(lock.name(), lock.options(), time.restOfWait(), time.origin(), pause);
            time.waitEnded();
            return lease;
        } catch (LockException e) {
            throw published(lock, e, time);
        }
    }

    private LockException published(AcquireRound.Lock lock, LockException failure, CallTime time) {
        context.eventPublisher().callEnded(lock.name(), failure, time.elapsed().toNanos());
        return failure;
    }

    /**
     * Releases leases that the caller will not get. Waits for the given time, at most for one request timeout; the releases then
     * continue in the background.
     */
    private void releaseUnused(List<LeaseHandle> leases, Duration longest) {
        var releases = leases.stream().map(LeaseHandle::startReleaseOfUnused).toList();
        Futures.awaitAll(releases, context.clock(), Durations.min(longest, context.answerWithin()));
    }

    /** Releases leases in their order. Continues in the background when missing answers have cost two timeouts. */
    public void release(List<LeaseHandle> leases) {
        Duration patience = context.answerWithin().multipliedBy(2);
        int next = 0;
        while (next < leases.size() && patience.compareTo(Duration.ZERO) > 0) {
            long startNanos = context.nanoTime();
            List<LeaseHandle> some = leases.subList(next, Math.min(leases.size(), next + AcquireRound.MOST_LOCKS));
            if (!releaseAndAwait(some, patience)) {
                patience = patience.minusNanos(context.nanoTime() - startNanos);
            }
            next += some.size();
        }
        for (LeaseHandle lease : leases.subList(next, leases.size())) {
            var _ = lease.startRelease();
        }
    }

    /** Returns false if an answer is missing. */
    private boolean releaseAndAwait(List<LeaseHandle> released, Duration longest) {
        if (released.size() == 1) {
            return released.getFirst().release() != ReleaseOutcome.UNKNOWN;
        }
        List<CompletableFuture<ReleaseOutcome>> outcomes =
                released.stream().map(LeaseHandle::startRelease).toList();
        Futures.awaitAll(outcomes, context.clock(), longest);
        return outcomes.stream().noneMatch(outcome -> outcome.getNow(ReleaseOutcome.UNKNOWN) == ReleaseOutcome.UNKNOWN);
    }
}
