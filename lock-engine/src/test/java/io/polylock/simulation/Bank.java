// SPDX-License-Identifier: Apache-2.0
package io.polylock.simulation;

import io.polylock.Leases;
import io.polylock.LockException;
import io.polylock.LockTimeoutException;
import io.polylock.engine.internal.common.LockOptions;
import io.polylock.memory.MemoryLockBackend;
import io.polylock.memory.MemoryStore;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** One run in which deposits and transfers for five accounts arrive at three times the rate that the most popular one can serve. */
final class Bank {

    /** An account occurs as often as it is chosen. The most popular one sorts last, so a transfer needs it second. */
    private static final String ACCOUNTS = "aabbbccccddddddeeeeeeeeeeee";

    private static final Duration INTERVAL = Duration.ofMillis(9);
    private static final Duration WAIT = Duration.ofSeconds(1);
    private static final Duration WORK = Duration.ofMillis(40);
    private static final Duration FAULTS = Duration.ofSeconds(5);

    /** Longer than the silence of a server and the next undo. */
    private static final Duration RECOVERY = Duration.ofSeconds(12);

    private static final Duration MEASURED = Duration.ofSeconds(5);

    private final World world;
    private final MemoryStore store;
    private final SafetyCheck safety;
    private final List<Client> clients;
    private final Set<Call> waiting = new LinkedHashSet<>();
    private int deposits;
    private int transfers;
    private int overtakers;

    /** The calls that were served after the faults. An overtaker got an account for which an earlier deposit of its manager still waited. */
    record Served(int deposits, int transfers, int overtakers) {}

    Bank(long seed, Setup setup) {
        this.world = new World(seed, _ -> setup);
        this.store = MemoryStore.on(world.clock);
        this.safety = new SafetyCheck(world);
        this.clients = IntStream.rangeClosed(1, setup.managers())
                .mapToObj(number -> new Client(world, "m" + number, store, UnaryOperator.identity()))
                .toList();
    }

    Served run() {
        CompletableFuture<Served> served = new CompletableFuture<>();
        world.clock.startThread("main", () -> {
            List<CompletableFuture<Boolean>> calls = new ArrayList<>();
            startCalls(FAULTS, calls);
            world.endFaults();
            startCalls(world.disturbances.isEmpty() ? Duration.ZERO : RECOVERY, calls);
            deposits = transfers = overtakers = 0;
            startCalls(MEASURED, calls);
            served.complete(new Served(deposits, transfers, overtakers));
            calls.forEach(world::await);
            new EndCheck(world, clients, MemoryLockBackend.of(store)).run();
        });
        world.schedule.run(safety::afterStep).ifPresent(violation -> {
            throw new AssertionError(violation);
        });
        return served.join();
    }

    private void startCalls(Duration time, List<CompletableFuture<Boolean>> calls) {
        for (long left = time.dividedBy(INTERVAL); left > 0; left--) {
            List<String> accounts = Stream.generate(
                            () -> "account " + ACCOUNTS.charAt(world.dice.between(0, ACCOUNTS.length() - 1)))
                    .distinct()
                    .limit(world.dice.between(1, 2))
                    .toList();
            Call call = new Call(
                    world.dice.oneOf(clients),
                    "call " + calls.size(),
                    accounts,
                    LockOptions.DEFAULTS,
                    WAIT,
                    world.now());
            calls.add(world.startCaller(call.title, () -> make(call)));
            world.sleep(INTERVAL);
        }
    }

    private void make(Call call) {
        waiting.add(call);
        try (Leases leases = call.client.manager.acquireAll(call.locks, WAIT)) {
            waiting.remove(call);
            leases.all().forEach(lease -> safety.received(new Holding(world, call, lease)));
            deposits += call.locks.size() == 1 ? 1 : 0;
            transfers += call.locks.size() - 1;
            overtakers += waiting.stream().anyMatch(other -> overtakes(call, other)) ? 1 : 0;
            world.sleep(WORK);
        } catch (LockException | InterruptedException | Fault.InjectedError e) {
            if (!(e instanceof LockTimeoutException) && world.disturbances.isEmpty()) {
                world.fail("", world.now(), "bank: " + call + " fails: " + e);
            }
        } finally {
            waiting.remove(call);
        }
    }

    private static boolean overtakes(Call served, Call other) {
        return other.client.equals(served.client)
                && served.locks.contains(other.lockName())
                && other.start < served.start;
    }
}
