// SPDX-License-Identifier: Apache-2.0
package io.polylock.simulation;

import io.polylock.DistributedLock;
import io.polylock.Lease;
import io.polylock.LockMode;
import io.polylock.engine.internal.LeaseKind;
import io.polylock.engine.internal.common.LockOptions;
import io.polylock.internal.Checks;
import java.time.Duration;
import java.util.EnumSet;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntFunction;
import java.util.stream.IntStream;

/**
 * Many calls of one manager for locks of their own, in a run without faults. They must keep their leases, and the
 * {@link ProgressCheck} must not notice them in the calls for other locks.
 */
final class Crowd {

    enum Load {
        NONE,
        /** More leases than single renewals could keep. */
        MANY_LEASES,
        BUSY_LOCK,
        /** One lock whose requests get no answer for some time. */
        LOCKED_ROW,
        /** Many such locks, on a server of their own. */
        SILENT_SERVER
    }

    /** A run with a crowd takes as long as this many others. The first 1,000 seeds have each load with each kind of lease. */
    static final int SEEDS_PER_CROWD = 80;

    static final String SILENT = "silent";

    /** More than the places of a server for asynchronous calls. */
    private static final int CALLS = 600;

    private static final List<Load> LOADS = List.copyOf(EnumSet.complementOf(EnumSet.of(Load.NONE)));
    private static final List<LeaseKind> KINDS = List.of(LeaseKind.values());
    private static final Duration FEW_ROUND_TRIPS = Duration.ofMillis(30);
    private static final Duration TIME = Duration.ofSeconds(3);

    private final World world;
    private final Client client;
    private final LeaseKind kind;

    Crowd(World world, Client client, long seed) {
        this.world = world;
        this.client = client;
        this.kind = KINDS.get(Math.floorMod(seed / SEEDS_PER_CROWD / LOADS.size(), KINDS.size()));
    }

    static Load loadOf(long seed) {
        return seed % SEEDS_PER_CROWD == 0 ? LOADS.get(Math.floorMod(seed / SEEDS_PER_CROWD, LOADS.size())) : Load.NONE;
    }

    static boolean isUnanswered(World world, String slot) {
        return slot.contains(SILENT) && world.now() < TIME.toNanos();
    }

    /** Starts the load. The future completes with its end. */
    CompletableFuture<Boolean> start() {
        return switch (world.setup.load()) {
            case NONE -> CompletableFuture.completedFuture(true);
            case MANY_LEASES -> holdLeases();
            case BUSY_LOCK -> call(_ -> "busy");
            case LOCKED_ROW -> call(_ -> "row that is " + SILENT);
            case SILENT_SERVER -> call(number -> SILENT + " " + number);
        };
    }

    private DistributedLock lock(String name) {
        LockOptions terms = LockOptions.DEFAULTS.withTtl(Checks.SMALLEST_RENEWED_TTL);
        return switch (kind) {
            case EXCLUSIVE -> client.lock("crowd " + name, terms);
            case READER -> client.lock("crowd " + name, terms.withMode(LockMode.READ));
            case PERMIT -> client.lock(Setup.POOL + " crowd " + name, terms);
        };
    }

    private CompletableFuture<Boolean> holdLeases() {
        List<Lease> leases =
                IntStream.range(0, CALLS)
                        .mapToObj(number -> lock("lease " + number).acquireAsync(TIME))
                        .toList()
                        .stream()
                        .map(world::await)
                        .toList();
        return world.startCaller(client.name + " crowd", () -> {
            world.sleep(Checks.SMALLEST_RENEWED_TTL.multipliedBy(2));
            leases.stream()
                    .filter(lease -> !lease.isHeld())
                    .findFirst()
                    .ifPresent(lost -> world.fail(lost.lockName(), world.now(), "progress: a crowd loses its " + lost));
            leases.forEach(Lease::release);
        });
    }

    private void callBesideTheCrowd() {
        long start = world.now();
        world.await(lock("other").callAsync(TIME, _ -> CompletableFuture.completedFuture(true)));
        if (world.now() - start > FEW_ROUND_TRIPS.toNanos()) {
            world.fail("", start, "progress: a crowd delays another lock for " + World.millis(world.now() - start));
        }
    }

    private CompletableFuture<Boolean> call(IntFunction<String> name) {
        CompletableFuture<?>[] calls = IntStream.range(0, CALLS)
                .mapToObj(number -> lock(name.apply(number))
                        .withTtl(Duration.ofSeconds(30))
                        .callAsync(
                                world.dice.oneIn(10) ? TIME : Duration.ZERO,
                                _ -> CompletableFuture.completedFuture(true)))
                .toArray(CompletableFuture<?>[]::new);
        callBesideTheCrowd();
        return CompletableFuture.allOf(calls).handle((_, _) -> true);
    }
}
