// SPDX-License-Identifier: Apache-2.0
package io.polylock.engine.internal;

import io.polylock.LockManager;
import io.polylock.engine.internal.lease.LeaseHandle;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;

/** The holds of one manager, by thread and name. Each method works on those of the calling thread. Thread-safe. */
final class HoldTable {

    /** A lost hold stays for its {@code unlock()}. That never comes for a lock that is left to expire, so a thread keeps only this many. */
    private static final int MOST_LOST = 256;

    /** The losses are in the order in which other threads have reported them. */
    private record OfThread(Map<String, ReentrantHold> holds, Queue<Loss> losses) {}

    /** The thread may have unlocked the lost hold and acquired the name again, so the name alone does not identify it. */
    private record Loss(String name, long leaseId) {
        boolean isOf(ReentrantHold hold) {
            return hold.lease.id() == leaseId;
        }
    }

    @SuppressWarnings("ThreadLocalUsage") // a thread has no entry while it holds nothing
    private final ThreadLocal<OfThread> threads = new ThreadLocal<>();

    Optional<ReentrantHold> find(String name) {
        return Optional.ofNullable(threads.get()).map(thread -> thread.holds.get(name));
    }

    /** Empty if a call must acquire the lock, which it must also after the thread was told of a loss. */
    Optional<ReentrantHold> toEnter(String name) {
        find(name).filter(ReentrantHold::isLossReported).ifPresent(ReentrantHold::abandon);
        return find(name).filter(hold -> !hold.isLossReported());
    }

    ReentrantHold add(ReentrantHold hold, LockManager manager) {
        OfThread thread = Objects.requireNonNullElseGet(
                threads.get(), () -> new OfThread(new HashMap<>(), new ConcurrentLinkedQueue<>()));
        threads.set(thread);
        hold.outer = Optional.ofNullable(thread.holds.put(hold.lease.lockName(), hold));
        hold.outer.ifPresent(lost -> lost.outer = Optional.empty());
        hold.offer(manager);
        return hold;
    }

    /** Watches the lease of a hold that was just added, and forgets the oldest lost holds. */
    void forgetAfterLoss(LeaseHandle lease) {
        // The action must not refer to a hold, because the manager renews each lease that is reachable.
        Queue<Loss> losses = Objects.requireNonNull(threads.get()).losses;
        Loss loss = new Loss(lease.lockName(), lease.id());
        lease.onLost(_ -> losses.add(loss));
        while (losses.size() > MOST_LOST) {
            Loss oldest = losses.remove();
            find(oldest.name).ifPresent(hold -> {
                hold.outer = hold.outer.filter(outer -> !oldest.isOf(outer) && !oldest.isOf(hold));
                if (oldest.isOf(hold)) {
                    remove(hold);
                }
            });
        }
    }

    void remove(ReentrantHold hold) {
        hold.withdraw();
        OfThread thread = threads.get();
        if (thread != null && thread.holds.remove(hold.lease.lockName(), hold)) {
            hold.outer.ifPresent(lost -> thread.holds.put(lost.lease.lockName(), lost));
            if (thread.holds.isEmpty()) {
                threads.remove();
            }
        }
    }
}
