// SPDX-License-Identifier: Apache-2.0
package io.polylock.redisson;

import static io.polylock.servers.testing.Eventually.until;
import static org.assertj.core.api.Assertions.assertThat;

import io.polylock.LockManager;
import io.polylock.ReleaseOutcome;
import io.polylock.servers.RedisCluster;
import io.polylock.servers.RedisServer;
import io.polylock.servers.RedisServerOptions;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Locks never read from a replica, so one that loads its data must not keep a new client from its masters. */
@Timeout(180)
@Tag("failover")
class LoadingReplicaIT {

    private static final Duration LIMIT = Duration.ofSeconds(30);
    private static final String NAME = "orders";

    private static final RedisServerOptions ANSWERS_WHILE_LOADING = RedisServerOptions.DEFAULTS
            .withConfigLine("enable-debug-command yes")
            .withConfigLine("repl-diskless-sync-delay 0")
            .withConfigLine("rdbcompression no")
            .withConfigLine("loading-process-events-interval-bytes 1024");

    @Test
    void aClientThatStartsWhileAReplicaLoadsItsDataGetsLocks(@TempDir Path directory) throws Exception {
        try (RedisCluster cluster = RedisCluster.startWithReplicas(ANSWERS_WHILE_LOADING)) {
            RedisServer master = cluster.ownerOf(NAME);
            RedisServer replica = cluster.replicaOf(master);
            copySlowly(master, replica);
            Path file = Files.writeString(directory.resolve("redisson.yaml"), Topologies.of(cluster));

            try (LockManager locks = LockManager.open("redisson:" + file)) {
                assertThat(locks.lock(NAME).acquire(LIMIT).release()).isEqualTo(ReleaseOutcome.RELEASED);
            }

            assertThat(isLoading(replica)).as("the replica still loads").isTrue();
        }
    }

    /** The replica needs five minutes for the copy: 100,000 keys at 3 ms each. */
    private static void copySlowly(RedisServer master, RedisServer replica) {
        master.ask("DEBUG", "POPULATE", "100000", "{" + NAME + "}", "100");
        replica.ask("CONFIG", "SET", "key-load-delay", "3000");
        master.ask("DEBUG", "CHANGE-REPL-ID");
        master.ask("CLIENT", "KILL", "TYPE", "replica");
        until(LIMIT, () -> isLoading(replica));
    }

    private static boolean isLoading(RedisServer server) {
        return server.ask("INFO", "persistence").toString().contains("\nloading:1");
    }
}
