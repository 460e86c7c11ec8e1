// SPDX-License-Identifier: Apache-2.0
package io.polylock.bench;

import io.polylock.bench.LockClient.HeldLock;
import io.polylock.spi.BackendUrl;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.BiFunction;
import org.redisson.Redisson;
import org.redisson.RedissonMultiLock;
import org.redisson.api.RLock;
import org.redisson.api.RedissonClient;
import org.redisson.config.Config;

/** The locks of Redisson with its default settings. */
final class RedissonLockClient implements LockClient, Rush.Caller {

    /** The size of the pool, which is also Redisson's default. */
    static final int CONNECTIONS = 64;

    private final List<RedissonClient> clients;
    private final BiFunction<List<RedissonClient>, String, RLock> locks;

    private RedissonLockClient(List<RedissonClient> clients, BiFunction<List<RedissonClient>, String, RLock> locks) {
        this.clients = clients;
        this.locks = locks;
    }

    /** Renewed by the watchdog, as after {@code lock()}. */
    static LockClient watched(String url) {
        return new RedissonLockClient(
                List.of(client(url)), (clients, name) -> clients.getFirst().getLock(name));
    }

    /** Serves waiting threads in order. */
    static LockClient fair(String url) {
        return new RedissonLockClient(
                List.of(client(url)), (clients, name) -> clients.getFirst().getFairLock(name));
    }

    /** One lock on each server of a quorum. */
    static LockClient multi(String url) {
        List<RedissonClient> clients = new ArrayList<>();
        for (BackendUrl.Host host : BackendUrl.parse(url).hosts()) {
            clients.add(client("redis://" + host));
        }
        return new RedissonLockClient(
                clients,
                (all, name) -> new RedissonMultiLock(
                        all.stream().map(client -> client.getLock(name)).toArray(RLock[]::new)));
    }

    static RedissonClient client(String url) {
        Config config = new Config();
        config.useSingleServer().setAddress(url).setConnectionPoolSize(CONNECTIONS);
        return Redisson.create(config);
    }

    static void shutDown(RedissonClient client) {
        client.shutdown(0, 2, TimeUnit.SECONDS);
    }

    @Override
    public HeldLock acquire(String name) {
        RLock lock = locks.apply(clients, name);
        lock.lock();
        return lock::unlock;
    }

    @Override
    public void runOrTimeOut(String name, Runnable work) throws InterruptedException {
        Rush.runOrTimeOut(locks.apply(clients, name), work);
    }

    @Override
    public void close() {
        clients.forEach(RedissonLockClient::shutDown);
    }
}
