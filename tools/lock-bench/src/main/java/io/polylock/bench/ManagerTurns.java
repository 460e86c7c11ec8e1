// SPDX-License-Identifier: Apache-2.0
package io.polylock.bench;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Several managers compete for one lock, each with its own client and connections.
 *
 * @param threads the number of threads in each manager
 * @param pause the time between two calls of a thread
 */
record ManagerTurns(String url, int managers, int threads, Duration pause, Duration time) implements Task {

    @Override
    public Map<Metric, Double> run(Client client) throws Exception {
        compete(client, Duration.ZERO); // opens the connections that only a waiting call needs
        return compete(client, time);
    }

    private Map<Metric, Double> compete(Client client, Duration length) throws Exception {
        ContendedLock lock = new ContendedLock();
        List<AtomicLong> grants = new ArrayList<>();
        List<Loads.Call> calls = new ArrayList<>();
        for (LockClient locks : client.locks(url, managers)) {
            AtomicLong own = new AtomicLong();
            grants.add(own);
            calls.addAll(Collections.<Loads.Call>nCopies(threads, start -> {
                lock.write(locks, start);
                own.incrementAndGet();
                Pause.of(pause);
            }));
        }
        Duration elapsed = Loads.repeat(length, calls);
        LongSummaryStatistics ofEach =
                grants.stream().mapToLong(AtomicLong::get).summaryStatistics();
        return Map.of(
                Metric.GRANTS,
                lock.waits().perSecond(elapsed),
                Metric.SHARE,
                (double) ofEach.getMin() / ofEach.getMax(),
                Metric.LONGEST_WAIT,
                lock.waits().millis(100));
    }
}
