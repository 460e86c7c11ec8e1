// SPDX-License-Identifier: Apache-2.0
package io.polylock.soak;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.time.Duration;
import java.util.Random;
import java.util.function.Supplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests each backend with random faults. {@code -Dpolylock.soak.seconds} sets the duration, and {@code
 * -Dpolylock.soak.seed} repeats a plan. Each process has three threads for every four locks, so {@code -Dpolylock.soak.locks=16
 * -Dpolylock.soak.pool=2} gives it more threads than connections. Two readers and a writer of each process use a further lock.
 */
@Tag("failover")
class SoakIT {

    static final Duration LENGTH = Duration.ofSeconds(Long.getLong("polylock.soak.seconds", 60));
    static final long SEED = Long.getLong("polylock.soak.seed", new Random().nextInt(1_000_000));

    @Test
    void oneRedis() throws Exception {
        soak(SoakStore::redis);
    }

    @Test
    void aRedisWithAReplicaBehindSentinels() throws Exception {
        soak(SoakStore::sentinels);
    }

    @Test
    void redisson() throws Exception {
        soak(SoakStore::redisson);
    }

    @Test
    void redissonBehindSentinels(@TempDir Path directory) throws Exception {
        soak(() -> SoakStore.sentinelsThroughRedisson(directory));
    }

    @Test
    void aQuorumOfRedisServers() throws Exception {
        soak(SoakStore::quorum);
    }

    @Test
    void postgresql() throws Exception {
        soak(SoakStore::postgres);
    }

    @Test
    @Tag("mysql")
    void mySql() throws Exception {
        soak(SoakStore::mySql);
    }

    @Test
    @Tag("mongodb")
    void mongoDb() throws Exception {
        soak(SoakStore::mongoDb);
    }

    private static void soak(Supplier<SoakStore> start) throws Exception {
        try (SoakStore store = start.get()) {
            System.out.println("soak of " + store.backend() + ", seed " + SEED);
            SoakResult soakResult = new Soak(SEED, LENGTH).on(store);
            System.out.println("soak of " + store.backend() + ", seed " + SEED + ": " + soakResult.summary());
            assertThat(soakResult.findings())
                    .as(
                            "findings, times in nanoseconds, with the seed %s and these faults: %s",
                            SEED, soakResult.faults())
                    .isEmpty();
        }
    }
}
