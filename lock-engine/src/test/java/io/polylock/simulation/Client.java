// SPDX-License-Identifier: Apache-2.0
package io.polylock.simulation;

import io.polylock.DistributedLock;
import io.polylock.LockListener;
import io.polylock.LockManager;
import io.polylock.ManagerOptions;
import io.polylock.engine.internal.common.LockOptions;
import io.polylock.engine.internal.support.BestEffort;
import io.polylock.memory.MemoryLockBackend;
import io.polylock.memory.MemoryStore;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockClock;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;

/** One manager on the store, with its network and its threads. */
final class Client {

    final String name;
    final LockManager manager;
    final SimulatedBackend backend;
    final ManagerClock clock;

    private final World world;
    final CompletableFuture<Boolean> closing = new CompletableFuture<>();

    Client(World world, String name, MemoryStore store, UnaryOperator<LockBackend> wrapper) {
        this.world = world;
        this.name = name;
        Link link = new Link(world, name);
        this.clock = new ManagerClock(world, name, link);
        this.backend =
                new SimulatedBackend(world, link, new StoreRequests(world, name, MemoryLockBackend.of(store)), clock);
        ManagerOptions options = ManagerOptions.DEFAULTS
                .withConnectWithin(Duration.ZERO)
                .withLabel(name)
                .withClock(clock)
                .withAnswerWithin(world.setup.answerWithin())
                .withCloseGrace(world.setup.closeGrace());
        // With a listener, another thread can continue at each event.
        this.manager = LockManager.of(
                wrapper.apply(backend), world.dice.oneIn(2) ? options.withListener(new LockListener() {}) : options);
    }

    DistributedLock lock(String lock, LockOptions terms) {
        return withTerms(manager.lock(lock), terms);
    }

    DistributedLock withTerms(DistributedLock lock, LockOptions terms) {
        DistributedLock plain = lock.withTtl(terms.ttl())
                .withMinHold(terms.minHold())
                .withMinValidity(terms.minValidity())
                .withMode(terms.mode())
                .withPermits(world.setup.slotsOf(lock.name()).size());
        DistributedLock limited = terms.maxHold().map(plain::withMaxHold).orElse(plain);
        return terms.renewal() == LockOptions.Renewal.NONE ? limited.withoutRenewal() : limited;
    }

    /** Starts a thread at a random time unless a future completes first. Often that is while a grant is on its way to a call. */
    void disrupt(String thread, CompletableFuture<?> unless, Runnable task) {
        Dice dice = world.dice;
        Consumer<Duration> startWithin = longest -> {
            LockClock.Scheduled timer = world.startAfter(dice.upTo(longest), thread, () -> {
                if (!unless.isDone()) {
                    task.run();
                }
            });
            var _ = unless.whenComplete((_, _) -> timer.cancel());
        };
        if (dice.oneIn(2)) {
            Duration wayOfGrant = world.setup.latency().plusMillis(1);
            var _ = world.ledger.nextGrantTo(name).thenRun(() -> startWithin.accept(wayOfGrant));
        } else {
            startWithin.accept(dice.millis(4, 10, 100, 3_000));
        }
    }

    void blockUntilTheEnd() {
        LockClock.Pause pause = world.clock.newPause();
        var _ = CompletableFuture.anyOf(closing, world.callsEnded).thenRun(pause::wake);
        BestEffort.quietly(() -> pause.await(Duration.ofDays(1)));
    }

    boolean isClosing() {
        return closing.isDone();
    }

    /** Closes the manager, and returns the time that this took in nanoseconds. */
    long close() {
        long start = world.now();
        closing.complete(true);
        world.note("", name + " closes");
        manager.close();
        world.note("", name + " is closed");
        return world.now() - start;
    }

    /** The end of the last fault between this manager and the servers of some slots. */
    long disturbedUntil(List<String> slots) {
        return world.disturbances.lastEnd(
                name, slots.stream().map(world.setup::serverOf).toList());
    }
}
