// SPDX-License-Identifier: Apache-2.0
package io.polylock.redlock.simulation;

import io.polylock.LockBackendException;
import io.polylock.redlock.RedlockBackend;
import io.polylock.redlock.RedlockOptions;
import io.polylock.redlock.RedlockTestAccess;
import io.polylock.spi.Acquisition;
import io.polylock.spi.Handover;
import io.polylock.spi.LockClock;
import io.polylock.spi.LockName;
import io.polylock.spi.LockRequest;
import io.polylock.spi.OwnerToken;
import io.polylock.spi.Ownership;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.Random;

/**
 * One run of a {@link Schedule}: real {@link RedlockBackend}s, {@code memory:} stores as nodes, and a simulated network and
 * clock. Everything runs on one thread. While one client waits for an answer the other clients send their requests, so requests
 * reach the nodes in any order. Not thread-safe.
 *
 * <p>{@link History} has the rules. The package documentation describes how to repeat a failure.
 */
final class Simulation {

    private static final LockName NAME = new LockName("simulated");
    private static final Duration NODE_DEADLINE = Duration.ofMillis(200);
    private static final Duration BOUND = Duration.ofMillis(500);
    private static final long RENEWAL_INTERVAL_NANOS = 500_000_000;
    private static final long MILLI = 1_000_000;

    /** Clocks differ by less than the 1 % of the TTL by which the validity is shorter. */
    private static final int MOST_DRIFT_MILLIONTHS = 4_000;

    private static final long MOST_OFFSET_MILLIS = 200;
    private static final RedlockOptions OPTIONS = RedlockOptions.DEFAULTS
            .withMaxTtl(Duration.ofSeconds(2))
            .withMaxSkew(Duration.ofMillis(500))
            .withNodeDeadline(NODE_DEADLINE);

    /** After this time all leases have expired, all nodes count, and all late messages have arrived. */
    private static final long SETTLED_NANOS = Duration.ofSeconds(8).toNanos();

    private static final int LAST_ATTEMPTS = 50;

    private final Schedule schedule;
    private final Defect defect;
    private final SimulatedTime time = new SimulatedTime();
    private final List<SimulatedNode> nodes = new ArrayList<>();
    private final List<SimulatedClient> clients = new ArrayList<>();
    private final History history = new History(time);
    private long owners;

    private Simulation(Schedule schedule, Defect defect) {
        this.schedule = schedule;
        this.defect = defect;
        Random random = schedule.randomOfClocks();
        for (int i = 0; i < schedule.nodes(); i++) {
            nodes.add(new SimulatedNode(i, clock(random)));
        }
        for (int i = 0; i < schedule.clients(); i++) {
            clients.add(client(i, clock(random)));
        }
    }

    static History.Result run(Schedule schedule, Defect defect) {
        return new Simulation(schedule, defect).run();
    }

    private LockClock clock(Random random) {
        return time.clock(
                random.nextInt(2 * MOST_DRIFT_MILLIONTHS) - MOST_DRIFT_MILLIONTHS,
                Duration.ofMillis(random.nextLong(2 * MOST_OFFSET_MILLIS) - MOST_OFFSET_MILLIS));
    }

    private SimulatedClient client(int number, LockClock clock) {
        List<SimulatedLink> links = new ArrayList<>();
        SimulatedLink.Client shared = new SimulatedLink.Client(
                schedule.family(),
                history,
                () -> clients.get(number).random(),
                () -> defect != Defect.NO_REGAINING && schedule.regains(number));
        for (int node = 0; node < nodes.size(); node++) {
            String name = "link of client " + number + " to node " + node;
            links.add(new SimulatedLink(name, time, nodes.get(node), defect, shared));
        }
        if (defect == Defect.LESS_THAN_HALF && nodes.size() > 3) {
            links.subList(number % 3, number % 3 + nodes.size() - 3).clear();
        }
        RedlockBackend backend = RedlockTestAccess.open(links, OPTIONS, clock);
        return new SimulatedClient(clock, links, backend);
    }

    private History.Result run() {
        for (ScheduledEvent event : schedule.events()) {
            time.after(event.atNanos(), () -> run(event));
        }
        if (mustBeAvailable()) {
            renewRegularly(1);
        }
        time.runUntil(schedule.endNanos(), history::isViolated);
        if (!history.isViolated() && schedule.family() == Schedule.Family.ANY_FAULTS) {
            requireThatTheLockCanBeAcquired();
        }
        return history.result();
    }

    private boolean mustBeAvailable() {
        return schedule.family() == Schedule.Family.MINORITY_FAULTS;
    }

    private void renewRegularly(int round) {
        time.after(RENEWAL_INTERVAL_NANOS, () -> {
            renewRegularly(round + 1);
            for (int client = 0; client < clients.size(); client++) {
                if (clients.get(client).lastLease().isPresent()) {
                    run(new ScheduledEvent(-round, time.now(), ScheduledEvent.Kind.RENEW, client, 0, 0));
                }
            }
        });
    }

    private void run(ScheduledEvent event) {
        SimulatedClient client = clients.get(event.client());
        SimulatedNode node = nodes.get(event.other() % nodes.size());
        switch (event.kind()) {
            case DISCONNECT -> {
                SimulatedLink link = client.link(event.other());
                link.disconnect();
                time.after(event.nanos(), link::connect);
            }
            case RESTART, RESTART_EMPTY -> {
                node.stop();
                time.after(event.nanos(), () -> {
                    if (event.kind() == ScheduledEvent.Kind.RESTART_EMPTY) {
                        node.store().restartEmpty();
                    }
                    node.start();
                });
            }
            case SLOW -> {
                node.setDelay(event.nanos() / 10);
                time.after(event.nanos(), () -> node.setDelay(0));
            }
            case REVOKE -> client.lastLease().filter(node::revoke).ifPresent(lease -> history.revoked(lease.owner()));
            case PAUSE -> time.runUntil(time.now() + event.nanos(), history::isViolated);
            case ACQUIRE, RENEW, RELEASE, HAND_OVER -> {
                if (!client.isBusy()) {
                    client.run(schedule.randomOf(event), () -> send(event, client));
                }
            }
        }
    }

    private void send(ScheduledEvent event, SimulatedClient client) {
        try {
            switch (event.kind()) {
                case ACQUIRE -> {
                    if (client.assumedLease().isEmpty()) {
                        acquire(client, Duration.ofNanos(event.nanos()));
                    }
                }
                case RENEW -> {
                    client.assumedLease().ifPresent(lease -> renew(client, lease));
                    if (mustBeAvailable() && client.assumedLease().isEmpty()) {
                        history.violated(History.LEASE_LOST);
                    }
                }
                case RELEASE -> {
                    Optional<LockRequest> held = client.endLease();
                    if (held.isPresent()) {
                        var _ = client.backend().release(held.get());
                    }
                }
                default -> handOver(client, clients.get(event.other()));
            }
        } catch (LockBackendException noQuorum) {
            // the client keeps its lease until the validity ends
        }
    }

    /** The owners are not random, because their hash codes decide the order of repeated releases. */
    private LockRequest request(Duration ttl) {
        return new LockRequest(
                NAME, OwnerToken.of("0".repeat(16) + HexFormat.of().toHexDigits(++owners)), "", ttl, BOUND);
    }

    private void acquire(SimulatedClient client, Duration ttl) {
        Optional<LockRequest> before = client.endLease();
        LockRequest request = request(ttl);
        long start = client.nanoTime();
        long floor = history.largestToken();
        long owner = owners;
        int grants = history.grants();
        boolean isFree =
                clients.stream().allMatch(each -> each.lastLease().isEmpty() && (each == client || !each.isBusy()));
        try {
            granted(client, request, start, floor, client.backend().tryAcquire(request));
        } finally {
            if (mustBeAvailable() && isFree && owner == owners && grants == history.grants()) {
                history.violated(History.FREE_LOCK_REFUSED);
            }
        }
        before.ifPresent(old -> {
            var _ = client.backend().release(old); // as a manager does with a lost lease
        });
    }

    private void handOver(SimulatedClient giver, SimulatedClient heir) {
        if (heir.isBusy()
                || heir.assumedLease().isPresent()
                || giver.assumedLease().isEmpty()) {
            return;
        }
        LockRequest given = giver.endLease().orElseThrow();
        LockRequest request = request(given.ttl());
        long start = heir.nanoTime();
        long floor = history.largestToken();
        Handover handover = giver.backend().feature(Handover.class).orElseThrow();
        heir.run(giver.random(), () -> granted(heir, request, start, floor, handover.handOver(given.owner(), request)));
    }

    private void granted(SimulatedClient client, LockRequest request, long start, long floor, Acquisition answer) {
        if (!(answer instanceof Acquisition.Granted granted)) {
            return;
        }
        history.granted(request.owner(), granted.fencingToken().orElseThrow(), floor);
        assumeLease(client, request, defect == Defect.VALID_FROM_THE_ANSWER ? client.nanoTime() : start);
    }

    /** The lease is valid for the TTL less 1 % and 2 ms, as for a manager. */
    private void assumeLease(SimulatedClient client, LockRequest request, long start) {
        long ttl = request.ttl().toNanos();
        client.assumeLease(request, start + ttl - ttl / 100 - 2 * MILLI);
        history.assumed(clients.stream()
                .flatMap(each -> each.assumedLease().stream())
                .map(lease -> lease.request().owner())
                .toList());
    }

    private void renew(SimulatedClient client, SimulatedClient.AssumedLease assumedLease) {
        long start = client.nanoTime();
        long floor = history.largestToken();
        Ownership answer = client.backend().renew(assumedLease.request());
        if (answer == Ownership.HELD) {
            history.renewed(assumedLease.request().owner(), floor);
        }
        if (answer != Ownership.HELD) {
            var _ = client.endLease();
        } else if (client.assumedLease().isPresent()) { // a renewal does not extend a lease that has ended
            assumeLease(client, assumedLease.request(), start);
        }
    }

    /** Runs after the last fault. */
    private void requireThatTheLockCanBeAcquired() {
        time.runUntil(time.now() + SETTLED_NANOS, () -> false);
        SimulatedClient client = clients.get(0);
        int before = history.grants();
        for (int i = 1; i <= LAST_ATTEMPTS && history.grants() == before; i++) {
            ScheduledEvent last = new ScheduledEvent(-i, 0, ScheduledEvent.Kind.ACQUIRE, 0, 0, 1_000 * MILLI);
            client.run(schedule.randomOf(last), () -> send(last, client));
            time.runUntil(time.now() + 200 * MILLI, () -> false);
        }
        if (history.grants() == before) {
            history.violated("no client acquires the lock after the last fault");
        }
    }
}
