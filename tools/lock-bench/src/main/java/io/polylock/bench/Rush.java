// SPDX-License-Identifier: Apache-2.0
package io.polylock.bench;

import io.polylock.LockTimeoutException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.Lock;

/**
 * Calls for one lock arrive at fixed rates, whether or not the earlier ones have ended. Fails if the lock does not exclude, or if a call
 * fails other than by a timeout.
 *
 * @param filling the time in which the queue fills
 * @param measured the time after it, in which served calls count
 */
record Rush(String url, Duration filling, Duration measured) implements Task {

    static final int WAIT_MILLIS = 500;

    /** The calls per second. The lock can serve about 80. */
    static final Map<Metric, Integer> OFFERED = new EnumMap<>(Map.of(
            Metric.SERVED_OF_40,
            40,
            Metric.SERVED_OF_120,
            120,
            Metric.SERVED_OF_400,
            400,
            Metric.SERVED_OF_1600,
            1_600));

    private static final Duration WORK = Duration.ofMillis(10);

    /** A client that can limit its wait. */
    interface Caller {
        /** Waits for at most {@link #WAIT_MILLIS}. It then returns without the work, or throws {@link LockTimeoutException}. */
        void runOrTimeOut(String name, Runnable work) throws Exception;
    }

    static void runOrTimeOut(Lock lock, Runnable work) throws InterruptedException {
        if (lock.tryLock(WAIT_MILLIS, TimeUnit.MILLISECONDS)) {
            try {
                work.run();
            } finally {
                lock.unlock();
            }
        }
    }

    @Override
    public Map<Metric, Double> run(Client client) throws Exception {
        client.runner(url).run(Loads.newName(), () -> {}); // opens a connection
        ExecutorService threads = Executors.newCachedThreadPool();
        try {
            Map<Metric, Double> served = new EnumMap<>(Metric.class);
            for (Map.Entry<Metric, Integer> load : OFFERED.entrySet()) {
                served.put(load.getKey(), servedPerSecond((Caller) client.runner(url), load.getValue(), threads));
            }
            return served;
        } finally {
            threads.shutdownNow();
        }
    }

    private double servedPerSecond(Caller caller, int offered, ExecutorService threads) throws Exception {
        String name = Loads.newName();
        ExclusionCheck exclusion = new ExclusionCheck();
        AtomicInteger served = new AtomicInteger();
        long start = System.nanoTime();
        long length = filling.plus(measured).toNanos();
        Runnable work = () -> {
            long elapsed = System.nanoTime() - start;
            served.addAndGet(elapsed >= filling.toNanos() && elapsed < length ? 1 : 0);
            hold(exclusion);
        };
        List<Future<?>> calls = new ArrayList<>();
        for (long due = 0; due < length; due += TimeUnit.SECONDS.toNanos(1) / offered) {
            Pause.until(start + due);
            calls.add(threads.submit(() -> {
                caller.runOrTimeOut(name, work);
                return name;
            }));
        }
        for (Future<?> call : calls) {
            awaitEnd(call);
        }
        return served.get() * 1e9 / measured.toNanos();
    }

    private static void hold(ExclusionCheck exclusion) {
        exclusion.enter(OptionalLong.empty());
        try {
            Pause.of(WORK);
        } catch (InterruptedException roundFailed) {
            Thread.currentThread().interrupt();
        }
        exclusion.leave();
    }

    private static void awaitEnd(Future<?> call) throws Exception {
        try {
            call.get(1, TimeUnit.MINUTES);
        } catch (ExecutionException e) {
            if (!(e.getCause() instanceof LockTimeoutException)) {
                throw e;
            }
        }
    }
}
