// SPDX-License-Identifier: Apache-2.0
package io.polylock.simulation;

import io.polylock.memory.MemoryLockBackend;
import io.polylock.memory.MemoryStore;
import io.polylock.spi.LockBackend;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.UnaryOperator;

/** One run of one seed. */
final class Simulation {

    private final World world;
    private final MemoryStore store;
    private final SafetyCheck safety;
    private final ProgressCheck progress;
    private final Crowd crowd;
    private final List<Client> clients = new ArrayList<>();

    /**
     * The result of a run.
     *
     * @param violation with the setup and a short trace
     * @param fingerprint of all steps and of the whole trace
     */
    record Result(Optional<String> violation, long fingerprint, Trace trace) {}

    private Simulation(long seed, UnaryOperator<LockBackend> wrapper) {
        this.world = new World(seed);
        this.store = MemoryStore.on(world.clock);
        this.safety = new SafetyCheck(world);
        this.progress = new ProgressCheck(world);
        for (int i = 1; i <= world.setup.managers(); i++) {
            clients.add(new Client(world, "m" + i, store, wrapper));
        }
        this.crowd = new Crowd(world, clients.getFirst(), seed);
    }

    static Result run(long seed) {
        return run(seed, UnaryOperator.identity());
    }

    /** @param wrapper stands between each manager and its backend */
    static Result run(long seed, UnaryOperator<LockBackend> wrapper) {
        Simulation simulation = new Simulation(seed, wrapper);
        World world = simulation.world;
        world.clock.startThread("main", simulation::main);
        Optional<String> violation = world.schedule.run(simulation::afterStep);
        return new Result(
                violation.map(text -> "seed " + seed + ": " + text + "\nsetup: " + world.setup),
                31 * world.schedule.fingerprint() + world.trace.fingerprint(),
                world.trace);
    }

    private void main() {

        List<CompletableFuture<Boolean>> threads = new ArrayList<>();
        threads.add(crowd.start());
        for (Client client : clients) {
            for (int i = 1; i <= world.setup.callersPerManager(); i++) {
                String name = client.name + " caller " + i;
                threads.add(world.startCaller(name, new Caller(world, client, name, safety, progress)));
            }
            if (world.dice.oneIn(6) && world.setup.load() == Crowd.Load.NONE) {
                client.disrupt(client.name + " closer", world.callsEnded, () -> progress.close(client));
            }
        }
        threads.forEach(world::await);
        world.callsEnded.complete(true);
        world.endFaults();
        new EndCheck(world, clients, MemoryLockBackend.of(store)).run();
    }

    private void afterStep() {
        clients.forEach(client -> client.clock.stepEnded());
        safety.afterStep();
        progress.afterStep();
        clients.forEach(client -> client.clock.checksEnded());
    }
}
