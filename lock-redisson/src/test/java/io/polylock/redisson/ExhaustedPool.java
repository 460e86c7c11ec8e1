// SPDX-License-Identifier: Apache-2.0
package io.polylock.redisson;

import io.polylock.redisson.internal.config.RedissonUrl;
import io.polylock.spi.BackendUrl;
import io.polylock.spi.LockBackend;
import io.polylock.tck.FaultInjector;
import java.util.List;
import java.util.concurrent.Future;
import java.util.stream.IntStream;
import org.redisson.Redisson;
import org.redisson.api.RedissonClient;

/** A client whose connections are all in use, by commands that wait for an element of an empty queue. */
record ExhaustedPool(RedissonClient client, LockBackend backend, List<? extends Future<?>> pending)
        implements FaultInjector.Pool {

    private static final int CONNECTIONS = 2;

    static ExhaustedPool of(String redis) {
        RedissonClient client =
                Redisson.create(RedissonUrl.parse(BackendUrl.parse(RedissonFixture.url(redis) + "?pool=" + CONNECTIONS))
                        .config());
        client.getKeys().count();
        return new ExhaustedPool(
                client,
                RedissonLockBackend.of(client),
                IntStream.range(0, CONNECTIONS)
                        .mapToObj(
                                i -> client.getBlockingQueue("empty-queue-" + i).takeAsync())
                        .toList());
    }

    @Override
    public void giveBack() {
        pending.forEach(each -> each.cancel(true));
    }

    @Override
    public void close() {
        client.shutdown();
    }
}
