// SPDX-License-Identifier: Apache-2.0
package io.polylock.engine.internal;

import io.polylock.LockManager;
import io.polylock.LockMode;
import io.polylock.ThreadLocks;
import io.polylock.engine.internal.integration.ThreadHolds;
import io.polylock.engine.internal.lease.LeaseHandle;
import io.polylock.engine.internal.support.BestEffort;
import java.util.EnumMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;

/** A lock of {@link ThreadLocks}, and how often its thread has entered it in each mode. Used by that thread. */
final class ReentrantHold {

    final LeaseHandle lease;
    final int permits;

    /** A lost hold of the same name, whose {@code unlock()} may still follow that of this one. */
    Optional<ReentrantHold> outer = Optional.empty();

    private final Map<LockMode, Integer> counts = new EnumMap<>(LockMode.class);

    /** The thread, and each {@code @Locked} call that shares the lease. Those may end on another thread. */
    private final AtomicInteger users = new AtomicInteger(1);

    private final Runnable release;
    private Runnable withdrawal = () -> {};

    /** The depth at which the renewal ends that a nested call has started. Zero without one. */
    private int depthWithoutRenewal;

    /** That call, and the {@code @Locked} calls that have begun during this renewal. */
    private final AtomicInteger usersOfRenewal = new AtomicInteger();

    private boolean isLossReported;
    private boolean isAbandoned;

    ReentrantHold(LeaseHandle lease, int permits, Runnable release) {
        this.lease = lease;
        this.permits = permits;
        this.release = release;
    }

    /** Lets the {@code @Locked} calls of the thread share the lease. */
    void offer(LockManager manager) {
        withdrawal = ThreadHolds.OF_THREAD_LOCKS.add(manager, new ThreadHolds.Offer(lease, permits, this::share));
    }

    /** Keeps the lease and its renewal beyond the unlock, until the returned step has run. */
    private Runnable share() {
        users.incrementAndGet();
        if (depthWithoutRenewal == 0) {
            return this::leave;
        }
        usersOfRenewal.incrementAndGet();
        return () -> {
            leaveRenewal();
            leave();
        };
    }

    private void leaveRenewal() {
        if (usersOfRenewal.decrementAndGet() == 0) {
            lease.stopRenewal();
        }
    }

    void withdraw() {
        withdrawal.run();
        withdrawal = () -> {};
    }

    boolean hasFixedEnd() {
        return !lease.isRenewed() || usersOfRenewal.get() > 0;
    }

    /** To be called before the nested call enters that has prolonged the lease. */
    void prolonged() {
        if (lease.isRenewed() && depthWithoutRenewal == 0 && depth() > 0) {
            depthWithoutRenewal = depth();
            usersOfRenewal.incrementAndGet();
        }
    }

    /** Returns false if the lease is lost. The caller tells that to the application, so later calls acquire the lock anew. */
    boolean checkHeld() {
        if (!lease.isHeld()) {
            isLossReported = true;
            withdraw();
        }
        return !isLossReported;
    }

    boolean isLossReported() {
        return isLossReported;
    }

    boolean isEntered(LockMode mode) {
        return counts.containsKey(mode);
    }

    void enter(LockMode mode) {
        counts.merge(mode, 1, Integer::sum);
    }

    /** Returns true for the last exit. */
    boolean exit(LockMode mode) {
        if (counts.merge(mode, -1, Integer::sum) == 0) {
            counts.remove(mode);
        }
        if (depthWithoutRenewal > 0 && depth() == depthWithoutRenewal) {
            depthWithoutRenewal = 0;
            leaveRenewal();
        }
        return counts.isEmpty();
    }

    /** Releases the lease after the last exit, and reports its loss. */
    void end() {
        if (isAbandoned) {
            throw lease.loss();
        }
        leave();
    }

    /** Releases a lost lease without an exception, because the store may still keep its lock. */
    void abandon() {
        if (!isAbandoned) {
            isAbandoned = true;
            BestEffort.quietly(this::leave);
        }
    }

    private void leave() {
        if (users.decrementAndGet() == 0) {
            release.run();
        }
    }

    private int depth() {
        return counts.values().stream().mapToInt(Integer::intValue).sum();
    }
}
