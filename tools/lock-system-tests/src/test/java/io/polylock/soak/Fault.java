// SPDX-License-Identifier: Apache-2.0
package io.polylock.soak;

import java.time.Duration;
import java.util.List;
import java.util.Random;
import java.util.stream.Stream;

/**
 * A step of a random plan.
 *
 * @param after the pause before it
 * @param kind the kind of fault
 * @param node the index of the server
 * @param worker the index of the worker process
 * @param length the duration
 */
record Fault(Duration after, Kind kind, int node, int worker, Duration length) {

    /** The kinds of faults. */
    enum Kind {
        /** A server is paused for less than a TTL. */
        PAUSE,
        /** A server is paused for longer than a TTL. */
        LONG_PAUSE,
        /** A server is killed, and restarted later. */
        RESTART,
        /** The only server is killed, and restarted later without its data. */
        EMPTY_RESTART,
        /** An operator has the replica promoted while the master runs. */
        FAILOVER,
        /** All connections of a worker process are closed. */
        DISCONNECT,
        /** The server executes a request, and the connection is closed instead of an answer. */
        CUT_REPLY,
        /** The server executes a request, and no answer arrives on its connection any more. */
        LOST_REPLY,
        /** A request is delayed. */
        LATE_REQUEST,
        /** An answer is delayed. */
        LATE_REPLY,
        /** A worker process is paused for longer than a TTL. */
        SUSPENSION,
        /** A worker process is killed and replaced. */
        DEATH
    }

    /** Faults of servers. */
    static final List<Kind> OF_SERVERS = List.of(Kind.PAUSE, Kind.LONG_PAUSE, Kind.RESTART);

    /** Faults of worker processes and their connections. */
    static final List<Kind> OF_CLIENTS = List.of(
            Kind.DISCONNECT,
            Kind.CUT_REPLY,
            Kind.LOST_REPLY,
            Kind.LATE_REQUEST,
            Kind.LATE_REPLY,
            Kind.SUSPENSION,
            Kind.DEATH);

    /** An endless plan, which is the same for the same seed. */
    static Stream<Fault> plan(long seed, List<Kind> kinds, int nodes, int workers) {
        Random random = new Random(seed);
        return Stream.generate(() -> next(random, kinds, nodes, workers));
    }

    private static Fault next(Random random, List<Kind> kinds, int nodes, int workers) {
        Duration after = Duration.ofMillis(500 + random.nextInt(3_000));
        Kind kind = kinds.get(random.nextInt(kinds.size()));
        long ttl = SoakClient.TTL.toMillis();
        long millis = switch (kind) {
            case PAUSE -> random.nextLong(ttl / 10, ttl * 7 / 10);
            case LONG_PAUSE, SUSPENSION -> random.nextLong(ttl * 6 / 5, ttl * 3);
            case FAILOVER, DISCONNECT, CUT_REPLY, LOST_REPLY -> ttl / 10;
            case EMPTY_RESTART -> random.nextLong(ttl / 20, ttl); // so that leases outlast it
            case RESTART, LATE_REQUEST, LATE_REPLY, DEATH -> random.nextLong(ttl / 20, ttl * 5 / 2);
        };
        return new Fault(after, kind, random.nextInt(nodes), random.nextInt(workers), Duration.ofMillis(millis));
    }
}
