// SPDX-License-Identifier: Apache-2.0
package io.polylock.redis;

import io.polylock.servers.RedisServer;
import io.polylock.servers.testing.JedisClients;
import io.polylock.spi.BackendUrl;
import io.polylock.spi.LockBackend;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Optional;
import redis.clients.jedis.CommandArguments;
import redis.clients.jedis.Connection;
import redis.clients.jedis.DefaultJedisClientConfig;
import redis.clients.jedis.HostAndPort;
import redis.clients.jedis.JedisClientConfig;
import redis.clients.jedis.RedisClient;
import redis.clients.jedis.UnifiedJedis;
import redis.clients.jedis.providers.ConnectionProvider;

/** The ways to open a backend. All of them must behave the same. */
enum ClientKind {
    URL {
        @Override
        Opened open(RedisServer server, RedisOptions options, JedisClientConfig config) {
            String prefix = URLEncoder.encode(options.prefix(), StandardCharsets.UTF_8);
            BackendUrl url = BackendUrl.parse(server.url() + "?pool=4&retention=3600000&prefix=" + prefix);
            return new Opened(new RedisLockBackendFactory().open(url), Optional.empty());
        }
    },
    POOLED_CLIENT {
        @Override
        Opened open(RedisServer server, RedisOptions options, JedisClientConfig config) {
            return over(
                    RedisClient.builder()
                            .hostAndPort(server.host(), server.port())
                            .clientConfig(config)
                            .build(),
                    options);
        }
    },
    /** A client that does not give access to its connections. */
    OPAQUE_CLIENT {
        @Override
        Opened open(RedisServer server, RedisOptions options, JedisClientConfig config) {
            HostAndPort address = new HostAndPort(server.host(), server.port());

            return over(
                    RedisClient.builder()
                            .clientConfig(config)
                            .connectionProvider(new UnpooledProvider(address, config))
                            .build(),
                    options);
        }
    };

    /** A backend, and its client unless the backend was opened by URL. */
    record Opened(LockBackend backend, Optional<UnifiedJedis> client) implements AutoCloseable {

        @Override
        public void close() {
            backend.close();
            client.ifPresent(UnifiedJedis::close);
        }
    }

    abstract Opened open(RedisServer server, RedisOptions options, JedisClientConfig config);

    Opened open(RedisServer server, RedisOptions options) {
        return open(server, options, JedisClients.config().build());
    }

    /** Only the timeouts of the client end a request that an opaque client has sent to a silent server. */
    Opened openForFaults(RedisServer server) {
        DefaultJedisClientConfig.Builder config = DefaultJedisClientConfig.builder();
        return open(
                server, RedisOptions.DEFAULTS, (this == OPAQUE_CLIENT ? config.timeoutMillis(500) : config).build());
    }

    private static Opened over(UnifiedJedis client, RedisOptions options) {
        return new Opened(RedisLockBackend.of(client, options).withRetention(Duration.ofHours(1)), Optional.of(client));
    }

    record UnpooledProvider(HostAndPort address, JedisClientConfig config) implements ConnectionProvider {

        @Override
        public Connection getConnection() {
            return new Connection(address, config);
        }

        @Override
        public Connection getConnection(CommandArguments arguments) {
            return getConnection();
        }

        @Override
        public void close() {}
    }
}
