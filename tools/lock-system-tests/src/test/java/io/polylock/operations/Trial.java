// SPDX-License-Identifier: Apache-2.0
package io.polylock.operations;

import static org.assertj.core.api.Assertions.assertThat;

import io.polylock.LockException;
import io.polylock.LockManager;
import io.polylock.ManagerOptions;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.BrokenBarrierException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CyclicBarrier;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BiFunction;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Stream;

/** Runs one procedure under traffic, and measures what the clients see. Used by one thread. */
final class Trial implements AutoCloseable {

    private static final int BURST = 48;
    private static final int UPDATES_AFTER_IDLE = 10;
    private static final Duration WARM_UP = Duration.ofSeconds(2);
    private static final Duration CHALLENGE_INTERVAL = Duration.ofSeconds(2);
    private static final Duration POLL = Duration.ofMillis(200);
    private static final Duration LIMIT = Duration.ofSeconds(35);

    /** Time for undos and for closing connections. It is well below the TTL, which would free a lock without any undo. */
    private static final Duration GRACE = Duration.ofSeconds(8);

    private final Deployment deployment;
    private final BiFunction<String, ManagerOptions, LockManager> opener;
    private final History history = new History();
    private final List<Client> clients = new ArrayList<>();

    /** The waits of the clients that a deployment has ended. */
    private final List<Call> formerWaits = new ArrayList<>();

    /** The clients that make no call during the procedure. */
    private final List<Client> idle = new ArrayList<>();

    private final Counter counter = new Counter();
    private final Deque<Runnable> closings = new ArrayDeque<>();

    private int formerDroppedUndos;
    private long start;

    Trial(Deployment deployment, BiFunction<String, ManagerOptions, LockManager> opener) {
        this.deployment = deployment;
        this.opener = opener;
    }

    /** Opens the client that starts during the procedure. It also asks for the locks that the others keep. */
    void openClient() {
        startChallenger("late");
    }

    private void startChallenger(String name) {
        Client client = open(name, deployment.url());
        client.start();
        client.repeat(client::challengeKeptLeases, deployment.traffic().paced(CHALLENGE_INTERVAL));
    }

    /** Waits until each client has got a free lock again. The longest wait shows one that has not. */
    void awaitGrants() {
        long now = System.nanoTime();
        await(LIMIT, () -> allHaveGrantsSince(now));
    }

    /** Lets each client take one more lock, which it keeps. Their names are passed to the competitor first. */
    void keepLeasesAgainst(Consumer<String> competitor) {
        for (Client client : clients) {
            String lock = "competed/" + client;
            competitor.accept(lock);
            together(List.of(() -> client.keep(lock)));
        }
    }

    /** Opens a client that takes one lock, makes no call for this time, and then tries many free locks at the same moment. All must succeed. */
    void burstAfter(Duration idle, String url) {
        try (Client client = newClient("idle", url)) {
            together(List.of(client::tryAFreeLock));
            take(idle);
            together(Collections.nCopies(BURST, client::tryAFreeLock));
            assertThat(history.failuresSince(start))
                    .as("the failed calls of the burst")
                    .noneMatch(failure -> failure.call().client().equals(client));
        }
    }

    /** Replaces the clients one by one with clients that have the present URL, as a rolling deployment does. */
    void redeployClients() {
        for (Client former : List.copyOf(clients)) {
            startChallenger(former + "'");
            take(WARM_UP);
            former.waitsSince(start).forEach(formerWaits::add);
            formerDroppedUndos += former.droppedUndos();
            stop(former);
            former.close();
            clients.remove(former);
        }
    }

    private void stop(Client client) {
        try {
            client.stop();
        } catch (InterruptedException e) {
            throw interrupted(e);
        }
        history.releaseKept(client);
    }

    private static IllegalStateException interrupted(InterruptedException e) {
        Thread.currentThread().interrupt();
        return new IllegalStateException("the trial was interrupted", e);
    }

    /** Starts the tasks at the same moment, and waits for them. A failure of the store only ends one task. */
    private static void together(List<Client.Task> tasks) {
        CyclicBarrier moment = new CyclicBarrier(tasks.size());
        CompletableFuture<?>[] ends = tasks.stream()
                .map(task -> CompletableFuture.runAsync(
                        () -> {
                            try {
                                moment.await(LIMIT.toSeconds(), TimeUnit.SECONDS);
                                task.run();
                            } catch (LockException duringTheOutage) {
                                // the measures show the effects
                            } catch (InterruptedException | BrokenBarrierException | TimeoutException e) {
                                throw new IllegalStateException(e);
                            }
                        },
                        work -> new Thread(work).start()))
                .toArray(CompletableFuture<?>[]::new);
        AsyncHold.await(CompletableFuture.allOf(ends));
    }

    /** Notes that the steps so far have only prepared the procedure, whose times count from now. */
    void markStart() {
        start = System.nanoTime();
    }

    /** Notes that the client with the {@linkplain Deployment#separateUrl separate URL} reaches only the old primary. */
    void markSeparateClientCutOff() {
        clients.get(0).markCutOff();
    }

    /** Notes that the calls which the separate client makes from now on must get no lease. */
    void forbidGrantsToSeparateClient() {
        history.forbidGrantsTo(clients.get(0));
    }

    /** Lets time pass, as the operator or a failure detector needs it. */
    static void take(Duration time) {
        long end = System.nanoTime() + time.toNanos();
        for (long left = time.toNanos(); left > 0; left = end - System.nanoTime()) {
            LockSupport.parkNanos(left);
        }
    }

    Result run(Runnable procedure) {
        try {
            return measure(procedure);
        } catch (InterruptedException e) {
            throw interrupted(e);
        }
    }

    private Result measure(Runnable procedure) throws InterruptedException {
        String firstUrl = deployment.urlOfWays();
        boolean isSql = firstUrl.startsWith("jdbc:");

        long opened = System.nanoTime();
        open("separate", deployment.separateUrl()).start();
        open("running", deployment.url()).start();
        if (isSql) {
            openInEachWay(firstUrl);
        } else {
            clients.forEach(client -> client.startCountingAtPace(counter));
        }
        assertThat(await(LIMIT, () -> allHaveGrantsSince(opened)))
                .as("the clients get locks before the procedure")
                .isTrue();
        take(WARM_UP);

        start = System.nanoTime();
        procedure.run();
        long end = System.nanoTime();

        idle.forEach(client -> client.startCounting(counter));
        awaitGrants();
        Optional<String> harmToApplication = isSql ? ApplicationPool.harm(firstUrl) : Optional.empty();
        history.changeSharedLock();
        long changed = System.nanoTime();
        Client auditor = open("auditor", deployment.url());
        List<Call> refused = refused(auditor);
        List<Holding> kept = history.kept();
        await(LIMIT.minusNanos(System.nanoTime() - end), () -> kept.stream().noneMatch(each -> isUndecided(each, end)));
        auditor.challengeKeptLeases();
        Call longestWait = Stream.concat(
                        formerWaits.stream(),
                        connected()
                                .filter(client -> !client.equals(auditor))
                                .flatMap(client -> client.waitsSince(start)))
                .max(Comparator.comparing(Call::length))
                .orElseThrow();
        await(LIMIT.minusNanos(System.nanoTime() - changed), () -> starved().isEmpty());
        List<String> starved = starved();
        int droppedUndos =
                formerDroppedUndos + connected().mapToInt(Client::droppedUndos).sum();

        for (Client client : allClients()) {
            client.stop();
        }
        history.kept().forEach(Holding::release);
        close();
        int connectionsLeft = connectionsLeft();
        return new Result(
                start,
                history.grants(),
                history.reads(),
                history.overlaps(),
                counter.lostUpdates(),
                harmToApplication,
                history.outdatedReaders(),
                history.wrongTokens(),
                history.forbiddenGrants(),
                starved,
                history.lost(),
                refused,
                history.failuresSince(start),
                longestWait,
                droppedUndos,
                connectionsLeft);
    }

    /** Opens a busy and an idle client in each way. They all share one counter. */
    private void openInEachWay(String url) throws InterruptedException {
        for (Way way : Way.values()) {
            Function<ManagerOptions, LockManager> opening = options -> way.open(url, options, closings::push);
            Client busy = new Client("busy-" + way, history, deployment.traffic(), opening);
            clients.add(busy);
            busy.startLight(counter);
            Client resting = new Client("idle-" + way, history, deployment.traffic(), opening);
            idle.add(resting);
            resting.connect();
        }
    }

    private List<Client> allClients() {
        return Stream.concat(clients.stream(), idle.stream()).toList();
    }

    /** Does not count again after it has found none: a sentinel that reconnects looks like a client until it has sent its name. */
    private int connectionsLeft() {
        return await(GRACE, () -> deployment.clientConnections() == 0) ? 0 : deployment.clientConnections();
    }

    /** A lease has survived when it is renewed after the procedure. That of a client that is cut off must end. */
    private boolean isUndecided(Holding kept, long endNanos) {
        return kept.call().isCutOff()
                ? kept.observe()
                : kept.awaitsRenewalAfter(endNanos, deployment.traffic().validity());
    }

    /** The grace begins after the first pass, which also waits for the connections of the auditor. */
    private List<Call> refused(Client auditor) {
        List<Call> taken = new ArrayList<>(history.finished());
        BooleanSupplier allFree = () -> {
            taken.removeIf(call -> !auditor.seesTaken(call.lock()));
            return taken.isEmpty();
        };
        if (!allFree.getAsBoolean()) {
            await(GRACE, allFree);
        }
        return taken;
    }

    private List<String> starved() {
        return Stream.concat(
                        connected().filter(Client::hasReaders).flatMap(history::starved),
                        idle.stream()
                                .filter(client -> counter.updatesOf(client) < UPDATES_AFTER_IDLE)
                                .map(client -> "the updates of " + client))
                .toList();
    }

    private boolean allHaveGrantsSince(long nanos) {
        return connected().allMatch(client -> client.hasGrantSince(nanos));
    }

    private Stream<Client> connected() {
        return clients.stream().filter(client -> !client.isCutOff());
    }

    private Client open(String name, String url) {
        Client client = newClient(name, url);
        clients.add(client);
        return client;
    }

    private Client newClient(String name, String url) {
        return new Client(name, history, deployment.traffic(), options -> opener.apply(url, options));
    }

    /** Returns whether the condition became true. If it did not, one of the measures shows that. */
    static boolean await(Duration limit, BooleanSupplier condition) {
        long begin = System.nanoTime();
        while (!condition.getAsBoolean()) {
            if (System.nanoTime() - begin > limit.toNanos()) {
                return false;
            }
            take(POLL);
        }
        return true;
    }

    @Override
    public void close() {
        allClients().forEach(Client::close);
        while (!closings.isEmpty()) {
            closings.pop().run();
        }
    }
}
