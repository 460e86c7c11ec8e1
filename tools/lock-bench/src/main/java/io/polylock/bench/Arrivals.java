// SPDX-License-Identifier: Apache-2.0
package io.polylock.bench;

import io.polylock.LockTimeoutException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;

/** Starts calls at a fixed rate, whether or not the earlier ones have ended. Its time begins when it is created. */
final class Arrivals {

    interface Call {
        void run() throws Exception;
    }

    private final long start = System.nanoTime();
    private final long fillingNanos;
    private final long lengthNanos;
    private final Duration work;

    Arrivals(Duration filling, Duration measured, Duration work) {
        this.fillingNanos = filling.toNanos();
        this.lengthNanos = filling.plus(measured).toNanos();
        this.work = work;
    }

    /** Returns when all calls have ended. Fails if one has failed other than by a timeout. */
    void run(int perSecond, Supplier<Call> next) throws Exception {
        ExecutorService threads = Executors.newCachedThreadPool();
        try {
            List<Future<?>> calls = new ArrayList<>();
            for (long due = 0; due < lengthNanos; due += TimeUnit.SECONDS.toNanos(1) / perSecond) {
                Pause.until(start + due);
                Call call = next.get();
                calls.add(threads.submit(() -> {
                    call.run();
                    return call;
                }));
            }
            for (Future<?> call : calls) {
                awaitEnd(call);
            }
        } finally {
            threads.shutdownNow();
        }
    }

    /** The work of a call that has its locks. It counts only in the measured time. */
    void work(List<ExclusionCheck> locks, AtomicInteger served) {
        long elapsed = System.nanoTime() - start;
        served.addAndGet(elapsed >= fillingNanos && elapsed < lengthNanos ? 1 : 0);
        locks.forEach(lock -> lock.enter(OptionalLong.empty()));
        try {
            Pause.of(work);
        } catch (InterruptedException roundFailed) {
            Thread.currentThread().interrupt();
        }
        locks.forEach(ExclusionCheck::leave);
    }

    double perSecond(AtomicInteger served) {
        return served.get() * 1e9 / (lengthNanos - fillingNanos);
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
