// SPDX-License-Identifier: Apache-2.0
package io.polylock.redisson;

import io.polylock.redisson.internal.script.RedissonKeys;
import io.polylock.servers.RedisBackendUnderTest;
import io.polylock.servers.testing.TestRequests;
import io.polylock.spi.BackendUrl;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockName;
import io.polylock.tck.FaultInjector;
import org.redisson.config.Config;

/** The backend on one server, as {@link io.polylock.servers.RedisFaults} needs it. */
record RedissonFixture() implements RedisBackendUnderTest {

    private static final int TIMEOUT_MILLIS = Math.toIntExact(TestRequests.ANSWER_WITHIN.toMillis());

    /** Converts the URL of a server to one of this backend. */
    static String url(String redis) {
        return redis.replaceFirst("^redis", "redisson");
    }

    /** Opens a backend whose attempts to connect outlast a stall of the machine. The URL has no options. */
    static LockBackend openPatiently(String redis) {
        return new RedissonFixture().open(redis + "?connectTimeout=" + TIMEOUT_MILLIS);
    }

    static LockBackend openWithAnHourOfRetention(String redis) {
        return new RedissonFixture().open(redis + "?retention=3600000&connectTimeout=" + TIMEOUT_MILLIS);
    }

    /** The settings of a client whose timeouts outlast a stall of the machine. */
    static Config config(String redis) {
        Config config = new Config();
        config.useSingleServer().setAddress(redis).setTimeout(TIMEOUT_MILLIS).setConnectTimeout(TIMEOUT_MILLIS);
        return config;
    }

    @Override
    public LockBackend open(String url) {
        return new RedissonLockBackendFactory().open(BackendUrl.parse(url(url)));
    }

    @Override
    public FaultInjector.Pool exhaust(String url) {
        return ExhaustedPool.of(url);
    }

    @Override
    public String lockKey(LockName name) {
        return name.value();
    }

    @Override
    public String counterKey(LockName name) {
        return RedissonKeys.companion(name.value());
    }

    @Override
    public String counter(String token) {
        return token + " 01234567 worker-1";
    }
}
