// SPDX-License-Identifier: Apache-2.0
package io.polylock.bench;

import java.time.Duration;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;
import org.HdrHistogram.AtomicHistogram;
import org.HdrHistogram.Histogram;

/** Collects the times and failures of the calls of one measurement. Thread-safe. */
final class Timings {

    private final Histogram nanos = new AtomicHistogram(Duration.ofMinutes(10).toNanos(), 3);
    private final AtomicLong failures = new AtomicLong();

    void succeeded(long start) {
        nanos.recordValue(System.nanoTime() - start);
    }

    void failed(Throwable failure) {
        if (failures.getAndIncrement() == 0) {
            System.err.println("first failure of this round: " + failure);
        }
    }

    double perSecond(Duration elapsed) {
        return nanos.getTotalCount() * 1e9 / elapsed.toNanos();
    }

    double millis(double percentile) {
        return nanos.getValueAtPercentile(percentile) / 1e6;
    }

    /** The metrics of a busy service. */
    Map<Metric, Double> throughput(Duration elapsed) {
        if (nanos.getTotalCount() == 0) {
            throw new IllegalStateException("all " + failures + " calls failed");
        }
        return Map.of(
                Metric.LOCKS, perSecond(elapsed), Metric.P99, millis(99), Metric.FAILURES, failures.doubleValue());
    }
}
