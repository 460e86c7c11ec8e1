// SPDX-License-Identifier: Apache-2.0
package io.polylock.bench;

import io.lettuce.core.resource.ClientResources;
import io.lettuce.core.resource.NettyCustomizer;
import io.netty.channel.Channel;
import io.netty.handler.flush.FlushConsolidationHandler;
import io.polylock.spi.BackendUrl;
import org.springframework.data.redis.connection.RedisStandaloneConfiguration;
import org.springframework.data.redis.connection.lettuce.LettuceClientConfiguration;
import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;

/** The Redis client of a Spring application. */
record LettuceConnections(LettuceConnectionFactory factory, ClientResources resources) {

    static LettuceConnections withDefaults(String url) {
        return open(url, ClientResources.create());
    }

    /** Netty then writes the commands of concurrent callers together, which is the fastest configuration under load. */
    static LettuceConnections withJoinedFlushes(String url) {
        NettyCustomizer joining = new NettyCustomizer() {
            @Override
            public void afterChannelInitialized(Channel channel) {
                channel.pipeline()
                        .addFirst(new FlushConsolidationHandler(
                                FlushConsolidationHandler.DEFAULT_EXPLICIT_FLUSH_AFTER_FLUSHES, true));
            }
        };
        return open(url, ClientResources.builder().nettyCustomizer(joining).build());
    }

    private static LettuceConnections open(String url, ClientResources resources) {
        BackendUrl parsed = BackendUrl.parse(url);
        BackendUrl.Host host = parsed.hosts().getFirst();
        RedisStandaloneConfiguration server =
                new RedisStandaloneConfiguration(host.name(), host.port().orElse(6379));
        parsed.user().ifPresent(server::setUsername);
        parsed.password().ifPresent(server::setPassword);
        LettuceConnectionFactory factory = new LettuceConnectionFactory(
                server,
                LettuceClientConfiguration.builder().clientResources(resources).build());
        factory.afterPropertiesSet();
        factory.start();
        return new LettuceConnections(factory, resources);
    }

    void close() {
        factory.destroy();
        var _ = resources.shutdown();
    }
}
