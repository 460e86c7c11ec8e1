// SPDX-License-Identifier: Apache-2.0
package io.polylock.redisson.internal.config;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.channel.Channel;
import io.netty.channel.EventLoop;
import io.polylock.servers.RedisServer;
import io.polylock.servers.testing.Eventually;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.redisson.Redisson;
import org.redisson.api.NodeType;
import org.redisson.config.Config;
import org.redisson.misc.RedisURI;

class OwnedRedissonClientIT {

    @Test
    void closingEndsASeparateConnectionWhoseEventLoopIsBusy() {
        try (RedisServer server = RedisServer.start()) {
            String address = "redis://" + server.host() + ":" + server.port();
            Config config = new Config().setLazyInitialization(true);
            config.useSingleServer().setAddress(address);
            Channel channel;
            try (OwnedRedissonClient owned = new OwnedRedissonClient(config)) {
                channel = connectLikeASentinelQuery(owned, address);
                EventLoop loop = channel.eventLoop();
                loop.execute(() -> Eventually.until(Duration.ofSeconds(30), loop::isShuttingDown));
            }

            assertThat(channel.isOpen()).as("the connection is open").isFalse();
        }
    }

    private static Channel connectLikeASentinelQuery(OwnedRedissonClient owned, String address) {
        return ((Redisson) owned.client())
                .getCommandExecutor()
                .getConnectionManager()
                .createClient(NodeType.MASTER, new RedisURI(address), null)
                .connect()
                .getChannel();
    }
}
