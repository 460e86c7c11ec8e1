// SPDX-License-Identifier: Apache-2.0
package io.polylock.simulation;

import io.polylock.LockBackendException;
import io.polylock.LockBackendException.Outcome;
import io.polylock.engine.internal.support.Futures;
import io.polylock.spi.LockClock;
import io.polylock.spi.OwnerToken;
import io.polylock.spi.ReleaseSignals;
import io.polylock.spi.ResendingClient;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/** The network between one manager and the servers. It delays each message, and causes the faults of requests and signals. */
final class Link {

    private final World world;
    private final Dice dice;
    private final String manager;
    private final Map<String, Long> silentUntil = new HashMap<>();
    private boolean closed;

    /**
     * One request.
     *
     * @param owners the owner tokens whose locks it changes
     */
    record Request<T>(String operation, String slot, List<OwnerToken> owners, Duration limit, Supplier<T> onStore) {}

    Link(World world, String manager) {
        this.world = world;
        this.dice = world.dice;
        this.manager = manager;
    }

    void close() {
        closed = true;
    }

    /** Sends a request, and waits for its answer on the calling thread. */
    <T> T send(Request<T> request) {
        RoundTrip<T> trip = new RoundTrip<>(request);
        if (world.has(Fault.INTERRUPTED_REQUEST)) {
            trip.failIfInterrupted();
        }
        T answer = world.await(trip.answer);
        pauseNowAndThen();
        return answer;
    }

    /** Sends a request whose stage completes on a thread of the backend. */
    <T> CompletionStage<T> sendAsync(Request<T> request) {
        return Futures.started(() -> new RoundTrip<>(request).answer)
                .whenCompleteAsync((_, _) -> {}, task -> world.clock.startThread(manager + " reader", task));
    }

    /** Lets the calling thread stand still, if the run has this fault. */
    void pauseNowAndThen() {
        if (world.happens(Fault.PAUSED_THREAD) && dice.oneIn(3)) {
            pause(dice.upTo(dice.millis(10, 400, 3_000)));
        }
    }

    void pause(Duration time) {
        world.note("", manager + " has a thread that stands still for " + time);
        world.disturbances.add(manager, Disturbances.ALL_SERVERS, world.now() + time.toNanos());
        world.sleep(time);
    }

    /** Delivers a release signal, possibly twice, or loses it. A later gap may report the loss. */
    void signal(String slot, ReleaseSignals.SignalListener listener) {
        String server = world.setup.serverOf(slot);
        if (isSilent(server) || world.happens(Fault.LOST_SIGNAL)) {
            world.note(slot, manager + " loses a signal of '" + slot + "'");
            world.disturbances.add(manager, server, world.now());
            if (dice.oneIn(2)) {
                world.startAfter(dice.millis(5, 300), manager + " subscriber", listener::gap);
            }
            return;
        }
        for (int copies = dice.oneIn(20) ? 2 : 1; copies > 0; copies--) {
            world.startAfter(latency(), manager + " subscriber", () -> {
                world.note(slot, manager + " gets a signal of '" + slot + "'");
                listener.released();
            });
        }
    }

    private boolean isSilent(String server) {
        return world.now() < silentUntil.getOrDefault(server, 0L);
    }

    private Duration latency() {
        return Dice.TICK.plus(dice.upTo(world.setup.latency().minus(Dice.TICK)));
    }

    private final class RoundTrip<T> {

        final CompletableFuture<T> answer = new CompletableFuture<>();
        private final Request<T> request;
        private final String server;
        private final String title;
        private final LockClock.Scheduled timeout;

        RoundTrip(Request<T> request) {
            if (closed) {
                throw new IllegalStateException("the backend is closed");
            }
            this.request = request;
            this.server = world.setup.serverOf(request.slot);
            this.title = manager + " " + request.operation + " '" + request.slot + "' "
                    + request.owners.stream().map(world.ledger::idOf).collect(Collectors.joining(" "));
            this.timeout = world.schedule.after(request.limit, () -> fail(failure(Outcome.UNKNOWN)));
            if (Crowd.isUnanswered(world, request.slot)) {
                return;
            }
            selectFault()
                    .filter(this::isPossible)
                    .ifPresentOrElse(this::cause, () -> arrive(() -> reply(execute(), latency())));
        }

        private Optional<Fault> selectFault() {
            if (isSilent(server)) {
                return Optional.of(Fault.LOST_REQUEST);
            }
            Fault any = dice.oneOf(Fault.OF_REQUESTS);
            if (request.operation.startsWith(world.setup.fragileOperation()) && dice.oneIn(2)) {
                return Optional.of(dice.oneIn(2) ? Fault.SILENT_SERVER : any).filter(world::has);
            }
            return Optional.of(any).filter(world::happens);
        }

        private boolean isPossible(Fault fault) {
            return switch (fault) {
                case REPEATED_REQUEST -> world.setup.has(ResendingClient.class) && !request.owners.isEmpty();
                case BACKEND_FAILS -> !request.owners.isEmpty();
                default -> true;
            };
        }

        private void cause(Fault fault) {
            record(fault);
            switch (fault) {
                case NO_CONNECTION -> arrive(() -> fail(failure(Outcome.NOT_APPLIED)));
                case REFUSAL -> arrive(() -> fail(failure(Outcome.REFUSED)));
                case LOST_REQUEST -> {}
                case LOST_ANSWER -> arrive(this::execute);
                case LATE_REQUEST -> {
                    Duration delay = dice.upTo(world.setup.answerWithin().minus(Dice.TICK));
                    var _ = answer.whenComplete((_, _) -> world.schedule.after(delay, this::execute));
                }
                case SLOW_ANSWER -> arrive(() -> reply(execute(), dice.upTo(request.limit)));
                case REPEATED_REQUEST -> arrive(this::executeAndRepeat);
                case BACKEND_FAILS ->
                    arrive(() -> {
                        execute();
                        fail(dice.oneIn(2) ? new Fault.InjectedError() : new IllegalArgumentException("a bug"));
                    });
                case SILENT_SERVER -> arrive(this::executeAndFallSilent);
                default -> throw new IllegalArgumentException(fault + " is no fault of a request");
            }
        }

        private void record(Fault fault) {
            world.note(request.slot, title + ": " + fault);
            world.disturbances.add(manager, server, world.now() + request.limit.toNanos());
            request.owners.forEach(world.ledger::hadFault);
        }

        private void executeAndRepeat() {
            execute();
            if (dice.oneIn(3)) {
                fail(failure(Outcome.NOT_APPLIED));
            } else {
                arrive(() -> reply(execute(), latency()));
            }
        }

        private void executeAndFallSilent() {
            execute();
            long end = world.now() + dice.millis(100, 1_000, 7_000).toNanos();
            silentUntil.merge(server, end, Math::max);
            world.disturbances.add(manager, server, end);
        }

        void failIfInterrupted() {
            LockClock.Pause pause = world.clock.newPause();
            var _ = answer.whenComplete((_, _) -> pause.wake());
            try {
                pause.await(request.limit);
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                record(Fault.INTERRUPTED_REQUEST);
                fail(failure(Outcome.UNKNOWN));
            }
        }

        private void arrive(Runnable atServer) {
            world.schedule.after(latency(), atServer);
        }

        private T execute() {
            T result = request.onStore.get();
            world.note(request.slot, title + ": the store answers " + result);
            return result;
        }

        private void reply(T result, Duration delay) {
            world.schedule.after(delay, () -> {
                timeout.cancel();
                answer.complete(result);
            });
        }

        private void fail(Throwable failure) {
            timeout.cancel();
            if (!answer.isDone()) {
                world.note(request.slot, title + " fails: " + failure.getMessage());
                request.owners.forEach(world.ledger::hadFault);
                if (request.operation.startsWith("release")) {
                    world.ledger
                            .grantOf(request.owners.getFirst())
                            .ifPresent(grant -> grant.releaseFailedAt = world.now());
                }
                answer.completeExceptionally(failure);
            }
        }

        private static LockBackendException failure(Outcome outcome) {
            return new LockBackendException(outcome, outcome.name());
        }
    }
}
