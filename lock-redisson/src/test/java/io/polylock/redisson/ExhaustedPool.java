// SPDX-License-Identifier: Apache-2.0
package io.polylock.redisson;

import io.polylock.redisson.internal.config.RedissonUrl;
import io.polylock.spi.BackendUrl;
import io.polylock.spi.LockBackend;
import io.polylock.tck.FaultInjector;
import org.redisson.Redisson;
import org.redisson.api.RedissonClient;

/** A client whose connections are all in use. */
record ExhaustedPool(RedissonClient client, LockBackend backend, BlockedConnections blocked)
        implements FaultInjector.Pool {

    private static final int CONNECTIONS = 2;

    static ExhaustedPool of(String redis) {
        RedissonClient client =
                Redisson.create(RedissonUrl.parse(BackendUrl.parse(RedissonFixture.url(redis) + "?pool=" + CONNECTIONS))
                        .config());
        client.getKeys().count();
        BlockedConnections blocked = new BlockedConnections(redis, CONNECTIONS);
        ExhaustedPool pool = new ExhaustedPool(client, RedissonLockBackend.of(client), blocked);
        blocked.block(client);
        return pool;
    }

    @Override
    public void giveBack() {
        blocked.unblock();
    }

    @Override
    public void close() {
        client.shutdown();
    }
}
