// SPDX-License-Identifier: Apache-2.0
package io.polylock.bench;

import io.polylock.Lease;
import java.io.Serializable;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.Semaphore;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;

/** The tasks that acquire and release locks without a pause, and measure the calls. */
final class Loads {

    private static final AtomicLong NAMES =
            new AtomicLong(ThreadLocalRandom.current().nextLong(1L << 50));

    interface Call {
        void run(long start) throws Exception;
    }

    private interface AsyncCall extends Serializable {
        CompletableFuture<?> start(PolylockClient locks, Executor threads);
    }

    private Loads() {}

    /** Returns an unused name, also on a store that other candidates or runs have used. */
    static String newName() {
        return "orders/" + NAMES.incrementAndGet();
    }

    /** Each thread locks a new name each time. */
    static Task busy(String url, int threads, Duration time) {
        return client -> busy(client.runner(url), Thread.ofPlatform(), threads, time);
    }

    static Task busyVirtual(String url, int threads, Duration time) {
        return client -> busy(client.runner(url), Thread.ofVirtual(), threads, time);
    }

    private static Map<Metric, Double> busy(LockRunner locks, Thread.Builder kind, int threads, Duration time)
            throws Exception {
        Timings timings = new Timings();
        Call call = start -> {
            try {
                locks.run(newName(), () -> {});
                timings.succeeded(start);
            } catch (RuntimeException e) {
                timings.failed(e);
            }
        };
        return timings.throughput(repeat(kind, time, Collections.nCopies(threads, call)));
    }

    /** Other threads release the locks, because a release blocks. */
    static Task acquireAsync(String url, int calls, Duration time) {
        return inFlight(
                url,
                calls,
                time,
                (locks, threads) -> locks.acquireAsync(newName()).thenAcceptAsync(Lease::close, threads));
    }

    static Task callAsync(String url, int calls, Duration time) {
        return inFlight(url, calls, time, (locks, threads) -> locks.callAsync(newName()));
    }

    /** One thread keeps calls of Polylock in flight. */
    private static Task inFlight(String url, int calls, Duration time, AsyncCall call) {
        return client -> {
            PolylockClient locks = (PolylockClient) client.locks(url);
            Timings timings = new Timings();
            Semaphore free = new Semaphore(calls);
            long begin = System.nanoTime();
            do {
                free.acquire();
                long start = System.nanoTime();
                Future<?> _ = call.start(locks, client.threads()).whenComplete((released, failure) -> {
                    if (failure == null) {
                        timings.succeeded(start);
                    } else {
                        timings.failed(failure);
                    }
                    free.release();
                });
            } while (System.nanoTime() - begin < time.toNanos());
            free.acquire(calls);
            return timings.throughput(Duration.ofNanos(System.nanoTime() - begin));
        };
    }

    /** One thread locks the same name each time. */
    static Task uncontended(String url, Duration time) {
        return client -> {
            LockRunner locks = client.runner(url);
            String name = newName();
            Timings timings = new Timings();
            repeat(1, time, start -> {
                locks.run(name, () -> {});
                timings.succeeded(start);
            });
            return Map.of(Metric.P50, timings.millis(50) * 1e3);
        };
    }

    /** One thread acquires and releases sets of new names, of each size for the given time. */
    static Task acquireAll(String url, Duration time) {
        return client -> Map.of(
                Metric.ONE_NAME, millisOfSet(client, url, 1, time),
                Metric.TWO_NAMES, millisOfSet(client, url, 2, time),
                Metric.HUNDRED_NAMES, millisOfSet(client, url, 100, time));
    }

    private static double millisOfSet(Client client, String url, int size, Duration time) throws Exception {
        PolylockClient locks = (PolylockClient) client.locks(url);
        Timings timings = new Timings();
        repeat(1, time, start -> {
            locks.acquireAll(Stream.generate(Loads::newName).limit(size).toList())
                    .close();
            timings.succeeded(start);
        });
        return timings.millis(50);
    }

    /** All threads compete for one lock. Fails if the lock does not exclude. */
    static Task contended(String url, int threads, Duration time) {
        return client -> {
            LockClient locks = client.locks(url);
            ContendedLock lock = new ContendedLock();
            Duration elapsed = repeat(threads, time, start -> lock.write(locks, start));
            return Map.of(
                    Metric.GRANTS,
                    lock.waits().perSecond(elapsed),
                    Metric.LONGEST_WAIT,
                    lock.waits().millis(100),
                    Metric.MEDIAN_WAIT,
                    lock.waits().millis(50));
        };
    }

    private static Duration repeat(int threads, Duration time, Call call) throws Exception {
        return repeat(time, Collections.nCopies(threads, call));
    }

    /** Repeats each call on a thread of its own. Returns the time from their common start to the end of the last call. */
    static Duration repeat(Duration time, List<Call> calls) throws Exception {
        return repeat(Thread.ofPlatform(), time, calls);
    }

    private static Duration repeat(Thread.Builder kind, Duration time, List<Call> calls) throws Exception {
        CompletableFuture<Long> begin = new CompletableFuture<>();
        AtomicInteger missing = new AtomicInteger(calls.size());
        List<Callable<Long>> callers = calls.stream()
                .<Callable<Long>>map(call -> () -> {
                    if (missing.decrementAndGet() == 0) {
                        begin.complete(System.nanoTime());
                    }
                    long began = begin.get();
                    do {
                        call.run(System.nanoTime());
                    } while (System.nanoTime() - began < time.toNanos());
                    return System.nanoTime() - began;
                })
                .toList();
        ExecutorService threads = Executors.newThreadPerTaskExecutor(kind.factory());
        try {
            long elapsed = 0;
            for (Future<Long> each : threads.invokeAll(callers)) {
                elapsed = Math.max(elapsed, each.get());
            }
            return Duration.ofNanos(elapsed);
        } finally {
            threads.shutdownNow();
        }
    }
}
