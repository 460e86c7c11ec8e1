// SPDX-License-Identifier: Apache-2.0
package io.polylock.internal.call;

import io.polylock.LockBackendException.Outcome;
import io.polylock.LockTimeoutException;
import io.polylock.ReleaseOutcome;
import io.polylock.internal.acquire.CallContext;
import io.polylock.internal.common.Checks;
import io.polylock.internal.common.Durations;
import io.polylock.internal.common.LockOptions;
import io.polylock.internal.concurrent.Interrupts;
import io.polylock.internal.context.EngineContext;
import io.polylock.internal.lease.LeaseHandle;
import io.polylock.internal.queue.AttemptResult;
import io.polylock.internal.queue.Recipient;
import io.polylock.internal.queue.Waiter;
import io.polylock.internal.support.Futures;
import io.polylock.spi.LockName;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.concurrent.CompletableFuture;

/**
 * Acquires and releases the locks of {@code acquireAll}. Thread-safe.
 *
 * <p>A call waits only for the first lock that it lacks, and holds no later one meanwhile, so calls cannot wait for each other forever.
 * To save round trips it asks in {@link AcquireRound}s. After a taken lock these begin with two locks and double, so that few are taken in vain.
 */
public final class SeveralLocks {

    /** Two rounds at the same time may each get a part of the locks. A shorter wait leaves neither call the time to get the rest. */
    private static final Duration LEAST_WAIT_FOR_A_ROUND = Duration.ofMillis(100);

    /** Overtime is for free locks. This wait lets the last holder of the same locks finish its releases. */
    private static final Duration WAIT_IN_OVERTIME = Duration.ofMillis(25);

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
        calls.lifecycle().callStarted(runningCall, () -> {});
        try {
            return calls.firstConnection().run(wait, time -> acquireInOrder(inOrder, time));
        } finally {
            calls.lifecycle().callEnded(runningCall);
        }
    }

    private List<LeaseHandle> acquireInOrder(List<AcquireRound.Lock> locks, Duration wait) throws InterruptedException {
        long startNanos = context.nanoTime();
        List<LeaseHandle> leases = new ArrayList<>();
        try {
            int roundSize = AcquireRound.MOST_LOCKS;
            long missedNanos = 0; // The time of a round that has missed does not excuse a silent store.
            Duration overtime = Duration.ZERO;
            while (leases.size() < locks.size()) {
                long roundStart = context.nanoTime();
                List<AcquireRound.Lock> next =
                        locks.subList(leases.size(), Math.min(locks.size(), leases.size() + roundSize));
                AcquireRound.Result result = runRound(next, wait.plus(overtime), startNanos, leases);
                if (result.missed().isPresent()) {
                    missedNanos += context.nanoTime() - roundStart;
                    roundSize = 1;
                }
                if (result.missed().isPresent() || result.kept().isEmpty()) {
                    AcquireRound.Lock lock = locks.get(leases.size());
                    Duration remaining = leases.isEmpty() && result.missed().isEmpty()
                            ? wait
                            : remainingWait(lock.name(), wait, overtime, startNanos);
                    Duration before = overtime.isZero()
                            ? wait.minus(remaining)
                            : Duration.ofNanos(context.nanoTime() - startNanos);
                    Duration leastTimeLimit = overtime.isZero()
                            ? overtime
                            : context.timeLimit(
                                    rest(wait.plus(overtime), startNanos).toNanos());
                    Waiter.Start start = start(before.minusNanos(missedNanos), remaining);
                    Waiter.Origin origin = new Waiter.Origin(
                            Recipient.startedAt(context.nanoTime()), Optional.empty(), leastTimeLimit, before, start);
                    leases.add(oneLock.acquireOnce(
                            lock.name(), lock.options(), remaining, origin, context.eventPublisher()));
                    overtime = overtime.isZero() ? overtimeAfter(roundStart, wait, startNanos) : overtime;
                }
                roundSize = Math.min(AcquireRound.MOST_LOCKS, 2 * roundSize);
            }
            leases.forEach(LeaseHandle::requireHeld);
            return leases;
        } catch (InterruptedException | RuntimeException | Error e) {
            Collections.reverse(leases);
            releaseUnused(leases, context.answerWithin());
            throw e;
        }
    }

    /** A call that has spent most of its wait on one lock gets overtime for the others. It would otherwise release that lock unused. */
    private Duration overtimeAfter(long lockStartNanos, Duration wait, long startNanos) {
        long now = context.nanoTime();
        long waitNanos = Checks.saturatedNanos(wait);
        long remainingNanos = waitNanos - (now - startNanos);
        return waitNanos > 0 && now - lockStartNanos > waitNanos / 2
                ? Duration.ofNanos(context.overtime().nanosAfterDeadline(waitNanos, 0) + Math.max(0, -remainingNanos))
                : Duration.ZERO;
    }

    /** Adds the leases of the next locks, as far as they are free. Sends nothing if the time is too short. */
    private AcquireRound.Result runRound(
            List<AcquireRound.Lock> next, Duration wait, long startNanos, List<LeaseHandle> leases)
            throws InterruptedException {
        Duration rest = rest(wait, startNanos);
        if (wait.compareTo(LEAST_WAIT_FOR_A_ROUND) < 0
                || isNearlyOver(rest)
                || Thread.currentThread().isInterrupted()) {
            return AcquireRound.Result.NONE;
        }
        AcquireRound.Result result =
                new AcquireRound(context, calls).run(next, Durations.min(rest, context.answerWithin()));
        leases.addAll(result.kept());
        releaseUnused(result.unused(), rest(wait, startNanos));
        Interrupts.check("during the request for", next.get(0).name());
        boolean mayBlameStore = start(wait.minus(rest), rest) == Waiter.Start.IN_TIME;
        if (result.missed().isPresent()
                && result.missed().get() instanceof AttemptResult.Failed failed
                && (failed.failure().outcome() == Outcome.REFUSED
                        || (mayBlameStore && isNearlyOver(rest(wait, startNanos))))) {
            LockName missed = next.get(result.kept().size()).name();
            context.eventPublisher().callEnded(missed, failed.failure(), context.nanoTime() - startNanos);
            throw failed.failure();
        }
        return result;
    }

    private Waiter.Start start(Duration timeOfEarlierLocks, Duration rest) {
        boolean isShort = rest.compareTo(context.answerWithin().dividedBy(2)) < 0;
        return isShort && timeOfEarlierLocks.compareTo(rest) > 0 ? Waiter.Start.LATE : Waiter.Start.IN_TIME;
    }

    private static boolean isNearlyOver(Duration rest) {
        return rest.compareTo(LEAST_WAIT_FOR_A_ROUND.dividedBy(2)) < 0;
    }

    private Duration rest(Duration wait, long startNanos) {
        return wait.minusNanos(context.nanoTime() - startNanos);
    }

    /** The time that earlier locks have left for the next one. A wait of zero stays zero, which means one attempt. */
    private Duration remainingWait(LockName name, Duration wait, Duration overtime, long startNanos) {
        Duration remaining = overtime.isZero()
                ? rest(wait, startNanos)
                : Durations.max(
                        rest(wait, startNanos), Durations.min(WAIT_IN_OVERTIME, rest(wait.plus(overtime), startNanos)));
        if (wait.isZero() || remaining.compareTo(Duration.ZERO) > 0) {
            return wait.isZero() ? wait : remaining;
        }
        Duration elapsed = Duration.ofNanos(context.nanoTime() - startNanos);
        context.eventPublisher().timedOut(name, elapsed.toNanos());
        throw LockTimeoutException.ofUsedUpWait(name.value(), elapsed);
    }

    /** Continues in the background after a time, at most that of a request. */
    private void releaseUnused(List<LeaseHandle> leases, Duration longest) {
        var releases = leases.stream().map(LeaseHandle::startReleaseOfUnused).toList();
        Futures.awaitAll(releases, context.clock(), Durations.min(longest, context.answerWithin()));
    }

    /** Releases leases in their order. Continues in the background when missing answers have cost two time limits. */
    public void release(List<LeaseHandle> leases) {
        Duration patience = context.answerWithin().multipliedBy(2);
        int next = 0;
        while (next < leases.size() && patience.compareTo(Duration.ZERO) > 0) {
            long startNanos = context.nanoTime();
            List<LeaseHandle> some = leases.subList(next, Math.min(leases.size(), next + AcquireRound.MOST_LOCKS));
            if (!releaseAndAwait(some, patience)) {
                patience = rest(patience, startNanos);
            }
            next += some.size();
        }
        for (LeaseHandle lease : leases.subList(next, leases.size())) {
            var unused = lease.startRelease();
        }
    }

    /** Returns false if an answer is missing. */
    private boolean releaseAndAwait(List<LeaseHandle> released, Duration longest) {
        if (released.size() == 1) {
            return released.get(0).release() != ReleaseOutcome.UNKNOWN;
        }
        List<CompletableFuture<ReleaseOutcome>> outcomes =
                released.stream().map(LeaseHandle::startRelease).toList();
        Futures.awaitAll(outcomes, context.clock(), longest);
        return outcomes.stream().noneMatch(outcome -> outcome.getNow(ReleaseOutcome.UNKNOWN) == ReleaseOutcome.UNKNOWN);
    }
}
