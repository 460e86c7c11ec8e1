// SPDX-License-Identifier: Apache-2.0
package io.polylock.internal.lease;

import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.internal.common.EngineSettings;
import io.polylock.internal.concurrent.SharedTimer;
import io.polylock.internal.support.SafeLog;
import io.polylock.spi.LockClock;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import org.jspecify.annotations.Nullable;

/**
 * Renews leases for as long as they are held and the application has a reference to them. Thread-safe; requests run
 * outside its monitor.
 *
 * <ol>
 *   <li>{@link #schedule} adds a lease to a batch of leases with similar TTLs that are due at about the same time.
 *   <li>When the batch is due, the timer passes the leases of each server to a thread pool of that server.
 *   <li>{@link LeaseRenewer} sends the renewals, in one request for several leases if the store can do that.
 *   <li>A renewed lease is scheduled again. After a failure a lease is scheduled sooner, until its validity ends.
 * </ol>
 *
 * <p>Due times are rounded down to multiples of a tenth of the renewal interval, so that leases share batches. The
 * multiples start at a random time in each manager, which spreads the load on the store.
 */
public final class RenewalScheduler {

    /**
     * Divides the size of a batch after an unknown outcome. Two failures turn a full batch of 256 leases into single
     * leases, because one lease may have caused the failure, and the validity may end before further attempts.
     */
    private static final int SPLIT = 16;

    private final LockClock clock;
    private final LockClock.Workers workers;
    private final SharedTimer sharedTimer;
    private final EngineSettings engineSettings;
    private final LeaseRenewer leaseRenewer;
    private final long roundingOffset;

    /**
     * A batch stays here until it is due, even if it is empty, so that short leases in quick succession share one
     * timer.
     */
    private final Map<BatchKey, Set<ActiveLease>> batches = new HashMap<>();

    private final Map<String, Map<String, Executor>> pools = new HashMap<>();

    /**
     * The common properties of the leases of a batch.
     *
     * @param intervalMagnitude the {@link #magnitude} of the renewal interval
     * @param maxSize the number of leases that may share a request
     */
    private record BatchKey(int intervalMagnitude, long dueNanos, int maxSize) {

        /** Written by hand for the reason that {@link io.polylock.spi.LockName} gives. */
        @Override
        public boolean equals(@Nullable Object other) {
            return other instanceof BatchKey key
                    && intervalMagnitude == key.intervalMagnitude
                    && dueNanos == key.dueNanos
                    && maxSize == key.maxSize;
        }

        @Override
        public int hashCode() {
            return Long.hashCode(dueNanos);
        }
    }

    public RenewalScheduler(
            LockClock clock,
            LockClock.Workers workers,
            SharedTimer sharedTimer,
            EngineSettings engineSettings,
            LeaseRenewer leaseRenewer) {
        this.clock = clock;
        this.workers = workers;
        this.sharedTimer = sharedTimer;
        this.engineSettings = engineSettings;
        this.leaseRenewer = leaseRenewer;
        this.roundingOffset = clock.random().nextLong(Duration.ofDays(1).toNanos());
    }

    /**
     * Schedules the next renewal of a lease. The interval counts from the start of the request that granted or renewed
     * it, as the validity does, so the renewal is due at once after a slow answer.
     */
    public void schedule(ActiveLease lease) {
        long interval = leaseRenewer.intervalNanos(lease);
        int magnitude = magnitude(interval);
        long step =
                Math.max(1, (long) ((1L << magnitude) * engineSettings.renewal().jitter()));
        long latest = lease.validityStartNanos() + interval;
        long due = latest - Math.floorMod(latest - roundingOffset, step);
        scheduleWith(lease, new BatchKey(magnitude, due, leaseRenewer.maxBatch(lease)));
    }

    void scheduleRetries(List<ActiveLease> leases, int maxBatch) {
        long now = clock.nanoTime();
        for (ActiveLease lease : leases) {
            long delay = Math.min(
                    lease.ttl().toNanos() / engineSettings.renewal().retriesPerTtl(),
                    engineSettings.renewal().maxRetryDelay().toNanos());
            scheduleWith(lease, new BatchKey(magnitude(leaseRenewer.intervalNanos(lease)), now + delay, maxBatch));
        }
    }

    private void scheduleWith(ActiveLease lease, BatchKey key) {
        lease.scheduleRenewal(() -> addToBatch(lease, key));
    }

    private synchronized LockClock.Scheduled addToBatch(ActiveLease lease, BatchKey key) {
        Set<ActiveLease> batch = batches.computeIfAbsent(key, this::newBatch);
        batch.add(lease);
        return () -> removeFromBatch(lease, batch);
    }

    private Set<ActiveLease> newBatch(BatchKey key) {
        sharedTimer.after(Duration.ofNanos(key.dueNanos - clock.nanoTime()), () -> startBatch(key));
        return new LinkedHashSet<>();
    }

    private synchronized void removeFromBatch(ActiveLease lease, Set<ActiveLease> batch) {
        batch.remove(lease);
    }

    /** The number of scheduled batches. For tests. */
    public synchronized int size() {
        return batches.size();
    }

    private void startBatch(BatchKey key) {
        Map<String, List<ActiveLease>> byServer = new HashMap<>();
        for (ActiveLease lease : takeBatch(key)) {
            byServer.computeIfAbsent(leaseRenewer.serverOf(lease), absent -> new ArrayList<>())
                    .add(lease);
        }
        byServer.forEach((server, due) -> {
            for (int from = 0; from < due.size(); from += key.maxSize) {
                startRequest(server, due.subList(from, Math.min(from + key.maxSize, due.size())), key);
            }
        });
    }

    private synchronized List<ActiveLease> takeBatch(BatchKey key) {
        Set<ActiveLease> batch = Optional.ofNullable(batches.remove(key)).orElseThrow();
        List<ActiveLease> leases = List.copyOf(batch);
        batch.clear(); // Each lease refers to the set, and must not keep the other leases in memory.
        return leases;
    }

    private void startRequest(String server, List<ActiveLease> leases, BatchKey key) {
        try {
            pool(server, key, leases.get(0)).execute(() -> renew(leases, key.maxSize));
        } catch (RejectedExecutionException managerClosed) {
            SafeLog.log(Level.DEBUG, () -> leases.size() + " leases are not renewed, because the manager is closed");
        } catch (RuntimeException | Error noThread) {
            scheduleRetries(leases, key.maxSize);
        }
    }

    /**
     * The threads for renewals on one server with a time limit of the same magnitude. A request to a silent server, or
     * with a long time limit, must not delay the renewal of another lease, which could expire in the meantime. Readers have
     * their own threads, because each of them needs a request.
     */
    private synchronized Executor pool(String server, BatchKey key, ActiveLease lease) {
        int magnitude = Math.min(key.intervalMagnitude, magnitude(leaseRenewer.longestTimeLimitNanos()));
        String name = (lease.slot().isRead() ? "renewal-read-" : "renewal-") + magnitude;
        return pools.computeIfAbsent(server, absent -> new HashMap<>())
                .computeIfAbsent(name, absent -> workers.lane(name, leaseRenewer.threads(lease)));
    }

    /**
     * Renews the leases in one request for each magnitude of time limit. A lease with little remaining time, because of
     * its maximum hold, must not shorten the time limit of the others.
     */
    private void renew(List<ActiveLease> leases, int maxBatch) {
        Map<Integer, List<ActiveLease>> byTimeLimit = new TreeMap<>();
        for (ActiveLease lease : leases) {
            long timeLimit = leaseRenewer.timeLimitNanos(lease);
            if (lease.isAbandoned()) {
                SafeLog.log(
                        Level.WARNING,
                        () -> "the lease on lock '" + lease.slot().lockName() + "' is not renewed any more, because the"
                                + " application has no reference to it; close every lease, and unlock a Lock"
                                + " before its thread ends");
            } else if (timeLimit > 0) {
                byTimeLimit
                        .computeIfAbsent(magnitude(timeLimit), absent -> new ArrayList<>())
                        .add(lease);
            }
        }
        byTimeLimit.values().forEach(group -> renewGroup(group, maxBatch));
    }

    private void renewGroup(List<ActiveLease> leases, int maxBatch) {
        try {
            LeaseRenewer.Report report = leaseRenewer.renew(leases);
            report.renewed().forEach(this::schedule);
            report.failure().ifPresent(failure -> {
                scheduleRetries(report.failed(), maxBatchAfter(failure, leases.size(), maxBatch));
                logFailure(report.failed(), failure);
            });
        } catch (RuntimeException | Error e) {
            scheduleRetries(leases, maxBatch);
            logFailure(leases, e);
        }
    }

    private static int maxBatchAfter(LockBackendException failure, int size, int maxBatch) {
        return failure.outcome() == Outcome.UNKNOWN ? Math.max(1, size / SPLIT) : maxBatch;
    }

    private static void logFailure(List<ActiveLease> leases, Throwable failure) {
        String others = leases.size() == 1 ? "" : " and " + (leases.size() - 1) + " others";
        SafeLog.logFailure(
                Level.WARNING,
                () -> "renewing lock '" + leases.get(0).slot().lockName() + "'" + others + " failed; it is repeated",
                failure);
    }

    /** The exponent of the largest power of two that is not above a positive number. */
    private static int magnitude(long nanos) {
        return Long.SIZE - 1 - Long.numberOfLeadingZeros(nanos);
    }
}
