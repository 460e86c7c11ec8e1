// SPDX-License-Identifier: Apache-2.0
package io.polylock.engine.internal.call;

import io.polylock.LockBackendException.Outcome;
import io.polylock.LockException;
import io.polylock.LockTimeoutException;
import io.polylock.engine.internal.acquire.CallContext;
import io.polylock.engine.internal.common.CallingThread;
import io.polylock.engine.internal.common.Durations;
import io.polylock.engine.internal.concurrent.Interruptible;
import io.polylock.engine.internal.concurrent.Interrupts;
import io.polylock.engine.internal.context.EngineContext;
import io.polylock.engine.internal.lease.LeaseHandle;
import io.polylock.engine.internal.queue.AttemptResult;
import io.polylock.engine.internal.queue.Waiter;
import io.polylock.engine.internal.support.Futures;
import io.polylock.internal.Checks;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * Acquires the locks of one {@code acquireAll} in their order, or none of them. Its steps run one after another.
 *
 * <p>A call waits only for the first lock that it lacks, and holds no later one meanwhile, so calls cannot wait for each other forever.
 * To save round trips it asks in {@link AcquireRound}s. After a taken lock these begin with two locks and double, so that few are taken in vain.
 */
final class OrderedAcquire {

    /** What the call waits for, and what it does then. */
    private record Step(CompletableFuture<?> awaited, Interruptible<Optional<Step>> next) {}

    private final CallContext calls;
    private final EngineContext context;
    private final List<AcquireRound.Lock> locks;
    private final CallTime time;
    private final Waits waits;
    private final CallingThread thread;
    private final List<LeaseHandle> leases = new ArrayList<>();
    private final CompletableFuture<List<LeaseHandle>> result = new CompletableFuture<>();

    private int roundSize = AcquireRound.MOST_LOCKS;

    OrderedAcquire(CallContext calls, List<AcquireRound.Lock> locks, CallTime time, Waits waits, CallingThread thread) {
        this.thread = thread;
        this.calls = calls;
        this.context = calls.engine();
        this.locks = locks;
        this.time = time;
        this.waits = waits;
    }

    /** Returns the leases in the order of the locks. */
    CompletableFuture<List<LeaseHandle>> start() {
        run(this::askForFreeLocks);
        return result;
    }

    private void run(Interruptible<Optional<Step>> first) {
        Optional<Step> step = orGiveUp(first);
        while (step.isPresent() && step.get().awaited.isDone()) {
            step = orGiveUp(step.get().next);
        }
        step.ifPresent(pending -> {
            var _ = pending.awaited.whenComplete((_, _) -> waits.lane().steps().execute(() -> run(pending.next)));
        });
    }

    private Optional<Step> orGiveUp(Interruptible<Optional<Step>> next) {
        try {
            return next.run();
        } catch (InterruptedException | RuntimeException | Error e) {
            return giveUp(e);
        }
    }

    private Optional<Step> giveUp(Throwable failure) {
        try {
            return Optional.of(new Step(releaseUnused(leases.reversed(), context.answerWithin()), () -> fail(failure)));
        } catch (RuntimeException | Error noThread) {
            return fail(failure);
        }
    }

    private Optional<Step> fail(Throwable failure) {
        result.completeExceptionally(failure);
        return Optional.empty();
    }

    /** Asks for the next locks. Sends nothing if the time is too short. */
    private Optional<Step> askForFreeLocks() {
        if (leases.size() == locks.size()) {
            leases.forEach(LeaseHandle::requireHeld);
            result.complete(leases);
            return Optional.empty();
        }
        if (!time.allowsRound() || waits.isInterrupted()) {
            return afterRound(AcquireRound.Result.NONE);
        }
        Waiter.Start start = time.nextStart();
        List<AcquireRound.Lock> next = locks.subList(leases.size(), Math.min(locks.size(), leases.size() + roundSize));
        AcquireRound round = AcquireRound.start(
                calls, waits.lane(), next, context.timeLimit(Checks.saturatedNanos(time.remaining())));
        // This wait needs no tight limit, because the backend ends each request at its timeout.
        return Optional.of(new Step(
                waits.forAll(round.answers(), Checks.LARGEST_TTL),
                () -> answered(round.finish(), next.getFirst(), start)));
    }

    private Optional<Step> answered(AcquireRound.Result round, AcquireRound.Lock first, Waiter.Start start) {
        round.kept().forEach(lease -> leases.add(lease.acquiredBy(thread)));
        return Optional.of(new Step(releaseUnused(round.unused(), time.remaining()), () -> {
            time.roundEnded(round);
            if (waits.isInterrupted()) {
                throw Interrupts.of("during the request for", first.name());
            }
            boolean mayBlameStore = start == Waiter.Start.IN_TIME && time.isNearlyOver();
            if (round.missed().isPresent()
                    && round.missed().get() instanceof AttemptResult.Failed failed
                    && (failed.failure().outcome() == Outcome.REFUSED || mayBlameStore)) {
                throw published(failed.failure());
            }
            return afterRound(round);
        }));
    }

    private Optional<Step> afterRound(AcquireRound.Result round) {
        roundSize = round.missed().isPresent() ? 2 : Math.min(AcquireRound.MOST_LOCKS, 2 * roundSize);
        return round.missed().isPresent() || round.kept().isEmpty() ? waitForNextLock() : askForFreeLocks();
    }

    private Optional<Step> waitForNextLock() {
        AcquireRound.Lock lock = locks.get(leases.size());
        calls.lifecycle().requireOpen();
        if (time.isOver()) {
            throw published(LockTimeoutException.ofUsedUpWait(lock.name().value(), time.elapsed()));
        }
        CompletableFuture<LeaseHandle> lease =
                waits.forLock(lock.name(), lock.options(), time.restOfWait(), time.origin());
        return Optional.of(new Step(lease, () -> {
            try {
                leases.add(Futures.resultOrInterrupt(lease).acquiredBy(thread));
            } catch (LockException e) {
                throw published(e);
            }
            time.waitEnded();
            return askForFreeLocks();
        }));
    }

    /** Publishes that the first lock which the call lacks has ended it. */
    private LockException published(LockException failure) {
        context.eventPublisher()
                .callEnded(
                        locks.get(leases.size()).name(), failure, time.elapsed().toNanos());
        return failure;
    }

    /**
     * Releases leases that the caller will not get. Waits for the given time, at most for one request timeout; the releases then
     * continue in the background.
     */
    private CompletableFuture<?> releaseUnused(List<LeaseHandle> unused, Duration longest) {
        var releases = unused.stream().map(LeaseHandle::startReleaseOfUnused).toList();
        return waits.forAll(releases, Durations.min(longest, context.answerWithin()));
    }
}
