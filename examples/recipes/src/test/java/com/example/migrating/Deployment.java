// SPDX-License-Identifier: Apache-2.0
package com.example.migrating;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;

/** An old and a new instance that increment one counter under their locks, each with two callers. */
final class Deployment {

    private static final int GRANTS = 240;

    /** The pauses are random. An instance that polls gets 80 grants with a standard deviation of 8, and a starved one about 10. */
    private static final int FEWEST_GRANTS = 40;

    /** Runs the work under its lock, or skips it. */
    interface Instance {
        void change(long id, Runnable work) throws Exception;
    }

    private final AtomicInteger counter = new AtomicInteger();
    private final AtomicInteger grants = new AtomicInteger();

    private Deployment() {}

    static void assertSharesTheLock(String way, Instance old, Instance next) throws Exception {
        old.change(1, () -> {});
        next.change(1, () -> {});
        Deployment deployment = new Deployment();
        AtomicInteger ofOld = new AtomicInteger();
        AtomicInteger ofNext = new AtomicInteger();
        Callable<Boolean> oldCaller = () -> deployment.call(old, ofOld);
        Callable<Boolean> nextCaller = () -> deployment.call(next, ofNext);
        ExecutorService threads = Executors.newCachedThreadPool();
        try {
            for (Future<Boolean> caller :
                    threads.invokeAll(List.of(oldCaller, nextCaller, oldCaller, nextCaller), 2, TimeUnit.MINUTES)) {
                caller.get();
            }
        } finally {
            threads.shutdownNow();
        }

        String result = way + ": " + ofOld + " grants for the old instance, " + ofNext + " for the new one";
        System.out.println(result);
        assertThat(deployment.counter).as(result).hasValue(deployment.grants.get());
        assertThat(Math.min(ofOld.get(), ofNext.get())).as(result).isGreaterThanOrEqualTo(FEWEST_GRANTS);
    }

    /** Holds the lock for 10 ms, and pauses for up to 100 ms. */
    private boolean call(Instance instance, AtomicInteger ofInstance) throws Exception {
        while (grants.get() < GRANTS && !Thread.currentThread().isInterrupted()) {
            instance.change(42, () -> {
                int read = counter.get();
                LockSupport.parkNanos(10_000_000);
                counter.set(read + 1);
                grants.incrementAndGet();
                ofInstance.incrementAndGet();
            });
            LockSupport.parkNanos(ThreadLocalRandom.current().nextLong(100_000_000));
        }
        return true;
    }
}
