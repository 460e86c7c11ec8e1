// SPDX-License-Identifier: Apache-2.0
package io.polylock.engine.internal.lease;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.LockMode;
import io.polylock.engine.internal.common.Durations;
import io.polylock.engine.internal.common.EngineSettings;
import io.polylock.engine.internal.context.EngineContext;
import io.polylock.engine.internal.lease.LeaseRenewer.TimeLimit;
import io.polylock.engine.internal.support.FullHeap;
import io.polylock.engine.internal.support.SafeLog;
import io.polylock.spi.LockClock;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.ToLongFunction;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Renews leases for as long as they are held and the application has a reference to them. Thread-safe; requests run
 * outside its monitor.
 *
 * <ol>
 *   <li>{@link #schedule} adds a lease to a batch of leases with similar TTLs that are due at about the same time.
 *   <li>When the batch is due, the timer passes the leases of each server to a queue of that server.
 *   <li>{@link LeaseRenewer} sends the renewals with a long timeout, in one request for several leases if the store can do that.
 *   <li>A lease without an answer after the usual timeout gets further renewals with that limit, on other threads. So does a lease
 *       that has waited in its queue for half of its remaining time. Not earlier, because a slow database would keep its row locked.
 *   <li>A renewed lease is scheduled again. After a failure a lease is scheduled sooner, until its validity ends.
 * </ol>
 *
 * <p>Due times are rounded down to multiples of a tenth of the renewal interval, so that leases share batches. The
 * multiples start at a random time in each manager, which spreads the load on the store.
 */
public final class RenewalScheduler {

    /**
     * Divides the size of a batch after an unknown outcome, because one lease, such as one with a locked row, may have failed them
     * all. The validity allows few attempts, so two failures already turn 256 leases into single ones.
     */
    private static final int SPLIT = 16;

    private final EngineContext context;
    private final LeaseRenewer leaseRenewer;
    private final long roundingOffset;

    /**
     * A batch stays here until it is due, even if it is empty, so that short leases in quick succession share one
     * timer.
     */
    @GuardedBy("this")
    private final Map<BatchKey, Set<ActiveLease>> batches = new HashMap<>();

    @GuardedBy("this")
    private final Map<List<Object>, Executor> pools = new HashMap<>();

    @GuardedBy("this")
    private final Map<List<Object>, RenewalQueue> queues = new HashMap<>();

    /** The leases whose renewal with a long timeout is queued or in flight. */
    private final Set<ActiveLease> awaited = ConcurrentHashMap.newKeySet();

    /**
     * The common properties of the leases of a batch.
     *
     * @param mode readers and writers are kept apart, because a store may need a statement for each, which doubles the time of a mixed
     *     batch
     * @param intervalMagnitude the {@link #magnitude} of the renewal interval
     * @param maxSize the number of leases that may share a request
     */
    private record BatchKey(LockMode mode, int intervalMagnitude, long dueNanos, int maxSize) {

        /** Written by hand for the reason that {@link io.polylock.spi.LockName} gives. */
        @Override
        public boolean equals(@Nullable Object other) {
            return other instanceof BatchKey key
                    && mode == key.mode
                    && intervalMagnitude == key.intervalMagnitude
                    && dueNanos == key.dueNanos
                    && maxSize == key.maxSize;
        }

        @Override
        public int hashCode() {
            return Long.hashCode(dueNanos);
        }
    }

    /**
     * Leases that may share a request and wait for a thread. A thread takes as many as it can, so that a slow store gets larger requests
     * instead of a longer queue.
     */
    private record RenewalQueue(
            Executor threads, TimeLimit timeLimit, int maxBatch, BlockingQueue<ActiveLease> waiting) {

        /** Removes the leases of one request. Returns none if earlier threads have taken all. */
        List<ActiveLease> takeInto(List<ActiveLease> taken) {
            waiting.drainTo(taken, maxBatch - taken.size());
            return taken;
        }
    }

    public RenewalScheduler(EngineContext context) {
        this.context = context;
        this.leaseRenewer = new LeaseRenewer(context);
        this.roundingOffset =
                context.clock().random().nextLong(Duration.ofDays(1).toNanos());
    }

    /**
     * Schedules the next renewal of a lease. The interval counts from the start of the last confirmed request, as the validity does.
     * So the renewal is due at once after a slow answer, and also after a step of the wall clock.
     */
    public void schedule(ActiveLease lease) {
        scheduleWith(lease, key(lease, dueNanos(lease), leaseRenewer.maxBatch(lease)));
    }

    private BatchKey key(ActiveLease lease, long dueNanos, int maxSize) {
        return new BatchKey(lease.slot().mode(), magnitude(leaseRenewer.intervalNanos(lease)), dueNanos, maxSize);
    }

    private long dueNanos(ActiveLease lease) {
        long interval = leaseRenewer.intervalNanos(lease);
        long step = Math.max(1, (long)
                (Long.highestOneBit(interval) * context.settings().renewal().jitter()));
        long latest = lease.state().validityStartNanos() + (lease.state().hasSeenClockStep() ? 0 : interval);
        return latest - Math.floorMod(latest - roundingOffset, step);
    }

    private boolean isDue(ActiveLease lease) {
        return dueNanos(lease) - context.nanoTime() <= 0;
    }

    void scheduleRetries(List<ActiveLease> leases, int maxBatch) {
        long now = context.nanoTime();
        EngineSettings.Renewal settings = context.settings().renewal();
        for (ActiveLease lease : leases) {
            Duration delay =
                    Durations.min(lease.state().ttl().dividedBy(settings.retriesPerTtl()), settings.maxRetryDelay());
            scheduleWith(lease, key(lease, now + delay.toNanos(), maxBatch));
        }
    }

    private void scheduleWith(ActiveLease lease, BatchKey key) {
        lease.state().setNextRenewal(() -> addToBatch(lease, key));
    }

    private synchronized LockClock.Scheduled addToBatch(ActiveLease lease, BatchKey key) {
        Set<ActiveLease> batch = batches.computeIfAbsent(key, this::newBatch);
        batch.add(lease);
        return () -> removeFromBatch(lease, batch);
    }

    private Set<ActiveLease> newBatch(BatchKey key) {
        // The task runs again after an OutOfMemoryError, and must not lose the leases that it has taken.
        List<ActiveLease> taken = new ArrayList<>();
        context.sharedTimer().after(Duration.ofNanos(key.dueNanos - context.nanoTime()), () -> startBatch(key, taken));
        return new LinkedHashSet<>();
    }

    private synchronized void removeFromBatch(ActiveLease lease, Set<ActiveLease> batch) {
        batch.remove(lease);
    }

    /** The number of scheduled batches. For tests. */
    public synchronized int size() {
        return batches.size();
    }

    private void startBatch(BatchKey key, List<ActiveLease> leasesByLock) {
        takeBatch(key, leasesByLock);
        if (key.mode == LockMode.READ) {
            // The readers of a lock go into the same request, which then rewrites their group once.
            leasesByLock.sort(
                    Comparator.comparing(lease -> lease.request().name().value()));
        }
        Map<String, List<ActiveLease>> byServer = leasesByLock.stream()
                .collect(Collectors.groupingBy(
                        lease -> context.store().serverOf(lease.request().name())));
        byServer.forEach((server, due) -> {
            Map<TimeLimit, List<ActiveLease>> byTimeLimit = new EnumMap<>(TimeLimit.class);
            for (ActiveLease lease : due) {
                TimeLimit timeLimit = awaited.add(lease) ? TimeLimit.LONG : TimeLimit.USUAL;
                byTimeLimit.computeIfAbsent(timeLimit, _ -> new ArrayList<>()).add(lease);
            }
            scheduleNextAttempt(
                    byTimeLimit.getOrDefault(TimeLimit.LONG, List.of()),
                    key.maxSize,
                    lease -> Math.min(lease.state().remainingNanos() / 2, leaseRenewer.longTimeLimitNanos(lease)));
            byTimeLimit.forEach((timeLimit, leases) -> startRequests(queue(server, key, timeLimit), leases));
        });
    }

    /** Plans another renewal in case the present one gets no answer in time. An answer cancels it, by scheduling the regular one. */
    private void scheduleNextAttempt(List<ActiveLease> leases, int maxBatch, ToLongFunction<ActiveLease> delay) {
        leases.stream().mapToLong(delay).min().ifPresent(nanos -> {
            BatchKey next = key(leases.get(0), context.nanoTime() + nanos, Math.max(1, maxBatch / SPLIT));
            leases.forEach(lease -> scheduleWith(lease, next));
        });
    }

    private synchronized void takeBatch(BatchKey key, List<ActiveLease> taken) {
        Set<ActiveLease> batch = batches.get(key);
        if (batch != null) {
            taken.addAll(batch);
            batches.remove(key);
            batch.clear(); // Each lease refers to the set, and must not keep the other leases in memory.
        }
    }

    private void startRequests(RenewalQueue queue, List<ActiveLease> leases) {
        queue.waiting().addAll(leases);
        for (int left = leases.size(); left > 0; left -= queue.maxBatch()) {
            try {
                List<ActiveLease> taken = new ArrayList<>();
                queue.threads().execute(FullHeap.repeating(() -> renew(queue.takeInto(taken), queue)));
            } catch (RejectedExecutionException managerClosed) {
                SafeLog.log(Level.DEBUG, "leases are not renewed, because the manager is closed");
            } catch (RuntimeException | Error noThread) {
                List<ActiveLease> unsent = queue.takeInto(new ArrayList<>());
                stopAwaiting(unsent, queue);
                scheduleRetries(unsent, queue.maxBatch());
            }
        }
    }

    /**
     * Records that the renewals with the long timeout have ended. This comes before the next ones are scheduled, because those may be
     * due at once and would get only the usual timeout.
     */
    private void stopAwaiting(List<ActiveLease> leases, RenewalQueue queue) {
        if (queue.timeLimit() == TimeLimit.LONG) {
            leases.forEach(awaited::remove);
        }
    }

    /**
     * Returns the queue for a batch. Each server and each size of timeout has its own threads, and so have readers that a backend
     * renews one by one. Slow requests of one kind then cannot delay other leases until they expire.
     */
    private synchronized RenewalQueue queue(String server, BatchKey key, TimeLimit timeLimit) {
        int magnitude =
                Math.min(key.intervalMagnitude, magnitude(context.answerWithin().toNanos()));
        String name = "renewal-" + (timeLimit == TimeLimit.USUAL ? "repeated-" : "") + magnitude;
        Executor threads = pools.computeIfAbsent(
                List.of(server, name),
                _ -> context.workers().lane(name, context.settings().threads().renewals()));
        return queues.computeIfAbsent(
                List.of(server, name, key.mode, key.intervalMagnitude, key.maxSize),
                _ -> new RenewalQueue(threads, timeLimit, key.maxSize, new LinkedBlockingQueue<>()));
    }

    /**
     * Renews the leases in one request for each magnitude of their usual timeout. A lease with little remaining time, because of
     * its maximum hold, must not shorten the timeout of the others.
     */
    private void renew(List<ActiveLease> leases, RenewalQueue queue) {
        Map<Integer, List<ActiveLease>> byMagnitude = new TreeMap<>();
        for (ActiveLease lease : leases) {
            long usual = leaseRenewer.timeLimitNanos(lease);
            if (usual > 0 && isDue(lease) && !lease.isAbandoned()) {
                byMagnitude
                        .computeIfAbsent(magnitude(usual), _ -> new ArrayList<>())
                        .add(lease);
                continue;
            }
            stopAwaiting(List.of(lease), queue);
            if (lease.isAbandoned()) {
                lease.state().setNextRenewal(() -> () -> {});
                context.warnings()
                        .warn(
                                "abandoned",
                                "the lease on lock '" + lease.slot().lockName()
                                        + "' is not renewed any more, because the"
                                        + " application has no reference to it; close every lease, and unlock a Lock"
                                        + " before its thread ends; to hold a lock for ever, keep its lease in a field, or use DistributedLock.lead");
            } else if (usual > 0) {
                schedule(lease); // another request has renewed it meanwhile
            }
        }
        byMagnitude.values().forEach(group -> renewGroup(group, queue));
    }

    private void renewGroup(List<ActiveLease> leases, RenewalQueue queue) {
        try {
            LeaseRenewer.Report report = send(leases, queue);
            report.renewed().forEach(this::schedule);
            report.failure()
                    .ifPresent(failure ->
                            repeat(report.failed(), maxBatchAfter(failure, leases.size(), queue.maxBatch()), failure));
        } catch (RuntimeException | Error e) {
            repeat(leases, queue.maxBatch(), e);
        }
    }

    private LeaseRenewer.Report send(List<ActiveLease> leases, RenewalQueue queue) {
        try {
            if (queue.timeLimit() == TimeLimit.LONG) {
                scheduleNextAttempt(
                        leases,
                        queue.maxBatch(),
                        lease -> Math.min(
                                leaseRenewer.timeLimitNanos(lease),
                                lease.state().remainingNanos() / 3));
            }
            return leaseRenewer.renew(leases, queue.timeLimit());
        } finally {
            stopAwaiting(leases, queue);
        }
    }

    private static int maxBatchAfter(LockBackendException failure, int size, int maxBatch) {
        return failure.outcome() == Outcome.UNKNOWN ? Math.max(1, size / SPLIT) : maxBatch;
    }

    /** Schedules failed renewals again. A lease that another request has renewed meanwhile keeps its regular interval. */
    private void repeat(List<ActiveLease> failed, int maxBatch, Throwable failure) {
        failed.stream().filter(lease -> !isDue(lease)).forEach(this::schedule);
        List<ActiveLease> leases = failed.stream().filter(this::isDue).toList();
        if (leases.isEmpty()) {
            return;
        }
        scheduleRetries(leases, maxBatch);
        String others = leases.size() == 1 ? "" : " and " + (leases.size() - 1) + " others";
        context.warnings()
                .failed(
                        "renewal",
                        "renewing lock '" + leases.get(0).slot().lockName() + "'" + others + " failed; it is repeated",
                        failure);
    }

    /** The exponent of the largest power of two that is not above a positive number. */
    private static int magnitude(long nanos) {
        return Long.SIZE - 1 - Long.numberOfLeadingZeros(nanos);
    }
}
