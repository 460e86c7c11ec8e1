// SPDX-License-Identifier: Apache-2.0
package io.polylock.engine.internal.lifecycle;

import io.polylock.LockBackendException;
import io.polylock.ManagerState;
import io.polylock.engine.internal.lease.ActiveLease;
import io.polylock.engine.internal.queue.Recipient;
import io.polylock.engine.internal.queue.Waiter;
import io.polylock.engine.internal.support.Stripes;
import io.polylock.internal.Checks;
import io.polylock.spi.LockClock;
import io.polylock.spi.LockName;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * Tracks the open leases and the running calls of a manager, so that {@code close()} can wait for them. Thread-safe.
 */
public final class ManagerLifecycle {

    /**
     * The interval in which a closing manager checks for leases that were garbage-collected, because nothing reports
     * that.
     */
    private static final long CHECK_INTERVAL_NANOS = Duration.ofMillis(250).toNanos();

    private final LockClock clock;
    private final int maxCalls;
    private final LockClock.Pause closerPause;

    private final Stripes<Stripe> stripes = new Stripes<>(Stripe::new);
    private final AtomicInteger runningCalls = new AtomicInteger();
    private final AtomicInteger trackedRequests = new AtomicInteger();
    private final AtomicLong trackedAnswers = new AtomicLong();

    /** The blocking calls that have not returned. They may hold locks between their waits, and while they wait for a carrier. */
    private final AtomicInteger blockingCalls = new AtomicInteger();

    /** Set before the stripes are read. So a call or lease that enters its stripe is either found there, or sees this flag. */
    private volatile boolean closing;

    /** The leases and calls of some locks. Its monitor guards both. */
    private static final class Stripe {

        final Set<ActiveLease> leases = new LinkedHashSet<>();

        /** The running calls, each with the action that ends it when the manager closes. */
        final Map<Waiter, Runnable> calls = new LinkedHashMap<>();
    }

    public ManagerLifecycle(LockClock clock, int maxCalls) {
        this.maxCalls = maxCalls;
        this.clock = clock;
        this.closerPause = clock.newPause();
    }

    /**
     * Registers a call.
     *
     * @throws IllegalStateException if the manager is closed
     */
    public void callStarted(Waiter call, Runnable onClose) {
        Stripe stripe = stripes.of(call.name());
        synchronized (stripe) {
            requireOpen();
            stripe.calls.put(call, onClose);
            runningCalls.incrementAndGet();
        }
    }

    /** Throws {@link LockBackendException} if too many calls wait already. */
    public void requireRoom(LockName name) {
        // The call of a virtual thread is registered only when another thread has started it.
        if (Math.max(runningCalls.get(), blockingCalls.get()) >= maxCalls) {
            throw new LockBackendException(
                    LockBackendException.Outcome.NOT_APPLIED,
                    "lock '" + name + "' was not requested, because " + maxCalls
                            + " calls of this manager wait already; start fewer calls at a time, or raise ManagerOptions.withMaxWaitingCalls and the heap");
        }
    }

    /**
     * Makes a closing manager wait until a call has returned, or has released the locks that it has so far. Takes no lock.
     *
     * @throws IllegalStateException if the manager is closed
     */
    public void blockingCallStarted() {
        blockingCalls.incrementAndGet();
        if (closing) {
            blockingCallEnded();
            throw closedException();
        }
    }

    public void blockingCallEnded() {
        blockingCalls.decrementAndGet();
        wakeCloser();
    }

    private void wakeCloser() {
        if (closing) {
            closerPause.wake();
        }
    }

    public void callEnded(Waiter call) {
        Stripe stripe = stripes.of(call.name());
        synchronized (stripe) {
            if (stripe.calls.remove(call) != null) {
                runningCalls.decrementAndGet();
            }
        }
        wakeCloser();
    }

    /** Makes a closing manager wait for a request that no call waits for. */
    void track(CompletableFuture<?> request) {
        trackedRequests.incrementAndGet();
        var _ = request.whenComplete((_, failure) -> {
            trackedAnswers.addAndGet(failure == null ? 1 : 0);
            trackedRequests.decrementAndGet();
            closerPause.wake();
        });
    }

    public void requireOpen() {
        if (closing) {
            throw closedException();
        }
    }

    public static IllegalStateException closedException() {
        return new IllegalStateException("the lock manager is closed");
    }

    /** Returns false if the manager is closing and accepts no lease. */
    boolean leaseStarted(ActiveLease lease) {
        Stripe stripe = stripes.of(lease.request().name());
        synchronized (stripe) {
            return !closing && stripe.leases.add(lease);
        }
    }

    void leaseEnded(ActiveLease lease) {
        Stripe stripe = stripes.of(lease.request().name());
        synchronized (stripe) {
            stripe.leases.remove(lease);
        }
        wakeCloser();
    }

    /** Returns the open leases, the oldest first. */
    public List<ActiveLease> leases() {
        List<ActiveLease> leases = collect(stripe -> stripe.leases);
        leases.sort(Comparator.comparingLong(ActiveLease::id));
        return leases;
    }

    /** Leaves out the waiters that queue for single permits, because the calls on whose behalf they do so are counted. */
    public ManagerState describe() {
        List<ManagerState.Held> held = collect(stripe -> stripe.leases).stream()
                .flatMap(lease -> lease.describe().stream())
                .sorted(Comparator.comparing(ManagerState.Held::heldFor).reversed())
                .toList();
        List<Waiter> waiters = collect(stripe -> stripe.calls.keySet());
        long now = clock.nanoTime();
        Map<String, ManagerState.Waiting> waits = new TreeMap<>();
        for (Waiter call : waiters) {
            if (call.origin().recipient() instanceof Recipient.Call) {
                String name = call.slot().lockName().value();
                waits.merge(name, new ManagerState.Waiting(name, 1, call.timeOfCall(now)), ManagerLifecycle::together);
            }
        }
        return new ManagerState(
                held,
                waits.values().stream()
                        .sorted(Comparator.comparing(ManagerState.Waiting::longest)
                                .reversed())
                        .toList());
    }

    private static ManagerState.Waiting together(ManagerState.Waiting some, ManagerState.Waiting others) {
        Duration longest = Collections.max(List.of(some.longest(), others.longest()));
        return new ManagerState.Waiting(some.lockName(), some.calls() + others.calls(), longest);
    }

    private <T> List<T> collect(Function<Stripe, Collection<T>> part) {
        List<T> all = new ArrayList<>();
        for (Stripe stripe : stripes.all()) {
            synchronized (stripe) {
                all.addAll(part.apply(stripe));
            }
        }
        return all;
    }

    /** Refuses new calls and leases, and ends the running calls. */
    public void startClosing() {
        closing = true;
        collect(stripe -> stripe.calls.values()).forEach(Runnable::run);
    }

    /** Waits until every lease was released or garbage-collected. */
    public void awaitNoLeases(Duration longest) throws InterruptedException {
        await(() -> allLeasesMatch(ActiveLease::isAbandoned), longest);
    }

    private boolean allLeasesMatch(Predicate<ActiveLease> condition) {
        return stripes.all().stream().allMatch(stripe -> {
            synchronized (stripe) {
                return stripe.leases.stream().allMatch(condition);
            }
        });
    }

    /** Waits for the running calls and releases. A release may be a hand-over, whose grant needs another release. */
    public void awaitNoRequests(Duration longest) throws InterruptedException {
        await(
                () -> runningCalls.get() == 0 && blockingCalls.get() == 0 && allLeasesMatch(lease -> !lease.isEnded()),
                longest);
    }

    /** Waits for the requests of {@link #track}. Returns true if some are left although others have been answered meanwhile. */
    public boolean awaitTrackedRequests(Duration longest) throws InterruptedException {
        long answersBefore = trackedAnswers.get();
        await(() -> trackedRequests.get() == 0, longest);
        return trackedRequests.get() > 0 && trackedAnswers.get() > answersBefore;
    }

    private void await(BooleanSupplier condition, Duration longest) throws InterruptedException {
        long start = clock.nanoTime();
        long longestNanos = Checks.saturatedNanos(longest);
        while (!condition.getAsBoolean()) {
            long remaining = longestNanos - (clock.nanoTime() - start);
            if (remaining <= 0) {
                return;
            }
            closerPause.await(Duration.ofNanos(Math.min(remaining, CHECK_INTERVAL_NANOS)));
        }
    }
}
