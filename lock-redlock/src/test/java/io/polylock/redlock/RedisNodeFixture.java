// SPDX-License-Identifier: Apache-2.0
package io.polylock.redlock;

import io.polylock.redis.RedisLockBackend;
import io.polylock.servers.RedisBackendUnderTest;
import io.polylock.spi.BackendUrl;
import io.polylock.spi.LockBackend;
import io.polylock.spi.LockName;
import io.polylock.tck.FaultInjector;
import java.util.List;
import java.util.stream.Stream;
import redis.clients.jedis.Connection;
import redis.clients.jedis.RedisClient;

/** A Redis node of a quorum, as {@link io.polylock.servers.RedisFaults} needs it. */
record RedisNodeFixture() implements RedisBackendUnderTest {

    private static final int CONNECTIONS = 2;

    @Override
    public LockBackend open(String url) {
        return LockBackend.open(BackendUrl.parse(url));
    }

    @Override
    public FaultInjector.Pool exhaust(String url) {
        RedisClient client = RedisClient.create(url);
        client.getPool().setMaxTotal(CONNECTIONS);
        List<Connection> inUse = Stream.generate(client.getPool()::getResource)
                .limit(CONNECTIONS)
                .toList();
        return new ExhaustedPool(client, RedisLockBackend.of(client), inUse);
    }

    @Override
    public String lockKey(LockName name) {
        return "lock:" + name.value();
    }

    @Override
    public String counterKey(LockName name) {
        return "polylock\u0001{" + lockKey(name) + "}";
    }

    @Override
    public String counter(String token) {
        return token + " 01234567 worker-1";
    }

    private record ExhaustedPool(RedisClient client, LockBackend backend, List<Connection> inUse)
            implements FaultInjector.Pool {

        @Override
        public void giveBack() {
            inUse.forEach(Connection::close);
        }

        @Override
        public void close() {
            client.close();
        }
    }
}
