// SPDX-License-Identifier: Apache-2.0
package io.polylock.simulation;

import io.polylock.Lease;
import io.polylock.Leases;
import io.polylock.LockMode;
import io.polylock.LockTimeoutException;
import io.polylock.engine.internal.common.LockOptions;
import io.polylock.memory.MemoryLockBackend;
import io.polylock.memory.MemoryStore;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;

/**
 * One run in which calls for one lock arrive at a fixed rate, whether or not the earlier ones have ended. It fails unless each call gets
 * its lease or a timeout, close to its deadline at the latest, and no request for a grant is given up.
 */
final class Rush {

    enum Kind {
        BLOCKING,
        ASYNCHRONOUS,
        /** Every fourth call of a manager writes. */
        READERS_AND_WRITERS,
        /** Each call also needs a lock of its own before the popular one, and one after it. */
        ACQUIRE_ALL,
        PERMITS
    }

    /** The time in which served calls count. It begins after two waits, when the queues are full. */
    static final Duration MEASURED = Duration.ofSeconds(2);

    private static final Duration WAIT = Duration.ofMillis(400);
    private static final Duration WORK = Duration.ofMillis(15);
    private static final Duration FEW_ROUND_TRIPS = Duration.ofMillis(30);
    private static final long START = 2 * WAIT.toNanos();
    private static final long END = START + MEASURED.toNanos();

    private final World world;
    private final Kind kind;
    private final MemoryStore store;
    private final SafetyCheck safety;
    private final List<Client> clients;
    private final List<Call> served = new ArrayList<>();
    private int running;

    Rush(long seed, Setup setup, Kind kind) {
        this.world = new World(seed, _ -> setup);
        this.kind = kind;
        this.store = MemoryStore.on(world.clock);
        this.safety = new SafetyCheck(world);
        this.clients = IntStream.rangeClosed(1, setup.managers())
                .mapToObj(number -> new Client(world, "m" + number, store, UnaryOperator.identity()))
                .toList();
    }

    /**
     * Returns the calls that were served in the measured time.
     *
     * @param mostRunning a call is left out while this many others have not ended
     */
    List<Call> run(Duration interval, int mostRunning) {
        world.clock.startThread("main", () -> startCalls(interval, mostRunning));
        world.schedule.run(safety::afterStep).ifPresent(violation -> {
            throw new AssertionError(violation + "\n" + served.size() + " calls were served");
        });
        return served;
    }

    private void startCalls(Duration interval, int mostRunning) {
        List<CompletableFuture<Boolean>> calls = new ArrayList<>();
        while (world.now() < END) {
            if (running < mostRunning) {
                running++;
                Call call = newCall(calls.size());
                calls.add(world.startCaller(call.title, () -> make(call)));
            }
            world.sleep(interval);
        }
        calls.forEach(world::await);
        world.ledger.grants().stream()
                .filter(grant -> grant.hadFault)
                .findFirst()
                .ifPresent(
                        grant -> world.fail(grant.slot, grant.start, "rush: a request for " + grant + " is given up"));
        new EndCheck(world, clients, MemoryLockBackend.of(store)).run();
    }

    private Call newCall(int number) {
        boolean reads = kind == Kind.READERS_AND_WRITERS && number / clients.size() % 4 != 0;
        LockOptions terms = world.dice.oneOf(world.setup.terms()).withMode(reads ? LockMode.READ : LockMode.WRITE);
        List<String> locks = switch (kind) {
            case ACQUIRE_ALL -> List.of("cart " + number, "item", "user " + number);
            case PERMITS -> List.of(Setup.POOL);
            default -> List.of("item");
        };
        return new Call(clients.get(number % clients.size()), "call " + number, locks, terms, WAIT, world.now());
    }

    private void make(Call call) {
        try {
            acquireAndWork(call);
        } catch (LockTimeoutException e) {
            waitEnded(call);
            require(call.end - call.start >= WAIT.toNanos(), call, "times out early");
            require(!e.toString().contains("the store"), call, "blames the store: " + e);
        } catch (InterruptedException | RuntimeException e) {
            require(false, call, "fails: " + e);
        }
        running--;
    }

    private void acquireAndWork(Call call) throws InterruptedException {
        if (kind == Kind.ACQUIRE_ALL) {
            try (Leases leases =
                    call.client.manager.acquireAll(call.locks, WAIT, lock -> call.client.withTerms(lock, call.terms))) {
                work(call, leases.all().get(1));
            }
        } else if (kind == Kind.ASYNCHRONOUS) {
            Lease lease = world.await(call.lock().acquireAsync(WAIT));
            work(call, lease);
            world.await(lease.releaseAsync());
        } else {
            call.lock().run(WAIT, lease -> work(call, lease));
        }
    }

    private void work(Call call, Lease lease) {
        waitEnded(call);
        safety.received(new Holding(world, call, lease));
        Duration ttl = call.terms.ttl();
        require(
                ttl.minus(lease.remaining()).abs().compareTo(ttl.dividedBy(10)) < 0,
                call,
                "has the TTL of another call");
        if (world.now() >= START && world.now() < END) {
            served.add(call);
        }
        world.sleep(WORK);
    }

    private void waitEnded(Call call) {
        call.end = world.now();
        require(call.end - call.start <= WAIT.plus(FEW_ROUND_TRIPS).toNanos(), call, "ends long after its deadline");
    }

    private void require(boolean condition, Call call, String violation) {
        if (!condition) {
            world.fail(call.lockName(), world.now(), "rush: " + call + " " + violation);
        }
    }
}
