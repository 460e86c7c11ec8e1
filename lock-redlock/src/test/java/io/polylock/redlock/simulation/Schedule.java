// SPDX-License-Identifier: Apache-2.0
package io.polylock.redlock.simulation;

import io.polylock.redlock.simulation.ScheduledEvent.Kind;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.OptionalLong;
import java.util.Random;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * The events of one run. All of them are random numbers from one seed, so the same seed gives the same run.
 *
 * @param family the kind of schedule
 * @param nodes the number of nodes: 3, 5 or 7
 * @param clients the number of clients
 * @param events sorted by time
 */
record Schedule(long seed, Family family, int nodes, int clients, List<ScheduledEvent> events) {

    enum Family {
        /** Any requests and faults. */
        ANY_FAULTS(3, 8, 3_000),
        /** A lease is revoked on one node and then on others, while its holder renews it and a competitor tries the lock. */
        REVOCATIONS(2, 15, 600),
        /**
         * All nodes fail, at most a minority at a time, and no other message is late or lost. Holders renew regularly. No lease may be
         * lost, and no free lock refused.
         */
        MINORITY_FAULTS(0, 0, 0);

        private final int lostPercent;
        private final int latePercent;
        private final long longestLateMillis;

        Family(int lostPercent, int latePercent, long longestLateMillis) {
            this.lostPercent = lostPercent;
            this.latePercent = latePercent;
            this.longestLateMillis = longestLateMillis;
        }

        /** The time that a message takes; empty if it is lost. */
        OptionalLong messageNanos(Random random) {
            int chance = random.nextInt(100);
            long nanos = random.nextLong((chance < lostPercent + latePercent ? longestLateMillis : 2) * MILLI);
            return chance < lostPercent ? OptionalLong.empty() : OptionalLong.of(nanos);
        }
    }

    private static final long MILLI = 1_000_000;
    private static final int[] SIZES = {3, 5, 5, 7};
    private static final long TTL = 2_000 * MILLI;
    private static final Kind[] FAULTS = {
        Kind.RESTART_EMPTY, Kind.RESTART_EMPTY, Kind.RESTART, Kind.DISCONNECT, Kind.SLOW
    };
    private static final List<Kind> KINDS = Stream.of(
                    Collections.nCopies(6, Kind.ACQUIRE),
                    Collections.nCopies(4, Kind.RENEW),
                    List.of(Kind.RELEASE, Kind.RELEASE, Kind.HAND_OVER, Kind.REVOKE, Kind.PAUSE),
                    List.of(Kind.DISCONNECT, Kind.RESTART, Kind.RESTART_EMPTY, Kind.SLOW))
            .flatMap(List::stream)
            .toList();

    /** The time in which a client notices that a node is back, and its renewals regain that node. */
    private static final long REGAINED = 2_200 * MILLI;

    /** The time in which a node that has lost its data counts again for new leases. */
    private static final long COUNTS_AGAIN = 4_000 * MILLI;

    /** Of ten seeds, six have any faults, three have revocations, and one has faults of minorities. */
    static Schedule of(long seed) {
        long digit = seed % 10;
        return of(seed, digit < 6 ? Family.ANY_FAULTS : digit < 9 ? Family.REVOCATIONS : Family.MINORITY_FAULTS);
    }

    static Schedule of(long seed, Family family) {
        Random random = new Random(seed);
        random.nextInt(); // the first number is similar for consecutive seeds
        int nodes = SIZES[random.nextInt(family == Family.REVOCATIONS ? 2 : SIZES.length)];
        Schedule schedule = new Schedule(
                seed, family, nodes, 2 + random.nextInt(family == Family.ANY_FAULTS ? 3 : 1), new ArrayList<>());
        switch (family) {
            case ANY_FAULTS -> schedule.addAnyFaults(random);
            case REVOCATIONS -> schedule.addRevocations(random);
            case MINORITY_FAULTS -> schedule.addMinorityFaults(random);
        }
        schedule.events.sort(Comparator.comparingLong(ScheduledEvent::atNanos));
        return schedule;
    }

    private void add(long at, Kind kind, int client, int other, long nanos) {
        events.add(new ScheduledEvent(events.size(), at, kind, client, other, nanos));
    }

    private void addAnyFaults(Random random) {
        long at = 0;
        for (int left = 10 + random.nextInt(30); left > 0; left--) {
            at += random.nextInt(3) == 0 ? random.nextLong(600 * MILLI) : random.nextLong(10 * MILLI);
            Kind kind = KINDS.get(random.nextInt(KINDS.size()));
            int client = random.nextInt(clients);
            int other = random.nextInt(kind == Kind.HAND_OVER ? clients : nodes);
            add(at, kind, client, other, (kind == Kind.ACQUIRE ? 300 : 1) * MILLI + random.nextLong(1_500 * MILLI));
        }
    }

    private void addRevocations(Random random) {
        long at = 0;
        for (int round = 0; round < 2; round++) {
            List<Integer> order = shuffledNodes(random);
            add(at, Kind.ACQUIRE, 0, 0, TTL);
            at += 100 * MILLI;
            add(at, Kind.REVOKE, 0, order.get(0), 0);
            add(at, Kind.RENEW, 0, 0, 0);
            at += random.nextLong(60 * MILLI);
            for (int node : order.subList(0, nodes / 2 + 1 + random.nextInt(2))) {
                add(at + random.nextLong(5 * MILLI), Kind.REVOKE, 0, node, 0);
            }
            add(at + 5 * MILLI, Kind.ACQUIRE, 1, 0, 300 * MILLI);
            at += 15 * MILLI + random.nextLong(100 * MILLI);
            add(at, Kind.RELEASE, 1, 0, 0);
            for (int renewal = 0; renewal < 2; renewal++) {
                at += random.nextLong(700 * MILLI);
                add(at, Kind.RENEW, 0, 0, 0);
            }
            add(at + 100 * MILLI, Kind.RELEASE, 0, 0, 0);
            at += 1_000 * MILLI;
        }
    }

    /** In half of the schedules one lease stays, and the next nodes fail while the ones before are still too young to vote. */
    private void addMinorityFaults(Random random) {
        long pause = random.nextBoolean() ? REGAINED : COUNTS_AGAIN;
        addTurn(0, random);
        long at = 1_200 * MILLI;
        List<Integer> order = shuffledNodes(random);
        while (!order.isEmpty()) {
            long nanos = 1 + random.nextLong(1_500 * MILLI);
            for (int left = Math.min(order.size(), 1 + random.nextInt(nodes / 2)); left > 0; left--) {
                add(
                        at,
                        FAULTS[random.nextInt(FAULTS.length)],
                        random.nextInt(clients),
                        order.remove(/* index */ 0),
                        nanos);
            }
            if (pause == COUNTS_AGAIN) {
                addTurn(at + random.nextLong(nanos + 1_000 * MILLI), random);
            }
            at += nanos + pause;
        }
        addTurn(at + COUNTS_AGAIN - pause, random);
    }

    /** The lock is released, and one client or both try to acquire it. */
    private void addTurn(long at, Random random) {
        int first = random.nextInt(clients);
        add(at, Kind.RELEASE, first, 0, 0);
        add(at, Kind.RELEASE, 1 - first, 0, 0);
        add(at + 100 * MILLI, Kind.ACQUIRE, first, 0, TTL);
        if (random.nextBoolean()) {
            add(at + 100 * MILLI + random.nextLong(MILLI), Kind.ACQUIRE, 1 - first, 0, TTL);
        }
    }

    private List<Integer> shuffledNodes(Random random) {
        List<Integer> order = new ArrayList<>(IntStream.range(0, nodes).boxed().toList());
        Collections.shuffle(order, random);
        return order;
    }

    /** False for a client of an earlier version, whose leases stay on the nodes that granted them. */
    boolean regains(int client) {
        return family == Family.MINORITY_FAULTS || Math.floorMod(seed / 10 + client, 4) != 3;
    }

    /** The time of the last event. */
    long endNanos() {
        return events.isEmpty() ? 0 : events.get(events.size() - 1).atNanos();
    }

    /** This schedule without some events. */
    Schedule without(int from, int to) {
        return new Schedule(
                seed,
                family,
                nodes,
                clients,
                IntStream.range(0, events.size())
                        .filter(index -> index < from || index >= to)
                        .mapToObj(events::get)
                        .toList());
    }

    /** The random numbers for one event. */
    Random randomOf(ScheduledEvent event) {
        return new Random(seed * 1_000_003 + event.number());
    }

    /** The random numbers for the clocks. */
    Random randomOfClocks() {
        return new Random(-seed);
    }

    @Override
    public String toString() {
        StringBuilder text = new StringBuilder("seed " + seed + ": " + family + ", " + nodes + " nodes, " + clients
                + " clients, " + events.size() + " events");
        events.forEach(event -> text.append("\n  ").append(event));
        return text.toString();
    }
}
