// SPDX-License-Identifier: Apache-2.0
package io.polylock.operations;

import static org.assertj.core.api.Assertions.assertThat;

import io.polylock.servers.RedisServer;
import java.time.Duration;

/**
 * The only replica of a Redis master restarts, and copies all data.
 *
 * @param key any key that the master may write
 */
record ReplicaRestart(RedisServer master, RedisServer replica, String key) {

    private static final Duration DOWNTIME = Duration.ofSeconds(2);
    private static final Duration LIMIT = Duration.ofSeconds(90);

    /** The least time in which the master writes its data, as with some gigabytes. */
    private static final Duration COPY = Duration.ofSeconds(5);

    /** Writes more than the backlog holds, so that the replica cannot continue where it has stopped. */
    private static final String FILL_BACKLOG =
            "for i = 1, 40 do redis.call('set', KEYS[1], string.rep('x', 100000)) end return redis.call('del', KEYS[1])";

    void run(Trial trial) {
        replica.kill();
        master.ask("EVAL", FILL_BACKLOG, "1", key);
        Trial.take(DOWNTIME);
        long keys = Long.parseLong(master.ask("DBSIZE").get(0));
        master.ask("CONFIG", "SET", "rdb-key-save-delay", Long.toString(COPY.toNanos() / 1_000 / keys));
        replica.restart();
        awaitReplica("state=wait_bgsave");
        trial.openClient();
        awaitReplica("state=online,offset=[1-9]");
    }

    private void awaitReplica(String pattern) {
        assertThat(Trial.await(
                        LIMIT, () -> master.ask("INFO", "replication").get(0).matches("(?s).*" + pattern + ".*")))
                .as("the replica has " + pattern)
                .isTrue();
    }
}
