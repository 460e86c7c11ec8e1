// SPDX-License-Identifier: Apache-2.0
package io.polylock.servers.testing;

import io.polylock.servers.RedisServer;
import redis.clients.jedis.DefaultJedisClientConfig;
import redis.clients.jedis.Jedis;
import redis.clients.jedis.RedisClient;

/** Opens Jedis clients whose timeouts outlast a stall of the machine. */
@SuppressWarnings("exports") // a module that uses these clients requires Jedis itself
public final class JedisClients {

    private static final int TIMEOUT_MILLIS = Math.toIntExact(TestRequests.ANSWER_WITHIN.toMillis());

    private JedisClients() {}

    /** A client with one connection. */
    public static Jedis single(RedisServer server) {
        return new Jedis(server.host(), server.port(), TIMEOUT_MILLIS);
    }

    public static RedisClient pooled(RedisServer server) {
        return RedisClient.builder()
                .hostAndPort(server.host(), server.port())
                .clientConfig(config().build())
                .build();
    }

    /** The default settings with long timeouts. */
    public static DefaultJedisClientConfig.Builder config() {
        return DefaultJedisClientConfig.builder().timeoutMillis(TIMEOUT_MILLIS);
    }
}
