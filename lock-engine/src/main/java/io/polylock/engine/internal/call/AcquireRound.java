// SPDX-License-Identifier: Apache-2.0
package io.polylock.engine.internal.call;

import io.polylock.engine.internal.acquire.CallContext;
import io.polylock.engine.internal.acquire.PendingStep;
import io.polylock.engine.internal.common.LockOptions;
import io.polylock.engine.internal.common.Slot;
import io.polylock.engine.internal.concurrent.Interrupts;
import io.polylock.engine.internal.context.CallLane;
import io.polylock.engine.internal.context.EngineContext;
import io.polylock.engine.internal.lease.LeaseHandle;
import io.polylock.engine.internal.queue.AttemptContext;
import io.polylock.engine.internal.queue.AttemptResult;
import io.polylock.engine.internal.queue.Recipient;
import io.polylock.engine.internal.request.RequestSender;
import io.polylock.engine.internal.request.ServerLimiters;
import io.polylock.spi.LockName;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;

/**
 * Asks for several locks in one round trip, and keeps those before the first one that it does not get. Used by one thread at a time.
 *
 * <p>It leaves out a lock that another call of this manager holds or waits for, and all later ones, so that it overtakes no such call.
 */
final class AcquireRound {

    static final int MOST_LOCKS = 256;

    private final ServerLimiters.Places places;
    private final List<PendingStep<AttemptResult>> attempts = new ArrayList<>();
    private final List<AttemptResult> missed = new ArrayList<>();

    private AcquireRound(ServerLimiters.Places places) {
        this.places = places;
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

    /** Sends nothing unless it can ask for at least two locks. {@link #finish} must follow when the {@link #answers} are complete. */
    static AcquireRound start(CallContext calls, CallLane lane, List<Lock> locks, Duration timeLimit) {
        EngineContext context = calls.engine();
        List<Slot> possible = locks.stream()
                .map(lock -> slot(lock, context))
                .takeWhile(slot -> calls.waitQueues(slot.storedName()).isUnused(slot.storedName()))
                .toList();
        calls.lifecycle().requireOpen();
        AcquireRound round =
                new AcquireRound(lane.acquireLimiter().takeFreePlaces(possible.size() < 2 ? List.of() : possible));
        if (round.places.count() >= 2) {
            round.ask(calls, lane.sender().forSeveral(), locks, possible.subList(0, round.places.count()), timeLimit);
        }
        return round;
    }

    /** A round asks for one permit of a lock. If that is taken, the call searches for another. */
    private static Slot slot(Lock lock, EngineContext context) {
        LockOptions options = lock.options();
        int permit = options.hasPermits() ? 1 + context.clock().random().nextInt(options.permits()) : 1;
        return Slot.of(lock.name(), permit).withMode(options.mode());
    }

    private void ask(CallContext calls, RequestSender sender, List<Lock> locks, List<Slot> slots, Duration timeLimit) {
        try {
            long startNanos = calls.engine().nanoTime();
            Recipient recipient = () -> missed.isEmpty() ? OptionalLong.of(startNanos) : OptionalLong.empty();
            AttemptContext attemptContext = AttemptContext.firstAsk(recipient);
            for (int i = 0; i < slots.size(); i++) {
                attempts.add(
                        calls.attempt().start(sender, slots.get(i), locks.get(i).options(), timeLimit, attemptContext));
            }
        } catch (RuntimeException | Error e) {
            places.giveBack();
            throw e;
        }
    }

    List<? extends CompletableFuture<?>> answers() {
        return attempts.stream().map(PendingStep::answer).toList();
    }

    /** Turns the answers into leases. An interrupt stays set. */
    Result finish() {
        try {
            return result();
        } finally {
            places.giveBack();
        }
    }

    private Result result() {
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
