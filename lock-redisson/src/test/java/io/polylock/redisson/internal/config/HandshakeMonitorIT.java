// SPDX-License-Identifier: Apache-2.0
package io.polylock.redisson.internal.config;

import static io.polylock.servers.testing.Eventually.until;
import static org.assertj.core.api.Assertions.assertThat;

import io.netty.resolver.DefaultAddressResolverGroup;
import io.polylock.servers.RedisServer;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.redisson.client.RedisClient;
import org.redisson.client.RedisClientConfig;
import org.redisson.client.RedisConnection;

@Timeout(120)
class HandshakeMonitorIT {

    /** Without a PING, a connection is established before the server has sent an answer. */
    @Test
    void aBrokenConnectionIsRepairedAlsoBeforeItsFirstAnswer() {
        try (RedisServer server = RedisServer.start()) {
            RedisClient client = RedisClient.create(new RedisClientConfig()
                    .setAddress(server.url())
                    .setResolverGroup(DefaultAddressResolverGroup.INSTANCE)
                    .setPingConnectionInterval(0)
                    .setNettyHook(new HandshakeMonitor()));
            try {
                RedisConnection connection = client.connect();

                server.kill();
                until(Duration.ofSeconds(30), () -> !connection.isActive());
                server.restart();

                until(Duration.ofSeconds(30), connection::isActive);
                assertThat(connection.isClosed()).isFalse();
            } finally {
                client.shutdown();
            }
        }
    }
}
