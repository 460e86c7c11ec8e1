// SPDX-License-Identifier: Apache-2.0
package io.polylock.engine.internal.call;

import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.engine.internal.acquire.AcquireSteps;
import io.polylock.engine.internal.acquire.CallContext;
import io.polylock.engine.internal.acquire.Progress;
import io.polylock.engine.internal.common.Slot;
import io.polylock.engine.internal.context.EngineContext;
import io.polylock.engine.internal.lease.LeaseHandle;
import io.polylock.engine.internal.permit.SlotSearch;
import io.polylock.engine.internal.queue.AttemptResult;
import io.polylock.engine.internal.queue.TimeoutReason;
import io.polylock.engine.internal.queue.Waiter;
import io.polylock.engine.internal.request.RequestSender;
import io.polylock.internal.DurationText;
import io.polylock.spi.LockName;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;

/** The steps of a call with a wait of zero, which skips the queue. Its waiter has the timeout of a request. */
public final class SingleAttempt implements AcquireSteps {

    /** Ends the steps of {@code tryAcquire} if the lock is taken. It never reaches the application. */
    static final class Taken extends RuntimeException {
        private static final long serialVersionUID = 1;

        Taken() {
            super("the lock is taken", null, /* enableSuppression= */ false, /* writableStackTrace= */ false);
        }
    }

    private final EngineContext context;
    private final Waiter waiter;
    private final SlotSearch search;

    /** The first request and the deadline compete for this flag. Either the request is sent, or the call fails without one. */
    private final AtomicBoolean decided = new AtomicBoolean();

    private boolean started;
    private long timeLimitNanos;

    /**
     * The time at which the next request became due. Its timeout counts from here, because it may first wait behind other asynchronous
     * requests.
     */
    private long dueNanos;

    public SingleAttempt(CallContext calls, RequestSender sender, Waiter waiter) {
        this.context = calls.engine();
        this.waiter = waiter;
        this.search = new SlotSearch(
                calls, sender, waiter.name(), waiter.options(), waiter.origin().recipient(), () -> timeLimitNanos);
        this.dueNanos = context.nanoTime();
    }

    /** Returns the lease of a search that has ended, or empty if other owners hold the lock. */
    private static Optional<LeaseHandle> lease(LockName name, AttemptResult result) {
        return switch (result) {
            case AttemptResult.Acquired(var lease) -> Optional.of(lease);
            case AttemptResult.Contended(var _, var obstacle)
            when obstacle == AttemptResult.Obstacle.OWN_REQUEST -> throw TimeoutReason.heldByOwnRequest(name);
            case AttemptResult.Contended _ -> Optional.empty();
            case AttemptResult.Failed(var failure, var _) -> throw failure;
        };
    }

    @Override
    public void join() {}

    @Override
    public Progress runUntilPause() throws InterruptedException {
        if (!search.isPending()) {
            timeLimitNanos = context.answerWithin().toNanos() - (context.nanoTime() - dueNanos);
            if (timeLimitNanos <= 0 || (!started && !decided.compareAndSet(false, true))) {
                throw notSent();
            }
            started = true;
        }
        Optional<AttemptResult> result = search.advance();
        dueNanos = context.nanoTime();
        if (result.isEmpty()) {
            return search.unfinished();
        }
        return new Progress.Done(lease(waiter.name(), result.get())
                .orElseThrow(() -> waiter.origin().miss() == Waiter.Miss.EMPTY
                        ? new Taken()
                        : search.timeoutException(waiter, Duration.ZERO)));
    }

    @Override
    public Optional<Slot> nextSlot() {
        return Optional.of(search.nextSlot());
    }

    @Override
    public Optional<RuntimeException> timeOut() {
        return decided.compareAndSet(false, true) ? Optional.of(notSent()) : Optional.empty();
    }

    private LockBackendException notSent() {
        return new LockBackendException(
                Outcome.NOT_APPLIED,
                "lock '" + waiter.name() + "': the store did not answer the calls before this one within "
                        + DurationText.exact(context.answerWithin()));
    }

    @Override
    public Optional<LeaseHandle> leave() {
        return Optional.empty();
    }
}
