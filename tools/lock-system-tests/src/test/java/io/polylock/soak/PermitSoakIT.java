// SPDX-License-Identifier: Apache-2.0
package io.polylock.soak;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.polylock.operations.Defect;
import io.polylock.servers.ChildJvm;
import io.polylock.servers.testing.Eventually;
import io.polylock.tck.history.Findings;
import io.polylock.tck.history.HistoryChecker;
import io.polylock.tck.history.Hold;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Lets processes compete for permits and stand for election, while they are killed, suspended and shut down. The properties are
 * those of {@link SoakIT}.
 */
@Tag("failover")
class PermitSoakIT {

    private static final int WORKERS = 3;
    private static final Duration LIMIT = Duration.ofSeconds(60);

    private final Random random = new Random(SoakIT.SEED);
    private final List<ChildJvm> started = new ArrayList<>();

    /** The last report about each lease, by lock and permit, and then by process and start. */
    private final Map<String, Map<String, Hold>> leases = new ConcurrentHashMap<>();

    private Defect defect = Defect.NONE;

    @AfterEach
    void killWorkers() {
        started.forEach(ChildJvm::close);
    }

    @Test
    void oneRedis() {
        soak(SoakStore::redis);
    }

    @Test
    void redisson() {
        soak(SoakStore::redisson);
    }

    @Test
    void aQuorumOfRedisServers() {
        soak(SoakStore::quorum);
    }

    @Test
    void postgresql() {
        soak(SoakStore::postgres);
    }

    @Test
    @Tag("mysql")
    void mySql() {
        soak(SoakStore::mySql);
    }

    @Test
    @Tag("mongodb")
    void mongoDb() {
        soak(SoakStore::mongoDb);
    }

    @ParameterizedTest
    @CsvSource({"SHORT_TTL, two held the lock at the same time", "FALLING_TOKENS, a later grant has a smaller token"})
    void aFaultyBackendFails(Defect faulty, String finding) {
        defect = faulty;

        assertThatThrownBy(() -> soak(SoakStore::redis, Duration.ofSeconds(4)))
                .isInstanceOf(AssertionError.class)
                .hasMessageContaining(finding);
    }

    private void soak(Supplier<SoakStore> start) {
        soak(start, SoakIT.LENGTH);
    }

    private void soak(Supplier<SoakStore> start, Duration length) {
        try (SoakStore store = start.get()) {
            List<Worker> workers = new ArrayList<>();
            while (workers.size() < WORKERS) {
                workers.add(startWorker(store));
            }
            awaitEachPermitAndALeader();
            int faults = 0;
            for (long from = System.nanoTime(); System.nanoTime() - from < length.toNanos(); faults++) {
                int victim = random.nextInt(WORKERS);
                workers.set(victim, causeFault(faults, workers.get(victim), store));
                LockSupport.parkNanos(SoakClient.TTL.toNanos());
            }
            awaitEachPermitAndALeader();
            workers.forEach(Worker::shutDown);
            check(store.backend() + ", seed " + SoakIT.SEED + ", " + faults + " faults");
        }
    }

    /** Returns the worker that runs afterwards. */
    private Worker causeFault(int number, Worker worker, SoakStore store) {
        switch (number % 3) {
            case 0 -> {
                worker.process.suspend();
                LockSupport.parkNanos(SoakClient.TTL.toNanos() * 3 / 2);
                worker.process.resume();
                return worker;
            }
            case 1 -> worker.process.kill();
            default -> worker.shutDown();
        }
        return startWorker(store);
    }

    private void awaitEachPermitAndALeader() {
        long since = System.nanoTime();
        Eventually.until(
                LIMIT,
                () -> leases.values().stream()
                                .filter(ofPermit ->
                                        ofPermit.values().stream().anyMatch(hold -> hold.returnedNanos() > since))
                                .count()
                        > PermitWorker.PERMITS);
    }

    private void check(String run) {
        assertThat(leases).as(run).containsOnlyKeys("limited 1", "limited 2", "limited 3", "leader 1");
        new TreeMap<>(leases).forEach((permit, holds) -> {
            System.out.println("soak of " + run + ": " + permit + " had " + holds.size() + " leases");
            assertThat(HistoryChecker.check(List.copyOf(holds.values())))
                    .as("%s: %s", run, permit)
                    .matches(Findings::isEmpty);
        });
    }

    private Worker startWorker(SoakStore store) {
        int number = started.size();
        ChildJvm process = ChildJvm.start(
                ChildJvm.SMALL,
                PermitWorker.class,
                List.of(Long.toString(random.nextLong()), defect.name()),
                builder -> builder.redirectError(ProcessBuilder.Redirect.DISCARD));
        started.add(process);
        process.send(store.url());
        CompletableFuture<Void> outputEnded = new CompletableFuture<>();
        Thread _ = process.read(line -> record(number, line.split(" ", -1)), () -> outputEnded.complete(null));
        return new Worker(process, outputEnded);
    }

    /** A worker cannot tell when its grant was requested, so the record has the earliest possible time. */
    private void record(int worker, String[] words) {
        Hold hold = new Hold(
                worker,
                Long.MIN_VALUE,
                Long.parseLong(words[3]),
                List.of(Long.parseLong(words[2])),
                Long.parseLong(words[4]),
                OptionalLong.empty());
        leases.computeIfAbsent(words[0] + " " + words[1], permit -> new ConcurrentHashMap<>())
                .put(worker + " " + words[3], hold);
    }

    private record Worker(ChildJvm process, CompletableFuture<Void> outputEnded) {

        void shutDown() {
            process.send("close");
            assertThat(outputEnded).succeedsWithin(LIMIT);
        }
    }
}
