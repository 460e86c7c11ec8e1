// SPDX-License-Identifier: Apache-2.0
package io.polylock.engine.internal.call;

import io.polylock.engine.internal.acquire.CallContext;
import io.polylock.engine.internal.acquire.PendingStep;
import io.polylock.engine.internal.common.LockOptions;
import io.polylock.engine.internal.common.Slot;
import io.polylock.engine.internal.concurrent.Interrupts;
import io.polylock.engine.internal.context.EngineContext;
import io.polylock.engine.internal.lease.LeaseHandle;
import io.polylock.engine.internal.queue.AttemptContext;
import io.polylock.engine.internal.queue.AttemptResult;
import io.polylock.engine.internal.queue.Recipient;
import io.polylock.engine.internal.support.Futures;
import io.polylock.internal.Checks;
import io.polylock.spi.LockName;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.stream.IntStream;

/**
 * Asks for several locks in one round trip, and keeps those before the first one that it does not get. Thread-safe.
 *
 * <p>It leaves out a lock that another call of this manager holds or waits for, and all later ones, so that it overtakes no such call.
 */
public final class AcquireRound {

    static final int MOST_LOCKS = 256;

    private final EngineContext context;
    private final CallContext calls;

    public AcquireRound(EngineContext context, CallContext calls) {
        this.context = context;
        this.calls = calls;
    }

    record Lock(LockName name, LockOptions options) {}

    /**
     * The end of a round.
     *
     * @param kept the leases of the first locks
     * @param unused the leases that follow a missing lock, which the caller must release before it waits
     * @param missed the result for that lock
     */
    record Result(List<LeaseHandle> kept, List<LeaseHandle> unused, Optional<AttemptResult> missed) {
        static final Result NONE = new Result(List.of(), List.of(), Optional.empty());
    }

    /** Sends nothing unless it can ask for at least two locks. An interrupt does not end the round, and stays set. */
    Result run(List<Lock> locks, Duration timeLimit) {
        List<Slot> possible = locks.stream()
                .map(this::slot)
                .takeWhile(slot -> calls.waitQueues().isUnused(slot.storedName()))
                .toList();
        calls.lifecycle().requireOpen();

        if (possible.size() < 2) {
            return Result.NONE;
        }
        return context.acquireLimiter()
                .runInFreePlaces(possible, slots -> slots.size() < 2 ? Result.NONE : ask(locks, slots, timeLimit));
    }

    /** A round asks for one permit of a lock. If that is taken, the call searches for another. */
    private Slot slot(Lock lock) {
        LockOptions options = lock.options();
        int permit = options.hasPermits() ? 1 + context.clock().random().nextInt(options.permits()) : 1;
        return Slot.of(lock.name(), permit).withMode(options.mode());
    }

    private Result ask(List<Lock> locks, List<Slot> slots, Duration timeLimit) {
        long startNanos = context.nanoTime();
        List<AttemptResult> missed = new ArrayList<>();
        Recipient recipient = () -> missed.isEmpty() ? OptionalLong.of(startNanos) : OptionalLong.empty();
        AttemptContext attemptContext = AttemptContext.firstAsk(recipient);
        List<PendingStep<AttemptResult>> attempts = IntStream.range(0, slots.size())
                .mapToObj(i -> calls.attempt()
                        .start(context.asyncSender(), slots.get(i), locks.get(i).options(), timeLimit, attemptContext))
                .toList();
        // This wait needs no tight limit, because the backend ends each request at its timeout.
        Futures.awaitAll(attempts.stream().map(PendingStep::answer).toList(), context.clock(), Checks.LARGEST_TTL);
        List<LeaseHandle> kept = new ArrayList<>();
        List<LeaseHandle> unused = new ArrayList<>();
        for (PendingStep<AttemptResult> attempt : attempts) {
            AttemptResult result = finish(attempt);
            if (result instanceof AttemptResult.Acquired acquired) {
                (missed.isEmpty() ? kept : unused).add(acquired.lease());
            } else {
                missed.add(result);
            }
        }
        return new Result(kept, unused, missed.stream().findFirst());
    }

    /**
     * Turns an answer into a lease or an undo. An exception counts as "taken", so that the other answers of the round are still
     * handled. The call then asks for this lock alone, and gets the exception again.
     */
    private static AttemptResult finish(PendingStep<AttemptResult> attempt) {
        try {
            return Interrupts.defer(attempt.rest()).orElse(AttemptResult.Contended.TAKEN);
        } catch (RuntimeException | Error closedOrNoThread) {
            return AttemptResult.Contended.TAKEN;
        }
    }
}
