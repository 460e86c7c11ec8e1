// SPDX-License-Identifier: Apache-2.0
package io.polylock.bench;

import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;

/**
 * Eight threads of four managers read one lock, first alone, and then while a fifth manager writes.
 *
 * @param alone the time without the writer
 * @param withWriter the time with it
 */
record ReadersAndWriter(String url, Duration alone, Duration withWriter) implements Task {

    private static final int READING_MANAGERS = 4;
    private static final int READERS = 8;

    /** Each further reader holds the lock a millisecond longer, so that the reads do not end together. */
    private static final Duration SHORTEST_OVERLAPPING_READ = Duration.ofMillis(16);

    private static final Duration PAUSE_OF_WRITER = Duration.ofMillis(50);

    @Override
    public Map<Metric, Double> run(Client client) throws Exception {
        List<LockClient> managers = client.locks(url, READING_MANAGERS + 1);
        List<ReadWriteClient> readers = IntStream.range(0, READERS)
                .mapToObj(reader -> (ReadWriteClient) managers.get(reader % READING_MANAGERS))
                .toList();
        Map<Metric, Double> values = new EnumMap<>(Metric.class);
        values.put(Metric.READS, readsPerSecond(readers));
        values.putAll(writeAmong(readers, managers.get(READING_MANAGERS)));
        return values;
    }

    private double readsPerSecond(List<ReadWriteClient> readers) throws Exception {
        ContendedLock lock = new ContendedLock();
        Timings reads = new Timings();
        List<Loads.Call> calls = readers.stream()
                .<Loads.Call>map(locks -> start -> {
                    lock.read(locks, ContendedLock.HOLD);
                    reads.succeeded(start);
                })
                .toList();
        return reads.perSecond(Loads.repeat(alone, calls));
    }

    private Map<Metric, Double> writeAmong(List<ReadWriteClient> readers, LockClient writer) throws Exception {
        ContendedLock lock = new ContendedLock();
        List<Loads.Call> calls = new ArrayList<>();
        for (ReadWriteClient locks : readers) {
            Duration hold = SHORTEST_OVERLAPPING_READ.plusMillis(calls.size());
            calls.add(start -> lock.read(locks, hold));
        }
        AtomicLong grants = new AtomicLong();
        long end = System.nanoTime() + withWriter.toNanos();
        calls.add(start -> {
            Pause.of(PAUSE_OF_WRITER);
            lock.write(writer, System.nanoTime());
            if (System.nanoTime() - end < 0) {
                grants.incrementAndGet();
            }
        });
        Loads.repeat(withWriter, calls);
        return Map.of(
                Metric.WRITES,
                grants.doubleValue(),
                Metric.LONGEST_WAIT,
                lock.waits().millis(100),
                Metric.MEDIAN_WAIT,
                lock.waits().millis(50));
    }
}
