// SPDX-License-Identifier: Apache-2.0
package io.polylock.internal.permit;

import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.internal.common.LockOptions;
import io.polylock.internal.common.Slot;
import io.polylock.internal.queue.AttemptResult;
import io.polylock.internal.queue.Recipient;
import io.polylock.internal.queue.TimeoutReason;
import io.polylock.spi.LockName;
import io.polylock.spi.LockRequest;
import io.polylock.spi.OwnerToken;
import io.polylock.spi.Ownership;
import io.polylock.spi.RenewResult;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * One search for a free permit. It is not atomic, so it can miss a permit that is released meanwhile. Used by one thread.
 *
 * <ol>
 *   <li>The search asks for the slots that this manager does not hold, in random order, so that managers rarely collide.
 *   <li>After three misses it probes all other slots in one round trip, and skips those that have an owner.
 *   <li>It ends with the first grant, with the first failure, or at the deadline.
 * </ol>
 */
final class PermitSearch {

    private static final int MISSES_BEFORE_PROBE = 3;

    private final PermitContext context;
    private final LockName name;
    private final LockOptions options;
    private final LongSupplier remainingNanos;
    private final Set<Integer> taken = new HashSet<>();
    private final TimeoutReason timeoutReason = new TimeoutReason();
    private Optional<Duration> freeIn = Optional.empty();
    private Optional<AttemptResult> failure = Optional.empty();
    private Duration timeLimit = Duration.ZERO;
    private long sentNanos;

    /** @param remainingNanos the time until the deadline; the first request is sent even if none is left */
    PermitSearch(PermitContext context, LockName name, LockOptions options, LongSupplier remainingNanos) {
        this.context = context;
        this.name = name;
        this.options = options;
        this.remainingNanos = remainingNanos;
    }

    AttemptResult run(Recipient recipient) throws InterruptedException {
        if (Thread.interrupted()) {
            throw new InterruptedException("interrupted before the request for lock '" + name + "'");
        }
        List<Integer> permits =
                IntStream.rangeClosed(1, options.permits()).boxed().collect(Collectors.toCollection(ArrayList::new));
        Collections.shuffle(permits, context.clock().random());
        int misses = 0;
        for (int i = 0; i < permits.size() && (misses == 0 || remainingNanos.getAsLong() > 0); i++) {
            Slot slot = Slot.of(name, permits.get(i));
            if (taken.contains(slot.permit()) || isHeldByThisManager(slot)) {
                continue;
            }
            AttemptResult result = context.slots().ask(slot, options, startRequest(), recipient);
            if (!(result instanceof AttemptResult.Contended contended)) {
                return result instanceof AttemptResult.Failed failed ? failed(failed.failure()) : result;
            }
            missed(slot, contended.freeIn());
            if (++misses == MISSES_BEFORE_PROBE) {
                try {
                    probe(permits.subList(i + 1, permits.size()));
                } catch (LockBackendException e) {
                    return failed(e);
                }
            }
        }
        timeoutReason.contended(freeIn);
        return new AttemptResult.Contended(freeIn);
    }

    /** Returns what the search knows about a permit: that it is taken, or that a failure kept the search from asking for it. */
    Optional<AttemptResult> resultOf(int permit) {
        return taken.contains(permit) ? Optional.of(new AttemptResult.Contended(Optional.empty())) : failure;
    }

    TimeoutReason timeoutReason() {
        return timeoutReason;
    }

    private boolean isHeldByThisManager(Slot slot) {
        return context.waitQueues().isHeldByThisManager(slot.storedName());
    }

    /** Returns the time limit of the request. */
    private Duration startRequest() {
        context.slots().requireOpen();
        sentNanos = context.clock().nanoTime();
        timeLimit = Duration.ofNanos(Math.max(
                1, Math.min(remainingNanos.getAsLong(), context.answerWithin().toNanos())));
        return timeLimit;
    }

    private void missed(Slot slot, Optional<Duration> holderTtl) {
        taken.add(slot.permit());
        freeIn = Stream.concat(freeIn.stream(), holderTtl.stream()).min(Comparator.naturalOrder());
        timeoutReason.contended(freeIn);
    }

    /** Renews the slots with a new owner token, which changes nothing (REN-2, REN-3) and shows whether they have an owner. */
    private void probe(List<Integer> permits) throws InterruptedException {
        List<Slot> slots = permits.stream()
                .map(permit -> Slot.of(name, permit))
                .filter(slot -> !isHeldByThisManager(slot))
                .toList();
        if (slots.size() < 2 || context.batchRenewal().isEmpty() || remainingNanos.getAsLong() <= 0) {
            return;
        }
        List<RenewResult> results = renewAll(slots, startRequest());
        for (int i = 0; i < slots.size(); i++) {
            if (results.get(i) instanceof RenewResult.Answered answered
                    && answered.ownership() == Ownership.OTHER_OWNER) {
                taken.add(slots.get(i).permit());
            }
        }
    }

    private List<RenewResult> renewAll(List<Slot> slots, Duration limit) throws InterruptedException {
        OwnerToken newOwner = OwnerToken.random();
        List<LockRequest> requests = slots.stream()
                .map(slot -> new LockRequest(slot.storedName(), newOwner, "", options.requestTtl(), limit))
                .toList();
        try {
            return context.batchRenewal().orElseThrow().renewAll(requests);
        } catch (RuntimeException e) {
            if (Thread.interrupted()) {
                InterruptedException interrupted =
                        new InterruptedException("interrupted during the request for lock '" + name + "'");
                interrupted.addSuppressed(e);
                throw interrupted;
            }
            throw e instanceof LockBackendException known
                    ? known
                    : new LockBackendException(
                            Outcome.NOT_APPLIED, "the backend failed during the request for lock '" + name + "'", e);
        }
    }

    private AttemptResult failed(LockBackendException cause) {
        if (TimeoutReason.wasCutShort(
                timeLimit, context.answerWithin(), context.clock().nanoTime() - sentNanos)) {
            timeoutReason.failedCutShort(cause);
        } else {
            timeoutReason.failed(cause);
        }
        failure = Optional.of(new AttemptResult.Failed(cause));
        return failure.get();
    }
}
