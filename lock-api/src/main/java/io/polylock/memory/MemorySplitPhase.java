// SPDX-License-Identifier: Apache-2.0
package io.polylock.memory;

import io.polylock.LockBackendException;
import io.polylock.spi.Acquisition;
import io.polylock.spi.Handover;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockRequest;
import io.polylock.spi.OwnerToken;
import io.polylock.spi.Ownership;
import io.polylock.spi.QuorumMember;
import io.polylock.spi.SplitPhase;
import io.polylock.spi.Vote;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Supplier;

/** Carries out each request at once and keeps its answer, because the store does not wait. Thread-safe. */
@SuppressWarnings("deprecation") // SplitPhase keeps working for the programs that call it.
final class MemorySplitPhase implements SplitPhase {

    private final LockBackend backend;
    private final Handover handover;
    private final QuorumMember member;

    MemorySplitPhase(LockBackend backend, Handover handover, QuorumMember member) {
        this.backend = backend;
        this.handover = handover;
        this.member = member;
    }

    @Override
    public Pending<Acquisition> tryAcquire(LockRequest request) {
        return answered(() -> backend.tryAcquire(request));
    }

    @Override
    public Pending<Ownership> renew(LockRequest request) {
        return answered(() -> backend.renew(request));
    }

    @Override
    public Pending<Ownership> release(LockRequest request) {
        return answered(() -> backend.release(request));
    }

    @Override
    public Pending<Acquisition> handOver(OwnerToken giver, LockRequest heir) {
        return answered(() -> handover.handOver(giver, heir));
    }

    @Override
    public Pending<Vote.Join> join(LockRequest request, Optional<OwnerToken> giver) {
        return answered(() -> member.join(request, giver));
    }

    @Override
    public Pending<Vote.Confirmation> confirm(LockRequest request, String incarnation, long token, Duration maxSkew) {
        return answered(() -> member.confirm(request, incarnation, token, maxSkew));
    }

    private static <T> Pending<T> answered(Supplier<T> operation) {
        try {
            Optional<T> answer = Optional.of(operation.get());
            return longest -> answer;
        } catch (LockBackendException failure) {
            return longest -> {
                throw failure;
            };
        }
    }
}
