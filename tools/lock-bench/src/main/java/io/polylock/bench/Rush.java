// SPDX-License-Identifier: Apache-2.0
package io.polylock.bench;

import io.polylock.LockTimeoutException;
import java.time.Duration;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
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

        Map<Metric, Double> served = new EnumMap<>(Metric.class);
        for (Map.Entry<Metric, Integer> load : OFFERED.entrySet()) {
            served.put(load.getKey(), servedPerSecond((Caller) client.runner(url), load.getValue()));
        }
        return served;
    }

    private double servedPerSecond(Caller caller, int offered) throws Exception {
        String name = Loads.newName();
        List<ExclusionCheck> exclusion = List.of(new ExclusionCheck());
        AtomicInteger served = new AtomicInteger();
        Arrivals arrivals = new Arrivals(filling, measured, WORK);
        arrivals.run(offered, () -> () -> caller.runOrTimeOut(name, () -> arrivals.work(exclusion, served)));
        return arrivals.perSecond(served);
    }
}
