// SPDX-License-Identifier: Apache-2.0
package io.polylock.engine.internal.call;

import io.polylock.LockBackendException;
import io.polylock.engine.internal.acquire.CallContext;
import io.polylock.engine.internal.concurrent.Interrupts;
import io.polylock.engine.internal.concurrent.VirtualCallers;
import io.polylock.engine.internal.context.EngineContext;
import io.polylock.engine.internal.lease.LeaseHandle;
import io.polylock.engine.internal.support.Futures;
import io.polylock.internal.DurationText;
import io.polylock.spi.LockName;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * Runs the calls for whose leases a thread waits. A call is written once, for any {@link Waits}. A platform thread runs it itself, and a
 * virtual thread hands it to {@link VirtualCallers}. Thread-safe.
 */
final class BlockingCalls {

    /** One attempt of a call. */
    interface Attempt {
        CompletableFuture<List<LeaseHandle>> start(Duration wait, Waits waits);
    }

    private final CallContext calls;
    private final EngineContext context;
    private final StepsFactory factory;
    private final OwnThreadWaits ownThread;

    BlockingCalls(CallContext calls, StepsFactory factory) {
        this.calls = calls;
        this.context = calls.engine();
        this.factory = factory;
        this.ownThread = new OwnThreadWaits(calls, factory);
    }

    OwnThreadWaits ownThread() {
        return ownThread;
    }

    /**
     * Runs a call, and repeats it while the first connection is being made.
     *
     * @param minValidity the time that each lease must have left when a virtual thread continues
     */
    List<LeaseHandle> run(LockName first, Duration wait, Duration minValidity, Attempt attempt)
            throws InterruptedException {
        return calls.firstConnection().run(wait, time -> {
            calls.lifecycle().blockingCallStarted();
            try {
                return context.virtualCallers().mustHandOff()
                        ? handOff(first, time, minValidity, attempt)
                        : Futures.resultOrInterrupt(attempt.start(time, ownThread));
            } finally {
                calls.lifecycle().blockingCallEnded();
            }
        });
    }

    /** The manager renews the leases while the thread waits for its carrier. But a lease without renewal may end meanwhile. */
    private List<LeaseHandle> handOff(LockName first, Duration wait, Duration minValidity, Attempt attempt)
            throws InterruptedException {
        Interrupts.check("before the request for", first);
        long startNanos = context.nanoTime();
        Duration rest = wait;
        while (true) {
            List<LeaseHandle> leases = handOffOnce(rest, attempt);
            Optional<LeaseHandle> tooOld = firstTooOld(leases, minValidity);
            if (tooOld.isEmpty() && !Thread.currentThread().isInterrupted()) {
                return leases;
            }
            Duration remaining = tooOld.map(LeaseHandle::remaining).orElse(Duration.ZERO);
            var releases = leases.reversed().stream()
                    .map(LeaseHandle::startReleaseOfUnused)
                    .toList();
            Futures.awaitAll(releases, context.clock(), context.answerWithin());
            Interrupts.check("during the request for", first);
            rest = wait.minusNanos(context.nanoTime() - startNanos);
            if (!rest.isPositive()) {
                throw new LockBackendException(
                        LockBackendException.Outcome.NOT_APPLIED,
                        "lock '" + tooOld.orElseThrow().lockName() + "' was granted, but only "
                                + DurationText.rounded(remaining)
                                + " of its validity was left when its virtual thread got a carrier, so it was released; use renewal, a longer TTL or a longer wait");
            }
        }
    }

    private List<LeaseHandle> handOffOnce(Duration wait, Attempt attempt) throws InterruptedException {
        VirtualCallers callers = context.virtualCallers();
        ThreadlessWaits waits = new ThreadlessWaits(calls, factory);
        return Futures.resultOrInterrupt(
                callers.awaitEnd(callers.start(() -> attempt.start(wait, waits)), waits::interrupt));
    }

    private static Optional<LeaseHandle> firstTooOld(List<LeaseHandle> leases, Duration minValidity) {
        for (LeaseHandle lease : leases) {
            Duration remaining = lease.remaining();
            if (remaining.isZero() || remaining.compareTo(minValidity) < 0) {
                return Optional.of(lease);
            }
        }
        return Optional.empty();
    }
}
