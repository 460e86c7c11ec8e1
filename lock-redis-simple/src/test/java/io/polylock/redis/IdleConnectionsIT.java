// SPDX-License-Identifier: Apache-2.0
package io.polylock.redis;

import static org.assertj.core.api.Assertions.assertThat;

import io.polylock.Lease;
import io.polylock.LockManager;
import io.polylock.ReleaseOutcome;
import io.polylock.servers.RedisServer;
import io.polylock.servers.RedisServerOptions;
import io.polylock.servers.testing.Eventually;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import redis.clients.jedis.Jedis;

@Tag("gate")
class IdleConnectionsIT {

    @Test
    void aRequestDoesNotUseAConnectionThatTheServerHasClosed() throws InterruptedException {
        try (RedisServer server = RedisServer.start(RedisServerOptions.DEFAULTS.withConfigLine("timeout 2"));
                LockManager locks = LockManager.open(server.url())) {
            locks.lock("job").acquire(Duration.ofSeconds(20)).close();
            try (Jedis operator = new Jedis(server.host(), server.port())) {
                Eventually.until(
                        Duration.ofSeconds(20),
                        () -> operator.clientList().lines().count() == 1);
            }

            assertThat(locks.lock("job").tryAcquire()).map(Lease::release).contains(ReleaseOutcome.RELEASED);
        }
    }
}
