// SPDX-License-Identifier: Apache-2.0
package io.polylock.soak;

import io.polylock.Lease;
import io.polylock.LockManager;
import io.polylock.ReleaseOutcome;
import io.polylock.spi.BackendUrl;
import io.polylock.spi.LockBackend;
import io.polylock.spi.ReadLeases;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Random;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;

/**
 * Runs a soak test: some processes compete for a few locks, while servers, connections and processes fail. If the store has read
 * leases, readers and writers compete for one further lock.
 *
 * @param seed the seed for the faults and the behaviour of the clients
 * @param length how long faults happen
 */
record Soak(long seed, Duration length) {

    private static final int LOCKS = Integer.getInteger("polylock.soak.locks", 4);
    private static final int WORKERS = 3;
    private static final Duration LIMIT = Duration.ofSeconds(60);

    /** Runs the test. */
    SoakResult on(SoakStore store) throws InterruptedException, ExecutionException {
        SoakRecord reports = hasReadLeases(store) ? SoakRecord.withReaders(LOCKS + 1) : new SoakRecord(LOCKS);
        List<String> names = lockNames(reports.counters().size());
        List<PastFault> pastFaults = new CopyOnWriteArrayList<>();
        List<ProxiedWorker> workers = new ArrayList<>();
        try {
            AtomicInteger numbers = new AtomicInteger();
            while (workers.size() < WORKERS) {
                workers.add(ProxiedWorker.open(store, seed, names, reports, numbers));
            }
            reports.requireGrants(LIMIT);
            long from = System.nanoTime();
            if (store.ofServers().contains(Fault.Kind.EMPTY_RESTART)) {
                causeFaultsUnderLease(store, workers, pastFaults, reports);
            } else {
                causeFaults(store, workers, pastFaults);
            }
            reports.requireGrants(LIMIT);
            long until = System.nanoTime();
            workers.forEach(ProxiedWorker::askToEnd);
            workers.forEach(ProxiedWorker::awaitEnd);
            store.dataLosses().forEach(reports::recordDataLoss);
            return new SoakResult(
                    reports,
                    pastFaults.stream()
                            .sorted(Comparator.comparingLong(PastFault::fromNanos))
                            .toList(),
                    from,
                    until);
        } finally {
            workers.forEach(ProxiedWorker::close);
        }
    }

    private static boolean hasReadLeases(SoakStore store) {
        try (LockBackend backend = LockBackend.open(BackendUrl.parse(store.url()))) {
            return backend.feature(ReadLeases.class).isPresent();
        }
    }

    /** Names with the prefix that the proxies of the test kit recognise. */
    private List<String> lockNames(int count) {
        Random random = new Random(seed);
        return Stream.generate(() -> "tck/" + new UUID(random.nextLong(), random.nextLong()))
                .limit(count)
                .toList();
    }

    /** Few leases of the workers outlast a restart. This one has the default TTL, and must survive each. */
    private void causeFaultsUnderLease(
            SoakStore store, List<ProxiedWorker> workers, List<PastFault> pastFaults, Recorder recorder)
            throws InterruptedException, ExecutionException {
        try (LockManager manager = LockManager.open(store.url())) {
            Lease lease = manager.lock("kept").acquire(LIMIT);
            causeFaults(store, workers, pastFaults);
            if (!lease.isHeld() || lease.release() == ReleaseOutcome.NOT_HELD) {
                recorder.recordError("a lease did not survive the restarts");
            }
        }
    }

    private void causeFaults(SoakStore store, List<ProxiedWorker> workers, List<PastFault> pastFaults)
            throws InterruptedException, ExecutionException {
        CountDownLatch end = new CountDownLatch(1);
        NewManagers newManagers = new NewManagers();
        ExecutorService threads = Executors.newCachedThreadPool();
        try {
            List<Future<Void>> breakers = Stream.of(
                            Fault.plan(seed, store.ofServers(), store.nodes().size(), WORKERS),
                            Fault.plan(~seed, store.ofClients(), store.nodes().size(), WORKERS))
                    .map(plan -> threads.submit(
                            new FaultRunner(store, workers, newManagers, plan.iterator(), pastFaults, end)))
                    .toList();
            var _ = end.await(length.toNanos(), TimeUnit.NANOSECONDS);
            end.countDown();
            for (Future<Void> breaker : breakers) {
                breaker.get();
            }
        } finally {
            end.countDown();
            threads.shutdown();
            var _ = threads.awaitTermination(LIMIT.toSeconds(), TimeUnit.SECONDS);
        }
    }
}
