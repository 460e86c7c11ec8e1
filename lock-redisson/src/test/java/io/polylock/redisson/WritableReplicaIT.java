// SPDX-License-Identifier: Apache-2.0
package io.polylock.redisson;

import static io.polylock.servers.testing.TestRequests.failure;
import static io.polylock.servers.testing.TestRequests.fresh;
import static org.assertj.core.api.Assertions.assertThat;

import io.polylock.servers.RedisServer;
import io.polylock.servers.RedisServerOptions;
import io.polylock.spi.LockBackend;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("gate")
class WritableReplicaIT {

    @Test
    void aReplicaThatAcceptsWritesGrantsNothing() {
        try (RedisServer master = RedisServer.start();
                RedisServer replica = RedisServer.start(RedisServerOptions.DEFAULTS
                        .withConfigLine("replicaof " + master.host() + " " + master.port())
                        .withConfigLine("replica-read-only no"));
                LockBackend backend = new RedissonFixture().open(replica.url())) {
            assertThat(failure(() -> backend.tryAcquire(fresh("job")))).hasMessageContaining("replica (READONLY)");
        }
    }
}
