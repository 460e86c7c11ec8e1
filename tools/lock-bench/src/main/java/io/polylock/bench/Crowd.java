// SPDX-License-Identifier: Apache-2.0
package io.polylock.bench;

import io.polylock.DistributedLock;
import io.polylock.LockManager;
import io.polylock.LockTimeoutException;
import java.time.Duration;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Virtual threads start together, and each makes one blocking call of Polylock.
 *
 * @param limit the time after which the task returns. Its unfinished calls go on, so their JVM is of no use for another measurement
 */
record Crowd(String url, CrowdLoad load, int callers, Duration limit) implements Task {

    /** A wait that outlasts the limit of each measurement. */
    static final Duration LONG_WAIT = Duration.ofMinutes(10);

    @Override
    public Map<Metric, Double> run(Client client) throws InterruptedException {
        LockManager locks = ((PolylockClient) client.locks(url)).locks();
        locks.lock(Loads.newName()).acquire(LONG_WAIT).close(); // opens a connection
        Outcomes outcomes = new Outcomes();
        CountDownLatch open = new CountDownLatch(callers);
        List<Thread> threads = load.newNames(callers).stream()
                .map(name -> Thread.ofVirtual().unstarted(() -> {
                    call(locks.lock(name), outcomes);
                    open.countDown();
                }))
                .toList();

        long microsBefore = JvmUsage.processorMicros();
        long start = System.nanoTime();
        try (Bystander bystander = Bystander.start(locks.lock(Loads.newName()))) {
            threads.forEach(Thread::start);
            var _ = open.await(start + limit.toNanos() - System.nanoTime(), TimeUnit.NANOSECONDS);

            Map<Metric, Double> figures = outcomes.counts();
            double ended = figures.values().stream().mapToDouble(count -> count).sum();
            figures.put(Metric.UNFINISHED, callers - ended);
            figures.put(Metric.WALL_TIME, (System.nanoTime() - start) / 1e9);
            if (ended > 0) {
                figures.put(Metric.PROCESSOR_TIME, (JvmUsage.processorMicros() - microsBefore) / ended);
            }
            figures.put(Metric.UNRELATED_LOCK, bystander.longestNanos() / 1e6);
            return figures;
        }
    }

    private void call(DistributedLock lock, Outcomes outcomes) {
        try {
            lock.run(load.longestWait(), _ -> Pause.of(load.work()));
            outcomes.granted.incrementAndGet();
        } catch (LockTimeoutException _) {
            outcomes.timedOut.incrementAndGet();
        } catch (InterruptedException | RuntimeException e) {
            if (outcomes.failed.incrementAndGet() == 1) {
                System.err.println("the first failed call: " + e);
            }
        }
    }

    private static final class Outcomes {
        private final AtomicInteger granted = new AtomicInteger();
        private final AtomicInteger timedOut = new AtomicInteger();
        private final AtomicInteger failed = new AtomicInteger();

        Map<Metric, Double> counts() {
            return new EnumMap<>(Map.of(
                    Metric.GRANTED, granted.doubleValue(),
                    Metric.TIMED_OUT, timedOut.doubleValue(),
                    Metric.FAILURES, failed.doubleValue()));
        }
    }
}
