// SPDX-License-Identifier: Apache-2.0
package io.polylock.bench;

import io.polylock.Lease;
import io.polylock.LockManager;
import java.lang.ref.Reference;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Measures the heap for each virtual thread that waits for a lock of another manager. The threads go on waiting afterwards. Fails if a call
 * ends, or if the heap does not settle within the limit.
 *
 * @param pause the time between two readings of the heap
 */
record WaitingCrowd(String url, CrowdLoad load, int callers, Duration pause, Duration limit) implements Task {

    /** The share of its growth by which a settled heap may differ between two readings. */
    private static final double SETTLED = 0.01;

    @Override
    public Map<Metric, Double> run(Client client) throws InterruptedException, ExecutionException, TimeoutException {
        long due = System.nanoTime() + limit.toNanos();
        List<LockManager> managers = client.locks(url, 2).stream()
                .map(each -> ((PolylockClient) each).locks())
                .toList();
        LockManager waiters = managers.getFirst();
        List<String> names = load.newNames(callers);
        List<CompletableFuture<Lease>> held = names.stream()
                .distinct()
                .map(name -> managers.getLast()
                        .lock(name)
                        .withTtl(Crowd.LONG_WAIT)
                        .withoutRenewal()
                        .acquireAsync(limit))
                .toList();
        CompletableFuture.allOf(held.toArray(CompletableFuture<?>[]::new)).get(limit.toNanos(), TimeUnit.NANOSECONDS);
        // loads the classes and opens the connections of a wait, which are no cost of each thread
        var _ = waiters.lock(names.getFirst()).tryAcquire(pause);

        try {
            return Map.of(Metric.HEAP, (double) growth(waiters, names, due) / callers);
        } finally {
            Reference.reachabilityFence(held);
            Reference.reachabilityFence(names);
        }
    }

    /** Starts a waiting thread for each name, and returns the bytes by which the heap has grown when it has settled. */
    private long growth(LockManager waiters, List<String> names, long due)
            throws InterruptedException, ExecutionException, TimeoutException {
        long before = JvmUsage.usedHeap();
        AtomicInteger started = new AtomicInteger();
        CompletableFuture<String> end = new CompletableFuture<>();
        for (String name : names) {
            Thread.startVirtualThread(() -> {
                started.incrementAndGet();
                try {
                    waiters.lock(name).run(Crowd.LONG_WAIT, _ -> end.complete("it got the lock"));
                } catch (InterruptedException | RuntimeException e) {
                    end.complete(e.toString());
                }
            });
        }
        long last = 0;
        while (System.nanoTime() - due < 0) {
            Pause.of(pause);
            long grown = started.get() < callers ? 0 : JvmUsage.usedHeap() - before;
            if (end.isDone()) {
                throw new IllegalStateException("a call has stopped waiting: " + end.get());
            }
            if (Math.abs(grown - last) < SETTLED * grown) {
                return grown;
            }
            last = grown;
        }
        throw new TimeoutException("the heap has not settled within " + limit.toSeconds() + " s");
    }
}
