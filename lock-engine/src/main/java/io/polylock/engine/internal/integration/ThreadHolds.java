// SPDX-License-Identifier: Apache-2.0
package io.polylock.engine.internal.integration;

import io.polylock.DistributedLock;
import io.polylock.Lease;
import io.polylock.LockManager;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;

/**
 * The leases that a thread holds in one of the two reentrant ways. The other way shares them, so that no thread waits for itself.
 * A caller that may have a proxy of the manager passes the result of {@link #behindProxy}.
 */
public final class ThreadHolds {

    public static final ThreadHolds OF_THREAD_LOCKS = new ThreadHolds();
    public static final ThreadHolds OF_ANNOTATIONS = new ThreadHolds();

    /**
     * A lease that the thread holds.
     *
     * @param sharing keeps the lease until the step that it returns has run, on any thread
     */
    public record Offer(Lease lease, int permits, Supplier<Runnable> sharing) {}

    /** Concurrent, because a JTA transaction may end on another thread. */
    @SuppressWarnings("ThreadLocalUsage") // both instances are static
    private final ThreadLocal<Map<List<Object>, Offer>> offers = new ThreadLocal<>();

    /**
     * An argument for {@link LockManager#threadLocks}, in which the manager that gets it notes itself. A proxy may replace the results
     * of a manager, but passes its arguments on.
     */
    public static final class ManagerProbe implements UnaryOperator<DistributedLock> {

        private LockManager lastReached;

        private ManagerProbe(LockManager first) {
            this.lastReached = first;
        }

        public void reached(LockManager manager) {
            lastReached = manager;
        }

        @Override
        public DistributedLock apply(DistributedLock lock) {
            return lock;
        }
    }

    private ThreadHolds() {}

    /** Returns the manager to which a proxy passes its calls now, or else the manager itself. */
    public static LockManager behindProxy(LockManager manager) {
        ManagerProbe probe = new ManagerProbe(manager);
        manager.threadLocks(probe);
        return probe.lastReached;
    }

    /** Returns the step that withdraws the offer. */
    public Runnable add(LockManager manager, Offer offer) {
        Map<List<Object>, Offer> ofThread = Objects.requireNonNullElseGet(offers.get(), ConcurrentHashMap::new);
        offers.set(ofThread);
        List<Object> key = List.of(manager, offer.lease().lockName());
        ofThread.put(key, offer);
        return () -> {
            ofThread.remove(key);
            if (ofThread.isEmpty() && Map.of().equals(offers.get())) {
                offers.remove();
            }
        };
    }

    public Optional<Offer> find(LockManager manager, String name) {
        return Optional.ofNullable(offers.get()).map(ofThread -> ofThread.get(List.of(manager, name)));
    }
}
