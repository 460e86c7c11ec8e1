// SPDX-License-Identifier: Apache-2.0
package io.polylock.internal;

import io.polylock.LockBackendException.Outcome;
import io.polylock.LockTimeoutException;
import io.polylock.ReleaseOutcome;
import io.polylock.internal.common.LockOptions;
import io.polylock.internal.lease.LeaseHandle;
import io.polylock.internal.queue.AttemptResult;
import io.polylock.internal.support.Futures;
import io.polylock.spi.LockName;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * Acquires and releases the locks of {@code acquireAll}. Thread-safe.
 *
 * <p>A call waits only for the first lock that it lacks, and holds no later one meanwhile, so calls cannot wait for each other forever.
 * To save round trips it begins with an {@link AcquireRound}. After a taken lock it asks for one after the other, so that it cannot starve.
 */
record SeveralLocks(EngineContext context, AcquireRound round, OneLock oneLock) {

    /** Two rounds at the same time may each get a part of the locks. A shorter wait leaves neither call the time to get the rest. */
    private static final Duration LEAST_WAIT_FOR_A_ROUND = Duration.ofMillis(100);

    /** Waits for one lock on the calling thread. */
    interface OneLock {
        LeaseHandle acquire(
                LockName name, LockOptions options, Duration wait, Duration timeBefore, Duration timeOfEarlierLocks)
                throws InterruptedException;
    }

    /** Acquires all locks, or none of them. Returns the leases in the order of the locks. */
    List<LeaseHandle> acquire(List<AcquireRound.Lock> locks, Duration wait) throws InterruptedException {
        long startNanos = now();
        List<LeaseHandle> leases = new ArrayList<>();
        try {
            boolean hasRounds = sharesRoundTrips(locks)
                    && wait.compareTo(LEAST_WAIT_FOR_A_ROUND) >= 0
                    && !Thread.currentThread().isInterrupted();
            if (hasRounds) {
                acquireInRounds(locks, wait, startNanos, leases);
            }
            // The time of a round does not excuse a silent store.
            long roundNanos = hasRounds ? now() - startNanos : 0;
            for (AcquireRound.Lock lock : locks.subList(leases.size(), locks.size())) {
                Duration remaining =
                        leases.isEmpty() && !hasRounds ? wait : remainingWait(lock.name(), wait, startNanos);
                leases.add(oneLock.acquire(
                        lock.name(),
                        lock.options(),
                        remaining,
                        wait.minus(remaining),
                        wait.minus(remaining).minusNanos(roundNanos)));
            }
            leases.forEach(LeaseHandle::requireHeld);
            return leases;
        } catch (InterruptedException | RuntimeException | Error e) {
            Collections.reverse(leases);
            releaseUnused(leases, context.answerWithin());
            throw e;
        }
    }

    private boolean sharesRoundTrips(List<?> locks) {
        return locks.size() > 1 && !context.asyncLane().sender().blocks();
    }

    /** Adds the leases of the first locks, as far as they are free. */
    private void acquireInRounds(
            List<AcquireRound.Lock> locks, Duration wait, long startNanos, List<LeaseHandle> leases)
            throws InterruptedException {
        Duration answerWithin = context.answerWithin();
        AcquireRound.Result result;
        do {
            result = round.run(
                    locks.subList(leases.size(), locks.size()), wait.compareTo(answerWithin) < 0 ? wait : answerWithin);
            leases.addAll(result.kept());
            releaseUnused(result.unused(), rest(wait, startNanos));
            if (Thread.interrupted()) {
                throw new InterruptedException("interrupted during the request for lock '"
                        + locks.get(0).name() + "'");
            }
        } while (result.missed().isEmpty()
                && !result.kept().isEmpty()
                && leases.size() < locks.size()
                && rest(wait, startNanos).compareTo(answerWithin) >= 0);
        if (result.missed().isPresent()
                && result.missed().get() instanceof AttemptResult.Failed failed
                && (failed.failure().outcome() == Outcome.REFUSED
                        || rest(wait, startNanos).compareTo(LEAST_WAIT_FOR_A_ROUND.dividedBy(2)) < 0)) {
            context.eventPublisher()
                    .failed(locks.get(leases.size()).name(), failed.failure().outcome(), now() - startNanos);
            throw failed.failure();
        }
    }

    private Duration rest(Duration wait, long startNanos) {
        return wait.minusNanos(now() - startNanos);
    }

    /** The time that earlier locks have left for the next one. A wait of zero stays zero, which means one attempt. */
    private Duration remainingWait(LockName name, Duration wait, long startNanos) {
        Duration remaining = rest(wait, startNanos);
        if (wait.isZero() || remaining.compareTo(Duration.ZERO) > 0) {
            return wait.isZero() ? wait : remaining;
        }
        Duration elapsed = wait.minus(remaining);
        context.eventPublisher().timedOut(name, elapsed.toNanos());
        throw LockTimeoutException.ofUsedUpWait(name.value(), elapsed);
    }

    /** Continues in the background after a time, at most that of a request, or after a missing answer. */
    private void releaseUnused(List<LeaseHandle> leases, Duration longest) {
        Duration answerWithin = context.answerWithin();
        if (!context.asyncLane().sender().blocks()) {
            Futures.awaitAll(
                    leases.stream().map(LeaseHandle::startReleaseOfUnused).toList(),
                    context.clock(),
                    longest.compareTo(answerWithin) < 0 ? longest : answerWithin);
            return;
        }
        long startNanos = now();
        boolean answered = true;
        for (LeaseHandle lease : leases) {
            if (answered && now() - startNanos < longest.toNanos()) {
                answered = lease.releaseUnused() != ReleaseOutcome.UNKNOWN;
            } else {
                lease.end();
                context.asyncRequestPool().execute(lease::releaseUnused);
            }
        }
    }

    /** Releases leases in their order. Continues in the background when missing answers have cost two time limits. */
    void release(List<LeaseHandle> leases) {
        int atOnce = sharesRoundTrips(leases) ? AcquireRound.MOST_LOCKS : 1;
        Duration patience = context.answerWithin().multipliedBy(2);
        int next = 0;
        while (next < leases.size() && patience.compareTo(Duration.ZERO) > 0) {
            long startNanos = now();
            List<LeaseHandle> some = leases.subList(next, Math.min(leases.size(), next + atOnce));
            if (!releaseAndAwait(some, patience)) {
                patience = rest(patience, startNanos);
            }
            next += some.size();
        }
        List<LeaseHandle> remaining = leases.subList(next, leases.size());
        if (!remaining.isEmpty()) {
            remaining.forEach(LeaseHandle::end);
            // One task, so that the other threads stay free for asynchronous calls.
            context.asyncRequestPool().execute(() -> remaining.forEach(LeaseHandle::release));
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

    private long now() {
        return context.clock().nanoTime();
    }
}
