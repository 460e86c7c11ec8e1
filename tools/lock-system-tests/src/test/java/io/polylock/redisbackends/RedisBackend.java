// SPDX-License-Identifier: Apache-2.0
package io.polylock.redisbackends;

import io.polylock.redis.RedisLockBackend;
import io.polylock.redis.internal.script.RedisKeys;
import io.polylock.redisson.RedissonLockBackend;
import io.polylock.redisson.internal.script.RedissonKeys;
import io.polylock.servers.RedisBackendUnderTest;
import io.polylock.spi.BackendUrl;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockName;
import io.polylock.tck.FaultInjector;
import io.polylock.tck.NotVerifiedException;
import java.time.Duration;

/** The two backends that must behave alike on one Redis. */
enum RedisBackend implements RedisBackendUnderTest {
    JEDIS("redis", "lock:"),
    REDISSON("redisson", "");

    private final String scheme;
    private final String prefix;

    RedisBackend(String scheme, String prefix) {
        this.scheme = scheme;
        this.prefix = prefix;
    }

    @Override
    public LockBackend open(String url) {
        return LockBackend.open(BackendUrl.parse(
                url.replaceFirst("redis", scheme) + (url.contains("?") ? "&" : "?") + "connectTimeout=30000"));
    }

    LockBackend openWithRetention(String url, Duration retention) {
        LockBackend backend = open(url);
        return backend instanceof RedisLockBackend jedis
                ? jedis.withRetention(retention)
                : ((RedissonLockBackend) backend).withRetention(retention);
    }

    String key(String name) {
        return prefix + name;
    }

    String companion(String name) {
        return this == JEDIS ? RedisKeys.companion(key(name)) : RedissonKeys.companion(name);
    }

    @Override
    public String lockKey(LockName name) {
        return key(name.value());
    }

    @Override
    public String counterKey(LockName name) {
        return companion(name.value());
    }

    @Override
    public String counter(String token) {
        return token + " 01234567 worker-1";
    }

    @Override
    public FaultInjector.Pool exhaust(String url) {
        throw new NotVerifiedException("a pool without a free connection");
    }
}
