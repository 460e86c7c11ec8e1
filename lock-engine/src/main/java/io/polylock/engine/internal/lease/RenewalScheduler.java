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
 * Renews leases for as long as they are held and the application has a reference to them. Thread-safe; requests run outside its
 * monitor.
 *
 * <ol>
 *   <li>{@link #schedule} adds a lease to a <em>batch</em> of leases with similar TTLs that are due at about the same time.
 *   <li>When the batch is due, the timer runs {@link #startBatch}, which passes each lease to a {@link RenewalQueue} of its server.
 *   <li>A thread of that queue runs {@link #renew}. It lets {@link LeaseRenewer} send the renewals, in one request if the store can
 *       do that.
 *   <li>A renewed lease is scheduled again. After a failure, {@link #retryFailed} schedules it sooner, until its validity ends.
 * </ol>
 *
 * <p>A renewal has a long timeout, so that a slow store can still answer it. But its connection may be dead, or its queue may be
 * stuck. So {@link #scheduleBackup} plans a <em>backup</em> for each such renewal, which has the usual timeout and runs on other
 * threads. It is due when the request has had no answer for the usual timeout, or when the lease has waited in its queue for half
 * of its remaining time. An earlier backup would only keep the row of the lock busy in a slow database.
 */
public final class RenewalScheduler {

    /**
     * If a request has an unknown outcome, one of its leases may be the cause, such as one with a locked row. So the next requests
     * are smaller by this factor. The validity allows few attempts, so two failures already turn 256 leases into single ones.
     */
    private static final int SPLIT = 16;

    private final EngineContext context;
    private final LeaseRenewer leaseRenewer;

    /** Random for each manager, so that the renewals of different managers do not reach the store at the same time. */
    private final long roundingOffset;

    /**
     * A batch stays here until it is due, even if it is empty, so that short leases in quick succession share one
     * timer.
     */
    @GuardedBy("this")
    private final Map<BatchKey, Set<ActiveLease>> batches = new HashMap<>();

    /** The thread pools, by server and name. */
    @GuardedBy("this")
    private final Map<List<Object>, Executor> pools = new HashMap<>();

    /** The queues, by their pool and the properties that leases need in common to share a request. */
    @GuardedBy("this")
    private final Map<List<Object>, RenewalQueue> queues = new HashMap<>();

    /** The leases whose renewal with a long timeout is queued or in flight. */
    private final Set<ActiveLease> withLongRenewal = ConcurrentHashMap.newKeySet();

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

    // Planning a renewal

    /**
     * Schedules the next renewal of a lease. The interval counts from the start of the last confirmed request, as the validity does.
     * So the renewal is due at once after a slow answer, and also after a step of the wall clock.
     */
    public void schedule(ActiveLease lease) {
        scheduleIn(lease, batchKey(lease, dueNanos(lease), leaseRenewer.maxBatch(lease)));
    }

    private BatchKey batchKey(ActiveLease lease, long dueNanos, int maxSize) {
        return new BatchKey(lease.slot().mode(), magnitude(leaseRenewer.intervalNanos(lease)), dueNanos, maxSize);
    }

    /** Rounds the time of the next renewal down, by up to a tenth of the interval, so that leases share batches. */
    private long dueNanos(ActiveLease lease) {
        long interval = leaseRenewer.intervalNanos(lease);
        long roundingStep = Math.max(1, (long)
                (Long.highestOneBit(interval) * context.settings().renewal().jitter()));
        long latest = lease.time().validity().startNanos() + (lease.time().hasSeenClockStep() ? 0 : interval);
        return latest - Math.floorMod(latest - roundingOffset, roundingStep);
    }

    private boolean isDue(ActiveLease lease) {
        return dueNanos(lease) - context.nanoTime() <= 0;
    }

    private void scheduleIn(ActiveLease lease, BatchKey key) {
        lease.timers().setNextRenewal(() -> addToBatch(lease, key));
    }

    private synchronized LockClock.Scheduled addToBatch(ActiveLease lease, BatchKey key) {
        Set<ActiveLease> batch = batches.computeIfAbsent(key, this::newBatch);
        batch.add(lease);
        return () -> removeFromBatch(lease, batch);
    }

    /** Creates an empty batch, and sets its timer. */
    private Set<ActiveLease> newBatch(BatchKey key) {
        // The task runs again after an OutOfMemoryError, and must not lose the leases that it has taken.
        List<ActiveLease> taken = new ArrayList<>();
        context.timer().after(Duration.ofNanos(key.dueNanos - context.nanoTime()), () -> startBatch(key, taken));
        return new LinkedHashSet<>();
    }

    private synchronized void removeFromBatch(ActiveLease lease, Set<ActiveLease> batch) {
        batch.remove(lease);
    }

    /** The number of scheduled batches. For tests. */
    public synchronized int size() {
        return batches.size();
    }

    // On the timer

    private void startBatch(BatchKey key, List<ActiveLease> leases) {
        takeBatch(key, leases);
        if (key.mode == LockMode.READ) {
            // Sorting puts the readers of a lock into the same request, which then rewrites their group only once.
            leases.sort(Comparator.comparing(lease -> lease.request().name().value()));
        }
        Map<String, List<ActiveLease>> byServer = leases.stream()
                .collect(Collectors.groupingBy(
                        lease -> context.store().serverOf(lease.request().name())));
        byServer.forEach((server, due) -> startOnServer(server, key, due));
    }

    private synchronized void takeBatch(BatchKey key, List<ActiveLease> taken) {
        Set<ActiveLease> batch = batches.get(key);
        if (batch != null) {
            taken.addAll(batch);
            batches.remove(key);
            batch.clear(); // Each lease refers to the set, and must not keep the other leases in memory.
        }
    }

    /** A lease gets a renewal with the long timeout, unless it still waits for one. Then this renewal is the backup. */
    private void startOnServer(String server, BatchKey key, List<ActiveLease> due) {
        Map<TimeLimit, List<ActiveLease>> byTimeLimit = new EnumMap<>(TimeLimit.class);
        for (ActiveLease lease : due) {
            TimeLimit timeLimit = withLongRenewal.add(lease) ? TimeLimit.LONG : TimeLimit.USUAL;
            byTimeLimit.computeIfAbsent(timeLimit, _ -> new ArrayList<>()).add(lease);
        }
        scheduleBackup(byTimeLimit.getOrDefault(TimeLimit.LONG, List.of()), key.maxSize, this::patienceInQueueNanos);
        byTimeLimit.forEach((timeLimit, leases) -> startRequests(queueFor(server, key, timeLimit), leases));
    }

    /** Queues leases, and starts one task for each request that they need. */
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
                longRenewalsEnded(unsent, queue);
                scheduleRetries(unsent, queue.maxBatch());
            }
        }
    }

    /**
     * Returns the queue for a batch. Each server and each size of timeout has its own threads, so that slow requests of one kind
     * cannot delay other leases until they expire.
     */
    private synchronized RenewalQueue queueFor(String server, BatchKey key, TimeLimit timeLimit) {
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

    // On a thread of a queue

    /**
     * Renews the leases in one request for each magnitude of their usual timeout. A lease with little remaining time, because of
     * its maximum hold, must not shorten the timeout of the others.
     */
    private void renew(List<ActiveLease> leases, RenewalQueue queue) {
        Map<Integer, List<ActiveLease>> byMagnitude = new TreeMap<>();
        for (ActiveLease lease : leases) {
            long usualTimeLimit = leaseRenewer.timeLimitNanos(lease);
            boolean hasTimeLeft = usualTimeLimit > 0;
            if (hasTimeLeft && isDue(lease) && !lease.isAbandoned()) {
                byMagnitude
                        .computeIfAbsent(magnitude(usualTimeLimit), _ -> new ArrayList<>())
                        .add(lease);
                continue;
            }
            longRenewalsEnded(List.of(lease), queue);
            if (lease.isAbandoned()) {
                stopRenewingAbandoned(lease);
            } else if (hasTimeLeft) {
                schedule(lease); // Another request has renewed it meanwhile.
            }
        }
        byMagnitude.values().forEach(group -> renewGroup(group, queue));
    }

    private void stopRenewingAbandoned(ActiveLease lease) {
        lease.timers().cancelNextRenewal();
        String message = "the lease on lock '" + lease.slot().lockName() + "' is not renewed any more, because the"
                + " application has no reference to it; close every lease, and unlock a Lock before its thread ends;"
                + " to hold a lock for ever, keep its lease in a field, or use DistributedLock.lead";
        context.warnings().warn("abandoned", message);
    }

    private void renewGroup(List<ActiveLease> leases, RenewalQueue queue) {
        try {
            LeaseRenewer.Report report = send(leases, queue);
            report.renewed().forEach(this::schedule);
            report.failure()
                    .ifPresent(failure -> retryFailed(
                            report.failed(), maxBatchAfter(failure, leases.size(), queue.maxBatch()), failure));
        } catch (RuntimeException | Error e) {
            retryFailed(leases, queue.maxBatch(), e);
        }
    }

    private LeaseRenewer.Report send(List<ActiveLease> leases, RenewalQueue queue) {
        try {
            if (queue.timeLimit() == TimeLimit.LONG) {
                scheduleBackup(leases, queue.maxBatch(), this::patienceForAnswerNanos);
            }
            return leaseRenewer.renew(leases, queue.timeLimit());
        } finally {
            longRenewalsEnded(leases, queue);
        }
    }

    /**
     * Records that the renewals with the long timeout have ended. This comes before the next ones are scheduled, because those may be
     * due at once and would get only the usual timeout.
     */
    private void longRenewalsEnded(List<ActiveLease> leases, RenewalQueue queue) {
        if (queue.timeLimit() == TimeLimit.LONG) {
            leases.forEach(withLongRenewal::remove);
        }
    }

    // Backups and retries

    /**
     * Plans another renewal for the end of the shortest patience among the leases. A lease has only one planned renewal, so an
     * answer cancels the backup by scheduling the regular one.
     */
    private void scheduleBackup(List<ActiveLease> leases, int maxBatch, ToLongFunction<ActiveLease> patience) {
        leases.stream().mapToLong(patience).min().ifPresent(nanos -> {
            BatchKey next = batchKey(leases.getFirst(), context.nanoTime() + nanos, Math.max(1, maxBatch / SPLIT));
            leases.forEach(lease -> scheduleIn(lease, next));
        });
    }

    private long patienceInQueueNanos(ActiveLease lease) {
        return Math.min(lease.time().remainingNanos() / 2, leaseRenewer.longTimeLimitNanos(lease));
    }

    private long patienceForAnswerNanos(ActiveLease lease) {
        return Math.min(leaseRenewer.timeLimitNanos(lease), lease.time().remainingNanos() / 3);
    }

    /** Schedules failed renewals again. A lease that another request has renewed meanwhile keeps its regular interval. */
    private void retryFailed(List<ActiveLease> failed, int maxBatch, Throwable failure) {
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
                        "renewing lock '" + leases.getFirst().slot().lockName() + "'" + others
                                + " failed; it is repeated",
                        failure);
    }

    /** Schedules renewals after a short delay, in requests of at most {@code maxBatch} leases. */
    void scheduleRetries(List<ActiveLease> leases, int maxBatch) {
        long now = context.nanoTime();
        EngineSettings.Renewal settings = context.settings().renewal();
        for (ActiveLease lease : leases) {
            Duration delay =
                    Durations.min(lease.time().ttl().dividedBy(settings.retriesPerTtl()), settings.maxRetryDelay());
            scheduleIn(lease, batchKey(lease, now + delay.toNanos(), maxBatch));
        }
    }

    private static int maxBatchAfter(LockBackendException failure, int size, int maxBatch) {
        return failure.outcome() == Outcome.UNKNOWN ? Math.max(1, size / SPLIT) : maxBatch;
    }

    /** The exponent of the largest power of two that is not above a positive number. */
    private static int magnitude(long nanos) {
        return Long.SIZE - 1 - Long.numberOfLeadingZeros(nanos);
    }
}
