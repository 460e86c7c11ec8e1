// SPDX-License-Identifier: Apache-2.0
package io.polylock.engine.internal.call;

import io.polylock.ReleaseOutcome;
import io.polylock.engine.internal.acquire.CallContext;
import io.polylock.engine.internal.common.CallingThread;
import io.polylock.engine.internal.common.LockOptions;
import io.polylock.engine.internal.context.EngineContext;
import io.polylock.engine.internal.lease.LeaseHandle;
import io.polylock.engine.internal.support.Futures;
import io.polylock.spi.LockName;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.concurrent.CompletableFuture;

/** Acquires and releases the locks of {@code acquireAll}. Thread-safe. */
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
        if (locks.size() == 1) {
            Map.Entry<String, LockOptions> only = locks.firstEntry();
            return List.of(oneLock.acquire(new LockName(only.getKey()), only.getValue(), wait));
        }
        locks.forEach((name, options) -> oneLock.check(new LockName(name), options, wait));
        List<AcquireRound.Lock> inOrder = locks.entrySet().stream()
                .map(lock -> new AcquireRound.Lock(new LockName(lock.getKey()), lock.getValue()))
                .toList();
        LockName first = inOrder.getFirst().name();
        oneLock.requireRoom(first);
        CallingThread thread = CallingThread.current();
        return oneLock.blockingCalls()
                .run(
                        first,
                        wait,
                        Duration.ZERO,
                        (time, waits) ->
                                new OrderedAcquire(calls, inOrder, new CallTime(context, time), waits, thread).start());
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
