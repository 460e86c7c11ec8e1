// SPDX-License-Identifier: Apache-2.0
package io.polylock.bench;

import static io.polylock.bench.Candidate.BARE_QUORUM;
import static io.polylock.bench.Candidate.BARE_REDIS;
import static io.polylock.bench.Candidate.EQUAL_REDIS;
import static io.polylock.bench.Candidate.MULTI_LOCK;
import static io.polylock.bench.Candidate.POLYLOCK_QUORUM;
import static io.polylock.bench.Candidate.POLYLOCK_REDIS;
import static io.polylock.bench.Candidate.POLYLOCK_UNFENCED;
import static io.polylock.bench.Candidate.RLOCK;
import static io.polylock.bench.Candidate.SPRING_REDIS;

import java.io.PrintWriter;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;

/**
 * Measures how the cost of a lock grows with the number of locks in the store, the servers of a quorum, the distance to
 * the server, or the competing threads.
 */
@SuppressWarnings("ImmutableEnumChecker") // the constants do not change
enum Scaling {
    LOCKS(
            "locks held by others",
            List.of(1.0, 1_000.0, 100_000.0, 1_000_000.0),
            size -> RedisStore.startWithLocks(size.intValue()),
            EQUAL_REDIS,
            POLYLOCK_REDIS,
            RLOCK),
    SERVERS(
            "servers of a quorum",
            List.of(1.0, 3.0, 5.0, 7.0),
            size -> RedisStore.startQuorum(size.intValue()),
            BARE_QUORUM,
            POLYLOCK_QUORUM,
            POLYLOCK_UNFENCED,
            MULTI_LOCK),
    DISTANCE(
            "ms round trip to the server",
            List.of(0.0, 0.5, 1.0, 2.0, 5.0),
            size -> RedisStore.startFarAway(Duration.ofNanos((long) (size * 1e6))),
            BARE_REDIS,
            POLYLOCK_REDIS,
            RLOCK,
            SPRING_REDIS),
    THREADS(
            "threads that compete for one lock",
            List.of(2.0, 11.0, 101.0, 1_001.0),
            size -> RedisStore.start(),
            POLYLOCK_REDIS,
            RLOCK,
            SPRING_REDIS) {
        @Override
        Workload workload(double size) {
            return new ContendedWorkload(1, (int) size, CONTENDED_TIME);
        }

        @Override
        Metric metric() {
            return Metric.GRANTS;
        }
    };

    private static final Duration CONTENDED_TIME = Duration.ofSeconds(4);

    private interface Opening extends Function<Double, RunningStore> {}

    private final String unit;
    private final List<Double> sizes;

    private final Opening opening;

    private final List<Candidate> candidates;

    Scaling(String what, List<Double> sizes, Opening opening, Candidate... candidates) {
        this.unit = what;
        this.sizes = sizes;
        this.opening = opening;
        this.candidates = List.of(candidates);
    }

    /** The workload at one size. */
    Workload workload(double size) {
        return new ScalingWorkload(unit, size);
    }

    /** The metric in the chart. */
    Metric metric() {
        return Metric.P50;
    }

    String unit() {
        return unit;
    }

    List<Double> sizes() {
        return sizes;
    }

    List<Candidate> candidates() {
        return candidates;
    }

    void measure(Plan plan, Results results, PrintWriter progress) {
        for (double size : sizes.subList(0, Math.min(plan.sizes(), sizes.size()))) {
            progress.println(workload(size).title());
            progress.flush();
            List<ClientGroup> groups = new ArrayList<>();
            try {
                candidates.forEach(candidate -> groups.add(ClientGroup.start(candidate, opening.apply(size), 1)));
                groups.forEach(group -> workload(size).measure(group, new Results())); // warms up
                for (int round = 0; round < plan.rounds(); round++) {
                    groups.forEach(group -> workload(size).measure(group, results));
                }
            } finally {
                groups.forEach(ClientGroup::close);
            }
        }
    }
}
