// SPDX-License-Identifier: Apache-2.0
package io.polylock.bench;

import io.polylock.spi.BackendUrl;
import redis.clients.jedis.ConnectionPoolConfig;
import redis.clients.jedis.DefaultJedisClientConfig;
import redis.clients.jedis.Protocol;
import redis.clients.jedis.RedisClient;

/** Opens Redis clients whose pool always has a free connection. */
final class JedisPools {

    private static final int CONNECTIONS = Workload.CALLERS;

    private JedisPools() {}

    static RedisClient open(String url) {
        ConnectionPoolConfig pool = new ConnectionPoolConfig();
        pool.setMaxTotal(CONNECTIONS);
        pool.setMaxIdle(CONNECTIONS);
        BackendUrl parsed = BackendUrl.parse(url);
        BackendUrl.Host host = parsed.hosts().getFirst();
        DefaultJedisClientConfig login = DefaultJedisClientConfig.builder()
                .user(parsed.user().orElse(null))
                .password(parsed.password().orElse(null))
                .build();
        return RedisClient.builder()
                .hostAndPort(host.name(), host.port().orElse(Protocol.DEFAULT_PORT))
                .clientConfig(login)
                .poolConfig(pool)
                .build();
    }
}
