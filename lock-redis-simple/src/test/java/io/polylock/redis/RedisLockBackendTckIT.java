// SPDX-License-Identifier: Apache-2.0
package io.polylock.redis;

import io.polylock.redis.internal.script.RedisKeys;
import io.polylock.servers.LockServer;
import io.polylock.servers.RedisBackendUnderTest;
import io.polylock.servers.RedisFaults;
import io.polylock.spi.BackendUrl;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockName;
import io.polylock.spi.support.Retention;
import io.polylock.tck.FaultInjector;
import io.polylock.tck.LockBackendTck;
import java.util.Optional;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import redis.clients.jedis.RedisClient;

/** Runs the conformance tests on one server. */
class RedisLockBackendTckIT extends LockBackendTck {

    private static LockServer server;
    private static FaultInjector faults;

    @BeforeAll
    static void startRedis() {
        server = RedisFaults.serverForTests();
        faults = RedisFaults.on(server, new Simple());
    }

    @AfterAll
    static void stopRedis() {
        server.close();
    }

    @Override
    protected LockBackend createBackend() {
        return new Simple().open(server.url());
    }

    @Override
    protected Optional<LockBackend> createUnreachableBackend() {
        return Optional.of(new Simple().open("redis://127.0.0.1:1"));
    }

    @Override
    protected Optional<LockBackend> createBackendWithWrongPassword() {
        return Optional.of(new Simple().open(server.url().replaceFirst("//(.*@)?", "//unknown:wrong@")));
    }

    @Override
    protected FaultInjector faults() {
        return faults;
    }

    @Override
    protected Optional<String> url() {
        return Optional.of(server.url());
    }

    record Simple() implements RedisBackendUnderTest {

        private static final RedisKeys KEYS = new RedisKeys(RedisOptions.DEFAULTS.prefix(), Retention.DEFAULT);

        @Override
        public LockBackend open(String url) {
            return new RedisLockBackendFactory().open(BackendUrl.parse(url));
        }

        @Override
        public FaultInjector.Pool exhaust(String url) {
            return ExhaustedPool.of(RedisClient.create(url));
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
