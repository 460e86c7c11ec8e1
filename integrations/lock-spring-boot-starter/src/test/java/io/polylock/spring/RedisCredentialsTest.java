// SPDX-License-Identifier: Apache-2.0
package io.polylock.spring;

import static org.assertj.core.api.Assertions.assertThat;

import io.lettuce.core.RedisCredentials;
import io.lettuce.core.RedisCredentialsProvider;
import io.polylock.Lease;
import io.polylock.LockManager;
import io.polylock.servers.RedisCluster;
import io.polylock.servers.RedisSentinels;
import io.polylock.servers.RedisServer;
import io.polylock.servers.RedisServerOptions;
import io.polylock.servers.testing.TestRequests;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.data.redis.connection.RedisClusterConfiguration;
import org.springframework.data.redis.connection.RedisConfiguration;
import org.springframework.data.redis.connection.RedisConnectionFactory;
import org.springframework.data.redis.connection.RedisSentinelConfiguration;
import org.springframework.data.redis.connection.RedisStandaloneConfiguration;
import org.springframework.data.redis.connection.jedis.JedisClientConfiguration;
import org.springframework.data.redis.connection.jedis.JedisConnectionFactory;
import org.springframework.data.redis.connection.lettuce.LettuceClientConfiguration;
import org.springframework.data.redis.connection.lettuce.LettuceConnectionFactory;
import org.springframework.data.redis.connection.lettuce.RedisCredentialsProviderFactory;
import reactor.core.publisher.Mono;
import redis.clients.jedis.DefaultRedisCredentials;

/** An ACL user whose password changes while a lock is held. Named as a unit test, so that it runs on each version of Spring Boot. */
@Tag("gate")
@ExtendWith(OutputCaptureExtension.class)
class RedisCredentialsTest {

    private static final String USER = "orders";

    private volatile String token = "";

    private final LettuceClientConfiguration lettuce = LettuceClientConfiguration.builder()
            .redisCredentialsProviderFactory(new RedisCredentialsProviderFactory() {
                @Override
                public RedisCredentialsProvider createCredentialsProvider(RedisConfiguration servers) {
                    return () -> Mono.fromSupplier(() -> RedisCredentials.just(USER, token));
                }

                @Override
                public RedisCredentialsProvider createSentinelCredentialsProvider(RedisSentinelConfiguration servers) {
                    return () -> Mono.just(RedisCredentials.just("watcher", "of-sentinels"));
                }
            })
            .build();

    @Test
    void usesTheProviderOfLettuce(CapturedOutput output) {
        try (RedisServer redis = RedisServer.start()) {
            var server = new RedisStandaloneConfiguration("127.0.0.1", redis.port());
            server.setPassword("secret-that-has-expired");
            keepsALock(new LettuceConnectionFactory(server, lettuce), List.of(redis), output);
        }
    }

    @Test
    void usesTheProviderOfJedis(CapturedOutput output) {
        try (RedisServer redis = RedisServer.start()) {
            @SuppressWarnings({"deprecation", "removal"}) // the only name in Spring Boot 4.0
            var jedis = JedisClientConfiguration.builder()
                    .customize(client -> client.credentialsProvider(() -> new DefaultRedisCredentials(USER, token)))
                    .build();
            var server = new RedisStandaloneConfiguration("127.0.0.1", redis.port());
            keepsALock(new JedisConnectionFactory(server, jedis), List.of(redis), output);
        }
    }

    @Test
    void usesTheProvidersForTheMasterAndTheSentinels(CapturedOutput output) {
        try (RedisSentinels redis = RedisSentinels.start(RedisServerOptions.DEFAULTS)) {
            var sentinels = new RedisSentinelConfiguration().master(RedisSentinels.SERVICE);
            for (RedisServer sentinel : redis.sentinels()) {
                sentinel.ask("ACL", "SETUSER", "watcher", "on", ">of-sentinels", "+@all");
                sentinel.ask("ACL", "SETUSER", "default", "-sentinel");
                sentinels.sentinel("127.0.0.1", sentinel.port());
            }
            keepsALock(new LettuceConnectionFactory(sentinels, lettuce), redis.servers(), output);
        }
    }

    @Test
    @Tag("failover")
    void usesTheProviderForEachNodeOfACluster(CapturedOutput output) {
        try (RedisCluster redis = RedisCluster.start(RedisServerOptions.DEFAULTS)) {
            var nodes = new RedisClusterConfiguration()
                    .clusterNode("127.0.0.1", redis.masters().get(0).port());
            keepsALock(new LettuceConnectionFactory(nodes, lettuce), redis.masters(), output);
        }
    }

    private void keepsALock(RedisConnectionFactory factory, List<RedisServer> servers, CapturedOutput output) {
        replaceToken("secret-1", servers);
        servers.forEach(server -> server.ask("ACL", "SETUSER", "default", "-@scripting"));
        new ApplicationContextRunner()
                .withConfiguration(AutoConfigurations.of(PolylockAutoConfiguration.class))
                .withBean(RedisConnectionFactory.class, () -> factory)
                .withPropertyValues(Application.PATIENT_REQUESTS)
                .run(context -> {
                    LockManager locks = context.getBean(LockManager.class);
                    try (Lease lease = locks.lock("orders/42").acquire(TestRequests.ANSWER_WITHIN)) {
                        replaceToken("secret-2", servers);

                        locks.lock("orders/43")
                                .acquire(TestRequests.ANSWER_WITHIN)
                                .close();
                        assertThat(lease.isHeld()).isTrue();
                    }
                    locks.lock("orders/42").acquire(TestRequests.ANSWER_WITHIN).close();
                });
        assertThat(output).doesNotContain("secret-");
    }

    /** Ends the connections of the former token too, as a service does when it expires. */
    private void replaceToken(String next, List<RedisServer> servers) {
        servers.forEach(server -> server.ask("ACL", "SETUSER", USER, "on", ">" + next, "~*", "&*", "+@all"));
        token = next;
        for (RedisServer server : servers) {
            server.ask("ACL", "SETUSER", USER, "resetpass", ">" + next);
            server.ask("CLIENT", "KILL", "USER", USER);
        }
    }
}
