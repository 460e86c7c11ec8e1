// SPDX-License-Identifier: Apache-2.0
package io.polylock.bench;

import io.polylock.spi.OwnerToken;
import java.util.List;
import redis.clients.jedis.RedisClient;
import redis.clients.jedis.params.SetParams;

/** The fewest commands for a lock on one Redis, as a baseline. For uncontended locks only. */
record BareRedisClient(RedisClient redis, String releaseScript) implements LockClient {

    static final String COMPARE_AND_DELETE =
            "if redis.call('get', KEYS[1]) == ARGV[1] then return redis.call('del', KEYS[1]) end return 0";
    private static final long TTL_MILLIS = 30_000;

    static LockClient open(String url) {
        RedisClient redis = JedisPools.open(url);
        return new BareRedisClient(redis, redis.scriptLoad(COMPARE_AND_DELETE));
    }

    @Override
    public HeldLock acquire(String name) {
        String owner = OwnerToken.random().value();
        if (redis.set(name, owner, SetParams.setParams().nx().px(TTL_MILLIS)) == null) {
            throw new IllegalStateException(name + " is taken");
        }
        return () -> redis.evalsha(releaseScript, List.of(name), List.of(owner));
    }

    @Override
    public void close() {
        redis.close();
    }
}
