// SPDX-License-Identifier: Apache-2.0
package io.polylock.simulation;

import io.polylock.DistributedLock;
import io.polylock.Leadership;
import io.polylock.Lease;
import io.polylock.Leases;
import io.polylock.LockMode;
import io.polylock.engine.internal.common.LockOptions;
import io.polylock.engine.internal.support.Futures;
import io.polylock.spi.ReadLeases;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.UnaryOperator;

/** One thread of the application, which makes a few random calls to its manager. */
final class Caller implements Runnable {

    enum Kind {
        TRY_ACQUIRE,
        ACQUIRE,
        RUN,
        ACQUIRE_ASYNC,
        CALL_ASYNC,
        ACQUIRE_ALL,
        LEAD
    }

    private static final int CALLS = 4;

    private final World world;
    private final Dice dice;
    private final Client client;
    private final String name;
    private final SafetyCheck safety;
    private final ProgressCheck progress;

    Caller(World world, Client client, String name, SafetyCheck safety, ProgressCheck progress) {
        this.world = world;
        this.dice = world.dice;
        this.client = client;
        this.name = name;
        this.safety = safety;
        this.progress = progress;
    }

    @Override
    public void run() {
        for (int i = 0; i < CALLS; i++) {
            world.sleep(dice.upTo(dice.millis(0, 0, 5, 300)));
            Kind kind = dice.oneOf(world.setup.calls());
            Call call = newCall(kind);
            progress.started(call);
            try {
                make(kind, call);
            } catch (InterruptedException | RuntimeException | Fault.InjectedError e) {
                progress.failed(call, e);
                if (client.isClosing()) {
                    return;
                }
            }
        }
    }

    private Call newCall(Kind kind) {
        List<String> locks = kind == Kind.ACQUIRE_ALL
                ? dice.oneOf(List.of(world.setup.locks(), dice.someOf(world.setup.locks())))
                : List.of(dice.oneOf(world.setup.locks()));
        LockOptions terms = dice.oneOf(world.setup.terms());
        Duration wait = kind == Kind.TRY_ACQUIRE ? Duration.ZERO : dice.millis(0, 4, 150, 150, 3_000, 3_000, 20_000);
        if (kind == Kind.LEAD) {
            terms = terms.withRenewal(LockOptions.Renewal.AUTOMATIC);
            wait = Duration.ofMinutes(1);
        } else if (world.setup.has(ReadLeases.class) && !locks.contains(Setup.POOL) && dice.oneIn(3)) {
            terms = terms.withMode(LockMode.READ);
        }
        return new Call(client, name + " " + kind, locks, terms, wait, world.now());
    }

    private void make(Kind kind, Call call) throws InterruptedException {
        DistributedLock lock = call.lock();
        switch (kind) {
            case TRY_ACQUIRE -> {
                Optional<Lease> lease = interruptible(call, lock::tryAcquire);
                if (lease.isPresent()) {
                    use(call, lease.get());
                } else {
                    progress.ended(call);
                }
            }
            case ACQUIRE -> use(call, interruptible(call, () -> lock.acquire(call.wait)));
            case RUN -> lock.run(call.wait, lease -> hold(call, lease).work());
            case ACQUIRE_ASYNC -> use(call, awaitOrGiveUp(call, lock.acquireAsync(call.wait)));
            case CALL_ASYNC -> awaitOrGiveUp(call, lock.callAsync(call.wait, lease -> startBody(call, lease)));
            case ACQUIRE_ALL -> acquireAll(call);
            case LEAD -> lead(call);
        }
    }

    private Holding hold(Call call, Lease lease) {
        Holding holding = new Holding(world, call, lease);
        holding.note("has arrived");
        safety.received(holding);
        progress.received(holding);
        return holding;
    }

    private void use(Call call, Lease lease) throws InterruptedException {
        Holding holding = hold(call, lease);
        holding.work();
        holding.end();
    }

    private CompletionStage<Boolean> startBody(Call call, Lease lease) {
        Holding holding = hold(call, lease);
        return world.startCaller(name + " body", () -> {
            try {
                holding.work();
            } catch (InterruptedException e) {
                throw new AssertionError("the body was interrupted", e);
            }
        });
    }

    private void acquireAll(Call call) throws InterruptedException {
        UnaryOperator<DistributedLock> terms = lock -> client.withTerms(lock, call.terms);
        try (Leases leases = interruptible(call, () -> client.manager.acquireAll(call.locks, call.wait, terms))) {
            List<Holding> all =
                    leases.all().stream().map(lease -> hold(call, lease)).toList();
            dice.oneOf(all).work();
        }
    }

    private void lead(Call call) {
        Leadership leadership = call.lock().lead(lease -> hold(call, lease).work());
        CompletableFuture<Boolean> resigned = new CompletableFuture<>();
        client.disrupt(name + " canceller", resigned, () -> resigned.complete(true));
        Futures.awaitAll(List.of(resigned), world.clock, Duration.ofSeconds(3));
        call.givenUp = true;
        progress.ended(call);
        leadership.close();
    }

    private interface Blocking<T> {
        T call() throws InterruptedException;
    }

    /** Makes a blocking call, which another thread may interrupt. */
    private <T> T interruptible(Call call, Blocking<T> blocking) throws InterruptedException {

        CompletableFuture<Boolean> returned = new CompletableFuture<>();
        giveUpNowAndThen(call, returned, world.schedule.interruptOfCaller());
        try {
            return blocking.call();
        } finally {
            returned.complete(true);
            var _ = Thread.interrupted();
        }
    }

    /** Waits for a future, which another thread may cancel. A slow stage of the application then runs before those of the manager. */
    private <T> T awaitOrGiveUp(Call call, CompletableFuture<T> future) {
        giveUpNowAndThen(call, future, () -> {
            var _ = future.whenComplete((_, _) -> world.sleep(dice.millis(0, 0, 5)));
            future.cancel(true);
        });
        return world.await(future);
    }

    private void giveUpNowAndThen(Call call, CompletableFuture<?> ended, Runnable giveUp) {
        if (dice.oneIn(3)) {
            client.disrupt(name + " canceller", ended, () -> {
                world.note(call.lockName(), call.title + " gives up");
                call.givenUp = true;
                giveUp.run();
            });
        }
    }
}
