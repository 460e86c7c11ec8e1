// SPDX-License-Identifier: Apache-2.0
package io.polylock.redis;

import io.polylock.redis.internal.script.RedisKeys;
import io.polylock.servers.RedisBackendUnderTest;
import io.polylock.servers.RedisFaults;
import io.polylock.servers.RedisServer;
import io.polylock.servers.RedisServerOptions;
import io.polylock.servers.RedisUser;
import io.polylock.servers.TestCertificates;
import io.polylock.spi.BackendUrl;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockName;
import io.polylock.spi.support.Retention;
import io.polylock.tck.FaultInjector;
import io.polylock.tck.LockBackendTck;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import redis.clients.jedis.DefaultJedisClientConfig;
import redis.clients.jedis.JedisClientConfig;
import redis.clients.jedis.RedisClient;
import redis.clients.jedis.SslOptions;

/** Runs the conformance tests with TLS, as a user with the ACL rules that docs/backends/redis.md lists. */
@Tag("failover")
class RedisTlsAclTckIT extends LockBackendTck {

    private static final TestCertificates CERTIFICATES = TestCertificates.create();

    /** Some rules of the kit use the connections of a client, which needs further rights. */
    private static final RedisUser USER = new RedisUser(
            "locks",
            Optional.of("only for locks"),
            Stream.concat(AclRules.all().stream(), AclRules.row("a `RedisClient` that shares its connections"))
                    .distinct()
                    .toList());

    private static RedisServer server;
    private static FaultInjector faults;

    @BeforeAll
    static void startRedis() {
        server = RedisFaults.serverWith(
                RedisServerOptions.DEFAULTS.withTls(CERTIFICATES).withUser(USER));
        faults = RedisFaults.on(server, new Encrypted());
    }

    @AfterAll
    static void stopRedis() {
        server.close();
    }

    @Override
    protected LockBackend createBackend() {
        return open(server.url());
    }

    @Override
    protected Optional<LockBackend> createUnreachableBackend() {
        return Optional.of(open("rediss://127.0.0.1:1"));
    }

    @Override
    protected Optional<LockBackend> createBackendWithWrongPassword() {
        return Optional.of(open(server.url().replaceFirst("//(.*@)?", "//locks:wrong@")));
    }

    @Override
    protected FaultInjector faults() {
        return faults;
    }

    @Override
    protected Optional<String> url() {
        return Optional.of(server.url());
    }

    private static LockBackend open(String url) {
        return new RedisLockBackendFactory().open(BackendUrl.parse(url));
    }

    private record Encrypted() implements RedisBackendUnderTest {

        private static final RedisKeys KEYS = new RedisKeys(RedisOptions.DEFAULTS.prefix(), Retention.DEFAULT);

        @Override
        public LockBackend open(String url) {
            return RedisTlsAclTckIT.open(url);
        }

        @Override
        public FaultInjector.Pool exhaust(String url) {
            BackendUrl.Host host = BackendUrl.parse(url).hosts().get(0);
            JedisClientConfig config = DefaultJedisClientConfig.builder()
                    .user(USER.name())
                    .password(USER.password().orElseThrow())
                    .sslOptions(SslOptions.builder()
                            .truststore(CERTIFICATES.trustStore().toFile(), TestCertificates.PASSWORD.toCharArray())
                            .build())
                    .build();
            return ExhaustedPool.of(RedisClient.builder()
                    .hostAndPort(host.name(), host.port().orElseThrow())
                    .clientConfig(config)
                    .build());
        }

        @Override
        public String lockKey(LockName name) {
            return KEYS.lock(name);
        }

        @Override
        public String counterKey(LockName name) {
            return RedisKeys.companion(KEYS.lock(name));
        }

        @Override
        public String counter(String token) {
            return token + " 01234567 worker-1";
        }
    }
}
